// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"math"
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

// upstreamAim is the least ratio of Slipway's rate of clusters to the rate of Cluster API's managers.
const upstreamAim = 8

// comparedFigures leave out the first cluster, as the creation does.
var comparedFigures = []comparedFigure{
	{"clusters per minute until all are Available", "%.1f", func(r fleetRun) float64 { return float64(r.Clusters-1) * 60 / r.Creation.Seconds }},
	{"CPU seconds per cluster", "%.2f", func(r fleetRun) float64 { return sum(r.Creation.CPU) / float64(r.Clusters-1) }},
	{"of these in kube-apiserver", "%.2f", func(r fleetRun) float64 { return r.Creation.CPU["kube-apiserver"] / float64(r.Clusters-1) }},
	{"write requests per machine", "%.1f", func(r fleetRun) float64 { return sum(r.Creation.Writes) / float64(r.Machines-machinesPerCluster) }},
	{"read requests per machine", "%.1f", func(r fleetRun) float64 { return sum(r.Creation.Reads) / float64(r.Machines-machinesPerCluster) }},
	{"highest resident memory of all processes, MiB", "%.0f", func(r fleetRun) float64 { return sum(residentOf(r.Creation)) / (1 << 20) }},
	{"settled: CPU cores in use", "%.3f", func(r fleetRun) float64 { return sum(r.Settled.CPU) / r.Settled.Seconds }},
	{"seconds of `slipway up` with the data of the fleet", "%.1f", func(r fleetRun) float64 { return r.restart.Seconds() }},
}

// measureComparison alternates between this build and the base. Both use the same Kubernetes programs.
func (b *benchmark) measureComparison(ctx context.Context) (string, error) {
	folder, err := b.slipway(ctx, "image", "binaries", "--kubernetes-version", b.version)
	if err != nil {
		return "", err
	}
	b.binaries = strings.TrimSpace(folder)
	b.ownProgram = b.program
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
	if run.scaleResults, err = b.measureFleet(ctx); err != nil || b.onlyCreation {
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
	if b.onlyCreation {
		target += " ONLY=creation"
	}
	if len(upstream) > 0 {
		header, target = append(header, "Cluster API's managers"), target+" UPSTREAM=1"
	}
	text.line("%s", b.introduction(target, fmt.Sprintf("%s; 1 control plane and %d workers per cluster", b.version, machinesPerCluster-1)))
	text.line("| %s |\n|---|%s", strings.Join(header, " | "), strings.Repeat("---:|", len(header)-1))
	for _, figure := range comparedFigures {
		ours, theirs := figure.median(own), figure.median(base)
		if ours == 0 || math.IsNaN(ours) {
			continue // it was not measured
		}
		row := []string{figure.label, figure.cell(ours), figure.cell(theirs), fmt.Sprintf("%.2f", ours/theirs)}
		if len(upstream) > 0 {
			row = append(row, figure.cell(figure.median(upstream)))
		}
		text.line("| %s |", strings.Join(row, " | "))
	}
	if rate, cpu := comparedFigures[0], comparedFigures[1]; len(upstream) > 0 {
		ratio := rate.median(own) / rate.median(upstream)
		text.line("\nSlipway creates %.1f times as many clusters a minute as Cluster API (aim: %s), which takes %.1f times the CPU time.",
			ratio, markMissed(fmt.Sprint("at least ", upstreamAim), ratio >= upstreamAim), cpu.median(upstream)/cpu.median(own))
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
