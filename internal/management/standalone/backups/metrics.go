// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	scheduled = describe(prometheus.GaugeOpts{Name: "slipway_backup_scheduled", Help: "1 if slipway up has a schedule of backups, else 0."})
	failing   = describe(prometheus.GaugeOpts{Name: "slipway_backup_failing", Help: "1 if the last scheduled backup has failed, or the schedule is unreadable."})
	due       = describe(prometheus.GaugeOpts{Name: "slipway_backup_due_timestamp_seconds", Help: "The time of the last scheduled backup, plus its interval."})
)

// describe takes its argument in the form that hack/reference reads.
func describe(options prometheus.GaugeOpts) *prometheus.Desc {
	return prometheus.NewDesc(options.Name, options.Help, nil, nil)
}

// Collector reports the backups of a data directory to Prometheus. It reads the files, which other processes change too.
type Collector struct{ Home string }

// Describe implements prometheus.Collector.
func (Collector) Describe(to chan<- *prometheus.Desc) {
	for _, each := range []*prometheus.Desc{scheduled, failing, due} {
		to <- each
	}
}

// Collect implements prometheus.Collector.
func (c Collector) Collect(to chan<- prometheus.Metric) {
	state, err := ReadState(c.Home)
	values := map[*prometheus.Desc]float64{scheduled: 0, failing: 0}
	if state.Schedule != nil {
		values[scheduled], values[due] = 1, float64(max(0, state.Result.LastAt.Add(time.Duration(state.Schedule.Every)).Unix()))
	}
	if err != nil || state.Schedule != nil && state.Result.Problem != "" {
		values[failing] = 1
	}
	for metric, value := range values {
		to <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, value)
	}
}
