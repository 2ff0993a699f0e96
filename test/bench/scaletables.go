// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

func (b *benchmark) scaleTables(r scaleResults) string {
	var text tableWriter
	creation, settledMinutes := r.Creation, r.Settled.Seconds/60
	minutes := creation.Seconds / 60
	// The creation did not include the first cluster.
	clusters, machines := float64(r.Clusters-1), float64((r.Clusters-1)*machinesPerCluster)
	text.line("Measured with `make bench-scale N=%d` on %s; load average %s before, %s after. Kubernetes %s; 1 control plane and %d workers per cluster, no simulated delays.\n",
		r.Clusters, describeHost(), b.initialLoad, loadAverage(), b.version, machinesPerCluster-1)
	text.line("| %d clusters | |", r.Clusters)
	text.line("|---|---:|")
	text.line("| creation of the first cluster | %.1f s |", r.SingleSeconds)
	text.line("| clusters per minute until all are Available | %.1f |", clusters/minutes)
	text.line("| machines per minute | %.0f |", machines/minutes)
	text.line("| write requests per machine | %.1f |", sum(creation.Writes)/machines)
	text.line("| conflicts per machine | %.2f |", creation.Conflicts/machines)
	text.line("| read requests per machine | %.1f |", sum(creation.Reads)/machines)
	text.line("| CPU time per cluster | %s |", sumByProcess(creation.CPU, func(cpu float64) string { return fmt.Sprintf("%.2f", cpu/clusters) }, "s"))
	text.line("| highest resident memory until all are Available | %s |", sumByProcess(residentOf(creation), func(bytes float64) string { return fmt.Sprintf("%.0f", bytes/(1<<20)) }, "MiB"))
	text.line("| database size per cluster | %d KiB |", r.DatabaseBytes>>10)
	text.line("| settled: writes per minute | %.0f%s |", sum(r.Settled.Writes)/settledMinutes, formatTop(r.Settled.Writes))
	text.line("| settled: requests per minute | %.0f |", r.Settled.Requests/settledMinutes)
	text.line("| settled: CPU cores in use | %s |", sumByProcess(r.Settled.CPU, func(cpu float64) string { return fmt.Sprintf("%.3f", cpu/r.Settled.Seconds) }, ""))
	text.line("| scale-up by one until the Machine is Running, %d times: median, 99th percentile | %.2f s, %.2f s |",
		len(r.ScaleUpSeconds), quantile(r.ScaleUpSeconds, 0.5), quantile(r.ScaleUpSeconds, 0.99))
	text.line("| replacement of all control planes | %.1f s |", r.Rollout.Seconds)
	text.line("| deletion of all clusters | %.1f s |", r.Deletion.Seconds)
	class := r.Class
	text.line("| with a ClusterClass without health checks: CPU time and writes per cluster, compared with the above | %.2f s (%.2f times), %.1f (%.2f times) |",
		sum(class.Creation.CPU)/clusters, sum(class.Creation.CPU)/sum(creation.CPU), sum(class.Creation.Writes)/clusters, sum(class.Creation.Writes)/sum(creation.Writes))
	text.line("| with a ClusterClass: `slipway plan` for a change of the class | %.1f s |", class.PlanSeconds)
	text.line("| with a ClusterClass: replacement of all control planes in %d waves, stopped for %.0f s in wave %d | %.1f s |",
		class.Waves, stoppedPeriod.Seconds(), class.StoppedIn, class.Change.Seconds)
	text.line("\n| Most frequent write requests | Per machine |")
	text.line("|---|---:|")
	for _, key := range topKeys(creation.Writes, 20) {
		text.line("| `%s` | %.2f |", key, creation.Writes[key]/machines)
	}
	return text.String()
}

func residentOf(m measurement) map[string]float64 {
	bytes := map[string]float64{}
	for name, resident := range m.Resident {
		bytes[name] = float64(resident)
	}
	return bytes
}

// sumByProcess formats the sum, and in parentheses the value of each process.
func sumByProcess(values map[string]float64, format func(float64) string, unit string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, name+" "+format(values[name]))
	}
	return strings.TrimSpace(format(sum(values))+" "+unit) + " (" + strings.Join(parts, ", ") + ")"
}
