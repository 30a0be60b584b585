package observer

// anyLabel is the type Label of any go-metrics.
type anyLabel interface {
	~struct{ Name, Value string }
}

// SinkFor returns Sink for the go-metrics whose label type is L, whatever the build tags are:
//
//	observer.SinkFor[metrics.Label]()
//
// The sink only sees heartbeats if hashicorp/raft reports to that go-metrics.
func SinkFor[L anyLabel]() LabelSink[L] { return LabelSink[L]{Sink()} }

// LabelSink is a HeartbeatSink that takes labels of the type L.
type LabelSink[L anyLabel] struct{ *HeartbeatSink }

// AddSampleWithLabels implements metrics.MetricSink. The value of a timer is in milliseconds.
func (s LabelSink[L]) AddSampleWithLabels(key []string, val float32, labels []L) {
	addSample(s.HeartbeatSink, key, val, labels)
}

// SetGaugeWithLabels implements metrics.MetricSink. It ignores the value.
func (LabelSink[L]) SetGaugeWithLabels([]string, float32, []L) {}

// IncrCounterWithLabels implements metrics.MetricSink. It ignores the value.
func (LabelSink[L]) IncrCounterWithLabels([]string, float32, []L) {}
