// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// fleetRun is one run of one side of a comparison.
type fleetRun struct {
	scaleResults
	// restart is the duration of slipway up with the data of the fleet.
	restart time.Duration
}

// comparedFigure is a row of a comparison.
type comparedFigure struct {
	label, format string
	value         func(fleetRun) float64
}

// comparedFigures leave out the first cluster, as the creation does.
var comparedFigures = []comparedFigure{
	{"clusters per minute until all are Available", "%.1f", func(r fleetRun) float64 { return float64(r.Clusters-1) * 60 / r.Creation.Seconds }},
	{"CPU seconds per cluster", "%.2f", func(r fleetRun) float64 { return sum(r.Creation.CPU) / float64(r.Clusters-1) }},
	{"of these in kube-apiserver", "%.2f", func(r fleetRun) float64 { return r.Creation.CPU["kube-apiserver"] / float64(r.Clusters-1) }},
	{"write requests per machine", "%.1f", func(r fleetRun) float64 { return sum(r.Creation.Writes) / float64(r.Machines-machinesPerCluster) }},
	{"highest resident memory of all processes, MiB", "%.0f", func(r fleetRun) float64 { return sum(residentOf(r.Creation)) / (1 << 20) }},
	{"settled: CPU cores in use", "%.3f", func(r fleetRun) float64 { return sum(r.Settled.CPU) / r.Settled.Seconds }},
	{"seconds of `slipway up` with the data of the fleet", "%.1f", func(r fleetRun) float64 { return r.restart.Seconds() }},
}

// measureComparison alternates between this build and the base. Both use the same Kubernetes programs.
func (b *benchmark) measureComparison(ctx context.Context, _ string) (string, error) {
	folder, err := b.slipway(ctx, "image", "binaries", "--kubernetes-version", b.version)
	if err != nil {
		return "", err
	}
	b.binaries = strings.TrimSpace(folder)
	programs := [2]string{b.program, b.base}
	var runs [2][]fleetRun
	for range b.runs {
		for side, program := range programs {
			logf("%s", program)
			run, err := b.measureSide(ctx, program)
			if err != nil {
				return "", err
			}
			runs[side] = append(runs[side], run)
		}
	}
	return b.comparisonTable(runs[0], runs[1]), nil
}

func (b *benchmark) measureSide(ctx context.Context, program string) (run fleetRun, err error) {
	if err := b.cleanUp(ctx); err != nil {
		return run, err
	}
	b.program = program
	if err := b.start(ctx); err != nil {
		return run, err
	}
	if run.scaleResults, err = b.measureFleet(ctx); err != nil {
		return run, err
	}
	if _, err := b.slipway(ctx, "down"); err != nil {
		return run, err
	}
	err = b.start(ctx)
	run.restart = b.startTime
	return run, err
}

func (b *benchmark) comparisonTable(own, base []fleetRun) string {
	var text tableWriter
	name := filepath.Base(filepath.Dir(b.base))
	text.line("%s", b.introduction(fmt.Sprintf("bench-scale BASE=%s N=%d RUNS=%d", name, b.clusters, b.runs),
		fmt.Sprintf("%s; 1 control plane and %d workers per cluster", b.version, machinesPerCluster-1)))
	text.line("| %d clusters | Slipway | `%s` | Ratio |", b.clusters, name)
	text.line("|---|---:|---:|---:|")
	for _, figure := range comparedFigures {
		ours, theirs := figure.median(own), figure.median(base)
		text.line("| %s | %s | %s | %.2f |", figure.label, fmt.Sprintf(figure.format, ours), fmt.Sprintf(figure.format, theirs), ours/theirs)
	}
	return text.String()
}

func (f comparedFigure) median(runs []fleetRun) float64 {
	values := make([]float64, len(runs))
	for i, run := range runs {
		values[i] = f.value(run)
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
