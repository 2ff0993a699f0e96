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
	// aim is for a comparison with aimBase, and met reports whether the figure or its ratio meets it; nil without an aim.
	aim string
	met func(figure, ratio float64) bool
}

// aimBase is the commit that the aims refer to.
const aimBase = "9059567f"

func ratioAtMost(limit float64) func(_, ratio float64) bool {
	return func(_, ratio float64) bool { return ratio <= limit }
}

// comparedFigures leave out the first cluster, as the creation does.
var comparedFigures = []comparedFigure{
	{"clusters per minute until all are Available", "%.1f", func(r fleetRun) float64 { return float64(r.Clusters-1) * 60 / r.Creation.Seconds },
		"ratio at least 1.5", func(_, ratio float64) bool { return ratio >= 1.5 }},
	{"CPU seconds per cluster", "%.2f", func(r fleetRun) float64 { return sum(r.Creation.CPU) / float64(r.Clusters-1) }, "", nil},
	{"of these in kube-apiserver", "%.2f", func(r fleetRun) float64 { return r.Creation.CPU["kube-apiserver"] / float64(r.Clusters-1) }, "", nil},
	{"write requests per machine", "%.1f", func(r fleetRun) float64 { return sum(r.Creation.Writes) / float64(r.Machines-machinesPerCluster) },
		"at most 16", func(writes, _ float64) bool { return writes <= 16 }},
	{"read requests per machine", "%.1f", func(r fleetRun) float64 { return sum(r.Creation.Reads) / float64(r.Machines-machinesPerCluster) },
		"at most 6", func(reads, _ float64) bool { return reads <= 6 }},
	{"highest resident memory of all processes, MiB", "%.0f", func(r fleetRun) float64 { return sum(residentOf(r.Creation)) / (1 << 20) }, "", nil},
	{"settled: CPU cores in use", "%.3f", func(r fleetRun) float64 { return sum(r.Settled.CPU) / r.Settled.Seconds },
		"ratio at most 0.5", ratioAtMost(0.5)},
	{"seconds of `slipway up` with the data of the fleet", "%.1f", func(r fleetRun) float64 { return r.restart.Seconds() }, "", nil},
}

// measureComparison alternates between this build and the base. Both use the same Kubernetes programs.
func (b *benchmark) measureComparison(ctx context.Context, _ string) (string, error) {
	folder, err := b.slipway(ctx, "image", "binaries", "--kubernetes-version", b.version)
	if err != nil {
		return "", err
	}
	b.binaries = strings.TrimSpace(folder)
	programs := [2]string{b.program, b.base}
	var runs [3][]fleetRun
	for range b.runs {
		for side, program := range programs {
			logf("measuring %s", program)
			run, err := b.measureSide(ctx, program)
			if err != nil {
				return "", err
			}
			runs[side] = append(runs[side], run)
		}
		if b.upstream {
			run, err := b.measureUpstream(ctx)
			if err != nil {
				return "", err
			}
			runs[2] = append(runs[2], run)
		}
	}
	return b.comparisonTable(runs[0], runs[1], runs[2]), nil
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

// comparisonTable has a column for upstream if that has runs.
func (b *benchmark) comparisonTable(own, base, upstream []fleetRun) string {
	var text tableWriter
	name := filepath.Base(filepath.Dir(b.base))
	target := fmt.Sprintf("bench-scale BASE=%s N=%d RUNS=%d", name, b.clusters, b.runs)
	header := []string{fmt.Sprint(b.clusters, " clusters"), "Slipway", "`" + name + "`", "Ratio"}
	if name == aimBase {
		header = append(header, "Aim")
	}
	if len(upstream) > 0 {
		header, target = append(header, "Cluster API's managers"), target+" UPSTREAM=1"
	}
	text.line("%s", b.introduction(target, fmt.Sprintf("%s; 1 control plane and %d workers per cluster", b.version, machinesPerCluster-1)))
	text.line("| %s |\n|---|%s", strings.Join(header, " | "), strings.Repeat("---:|", len(header)-1))
	for _, figure := range comparedFigures {
		ours, theirs := figure.median(own), figure.median(base)
		row := []string{figure.label, figure.cell(ours), figure.cell(theirs), fmt.Sprintf("%.2f", ours/theirs)}
		if name == aimBase {
			row = append(row, markMissed(figure.aim, figure.met == nil || figure.met(ours, ours/theirs)))
		}
		if len(upstream) > 0 {
			row = append(row, figure.cell(figure.median(upstream)))
		}
		text.line("| %s |", strings.Join(row, " | "))
	}
	return text.String()
}

// cell is a dash for a figure that was not measured.
func (f comparedFigure) cell(value float64) string {
	if value == 0 {
		return "-"
	}
	return fmt.Sprintf(f.format, value)
}

func (f comparedFigure) median(runs []fleetRun) float64 {
	values := make([]float64, len(runs))
	for i, run := range runs {
		values[i] = f.value(run)
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
