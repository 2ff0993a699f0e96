// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

// BenchmarkForecastWorkers measures processor time, as real time depends on the load of the machine.
func BenchmarkForecastWorkers(b *testing.B) {
	source := demoSimulator(b)
	b.ReportAllocs()
	for b.Loop() {
		before := processorTime(b)
		forecast, err := RunForecast(b.Context(), forecastOptions(b, source, workloadConnections{source}, fmt.Sprintf(scaleWorkers, 1000)))
		if err != nil || forecast.IncompleteReason != "" {
			b.Fatal(err, forecast.IncompleteReason)
		}
		b.ReportMetric((processorTime(b) - before).Seconds(), "cpu-s/op")
	}
}

func processorTime(b *testing.B) time.Duration {
	b.Helper()
	used := syscall.Rusage{}
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
