// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
)

// growthAim limits the CPU time of a cluster in a fleet, relative to that in a fleet of a tenth of the size.
const growthAim = 1.2

// growthScaleUps is the number of clusters that get another worker after each step.
const growthScaleUps = 9

// growthStep adds the clusters after the number from, up to the number to.
type growthStep struct {
	from, to          int
	creation, settled measurement
	scaleUpSeconds    []float64
}

// measureGrowth creates one fleet in steps, so that small and large fleets share a run.
func (b *benchmark) measureGrowth(ctx context.Context) (string, error) {
	if b.clusters < 20 {
		return "", fmt.Errorf("a fleet of %d clusters is too small to grow in steps: use at least 20", b.clusters)
	}
	// The first cluster also makes the controllers watch the kinds of the provider.
	if err := b.scaleFleet(ctx, 1); err != nil {
		return "", err
	}
	management, err := newWatchClient(b.kubeconfig())
	if err != nil {
		return "", err
	}
	steps := []growthStep{{from: 1, to: b.clusters / 10}, {from: b.clusters / 10, to: b.clusters / 2}, {from: b.clusters / 2, to: b.clusters}}
	for i := range steps {
		step := &steps[i]
		if step.creation, err = b.growFleet(ctx, step.to, withoutClass); err != nil {
			return "", err
		}
		if step.settled, err = b.measureSettled(ctx); err != nil {
			return "", err
		}
		if step.scaleUpSeconds, err = scaleUpWorkers(ctx, management, growthScaleUps); err != nil {
			return "", err
		}
		logf("%s", step.row())
	}
	return b.growthTable(steps), nil
}

func (s growthStep) row() string {
	added := float64(s.to - s.from)
	return fmt.Sprintf("| %d to %d | %.1f | %.2f | %.1f | %.0f (slipway %d) | %.0f, %.2f | %.2f s |", s.from+1, s.to, added*60/s.creation.Seconds,
		sum(s.creation.CPU)/added, sum(s.creation.Writes)/added/machinesPerCluster, sum(residentOf(s.creation))/(1<<20), s.creation.Resident["slipway"]>>20,
		sum(s.settled.Writes), sum(s.settled.CPU)/s.settled.Seconds, quantile(s.scaleUpSeconds, 0.5))
}

func (b *benchmark) growthTable(steps []growthStep) string {
	var text tableWriter
	text.line("Measured with `make bench-growth N=%d` on %s; load average %s before. Kubernetes %s; 1 control plane and %d workers per cluster, one run.\n",
		b.clusters, describeHost(), b.initialLoad, b.version, machinesPerCluster-1)
	text.line("| Clusters | Per minute | CPU seconds each | Writes per machine | Highest memory, MiB | Settled: writes, cores | Scale-up, median of %d |",
		growthScaleUps)
	text.line("|---|---:|---:|---:|---:|---:|---:|")
	total := 0.0
	for _, step := range steps {
		text.line("%s", step.row())
		total += sum(step.creation.CPU)
	}
	first := steps[0]
	ratio := total / float64(b.clusters-1) / (sum(first.creation.CPU) / float64(first.to-1))
	text.line("\nIn the fleet of %d, a cluster costs %.2f times as much CPU time as in that of %d (aim: %s).",
		b.clusters, ratio, first.to, markMissed(fmt.Sprint("at most ", growthAim), ratio <= growthAim))
	return text.String()
}
