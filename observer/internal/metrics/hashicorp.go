//go:build hashicorpmetrics

package metrics

import hashicorp "github.com/hashicorp/go-metrics"

// Label is the label of a metric.
type Label = hashicorp.Label
