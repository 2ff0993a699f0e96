// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Gauge is a metric with values for each object of a controller.
type Gauge[Snapshot any] struct {
	Name, Help string
	// Labels are the names of the labels. Their values must identify the object.
	Labels []string
	// Samples returns all current values for an object. They are removed when the object is deleted.
	Samples func(Snapshot, plan.Outcome) []Sample
}

// Sample is one value of a Gauge, with the values of its labels in their order.
type Sample struct {
	Labels []string
	Value  float64
}

// gaugeValues are the values of one metric for an object.
type gaugeValues struct {
	gauge   *prometheus.GaugeVec
	samples []Sample
}

// registerGauges returns the registered metrics in the order of the list. Several engines in one process
// share them.
func registerGauges[Snapshot any](list []Gauge[Snapshot]) []*prometheus.GaugeVec {
	var registered []*prometheus.GaugeVec
	for _, each := range list {
		gauge := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: each.Name, Help: each.Help}, each.Labels)
		var existing prometheus.AlreadyRegisteredError
		if err := metrics.Registry.Register(gauge); errors.As(err, &existing) {
			gauge = existing.ExistingCollector.(*prometheus.GaugeVec)
		} else if err != nil {
			panic(err) // two metrics with one name are a defect
		}
		registered = append(registered, gauge)
	}
	return registered
}

// setGauges replaces the values of an object.
func (s *objectState) setGauges(current []gaugeValues) {
	for _, values := range current {
		for _, sample := range values.samples {
			values.gauge.WithLabelValues(sample.Labels...).Set(sample.Value)
		}
	}
	for _, old := range s.gauges {
		for _, sample := range old.samples {
			if !slices.ContainsFunc(current, func(values gaugeValues) bool { return values.gauge == old.gauge && values.has(sample.Labels) }) {
				old.gauge.DeleteLabelValues(sample.Labels...)
			}
		}
	}
	s.gauges = current
}

func (v gaugeValues) has(labels []string) bool {
	return slices.ContainsFunc(v.samples, func(sample Sample) bool { return slices.Equal(sample.Labels, labels) })
}
