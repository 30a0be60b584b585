//go:build !hashicorpmetrics

// Package metrics has the label type of the go-metrics that hashicorp/raft 1.7.2 and 1.7.3 report to. The build tag
// hashicorpmetrics selects it, as in go-metrics/compat, which hashicorp/go-metrics 0.7 does not have.
package metrics

import armon "github.com/armon/go-metrics"

// Label is the label of a metric.
type Label = armon.Label
