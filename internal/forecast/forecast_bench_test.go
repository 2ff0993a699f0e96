// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

func BenchmarkForecastWorkers(b *testing.B) {
	source := demoSimulator(b)
	benchmarkBoth(b, forecastOptions(b, source, workloadConnections{source}, fmt.Sprintf(scaleWorkers, 1000)), RunForecast)
}

func BenchmarkForecastClass(b *testing.B) {
	benchmarkBoth(b, memoryFleet(b, 200).classChange(b, addPatch(controlPlanePatch, `["echo {{ .startup }}"]`)), forecastMemoryClass)
}

// benchmarkBoth measures processor time, as real time depends on the load of the machine.
func benchmarkBoth(b *testing.B, options ForecastOptions, run forecaster) {
	var results []Forecast
	for _, name := range []string{"full", "short"} {
		b.Run(name, func(b *testing.B) {
			options.inFull = name == "full"
			b.ReportAllocs()
			before := processorTime(b)
			for b.Loop() {
				forecast, err := run(b.Context(), options)
				if err != nil || forecast.IncompleteReason != "" {
					b.Fatal(err, forecast.IncompleteReason)
				}
				results = append(results, forecast)
			}
			b.ReportMetric((processorTime(b)-before).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
	if len(results) > 1 {
		compareForecasts(b, results[0], results[len(results)-1])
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
