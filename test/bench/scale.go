// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone"
)

const (
	// settleTime passes before the settled fleet is measured for settledPeriod.
	settleTime, settledPeriod = 20 * time.Second, time.Minute
	// maxScaleUps is the number of clusters that get another worker, one after the other.
	maxScaleUps = 50
)

// scaleResults are the costs of a fleet. Other runs are compared by their JSON form.
type scaleResults struct {
	Clusters int `json:"clusters"`
	Machines int `json:"machines"`
	// SingleSeconds is the time to create the first cluster.
	SingleSeconds float64 `json:"singleClusterSeconds"`
	// Creation lasts until all clusters are Available.
	Creation measurement `json:"making"`
	// DatabaseBytes is the increase of etcd's size in use, divided by the number of clusters.
	DatabaseBytes int64 `json:"databaseBytesPerCluster"`
	// Settled is a period without changes by users.
	Settled measurement `json:"settled"`
	// ScaleUpSeconds are the times from a scale-up by one until the new Machine is Running, sorted.
	ScaleUpSeconds []float64 `json:"scaledSeconds"`
	// Rollout replaces all control planes, and Deletion deletes all clusters.
	Rollout  measurement `json:"rolling"`
	Deletion measurement `json:"deleting"`
	// Class is the same fleet with a ClusterClass.
	Class classResults `json:"class"`
}

// measurement is the usage of the management cluster in a period.
type measurement struct {
	Seconds   float64            `json:"seconds"`
	Requests  float64            `json:"requests"`
	Writes    map[string]float64 `json:"writes"`
	Reads     map[string]float64 `json:"reads"`
	Conflicts float64            `json:"conflicts"`
	// CPU is the CPU time in seconds, and Resident the highest resident memory in bytes, by process.
	CPU      map[string]float64 `json:"cpuSeconds"`
	Resident map[string]int64   `json:"residentBytes"`
}

// measureFleet creates a fleet of clusters in memory, and observes it when it is settled.
func (b *benchmark) measureFleet(ctx context.Context) (scaleResults, error) {
	results := scaleResults{Clusters: b.clusters, Machines: b.clusters * machinesPerCluster}
	// The first cluster is separate, because it also makes the controllers watch the kinds of the provider.
	first, err := b.growFleet(ctx, 1, withoutClass)
	if err != nil {
		return results, err
	}
	results.SingleSeconds = first.Seconds
	logf("first cluster: %.1f s", first.Seconds)
	if results.Creation, err = b.growFleet(ctx, b.clusters, withoutClass); err != nil {
		return results, err
	}
	logf("%d clusters: %.1f s, %.0f writes, %.0f reads%s",
		b.clusters, results.Creation.Seconds, sum(results.Creation.Writes), sum(results.Creation.Reads), formatTop(results.Creation.Reads))
	for _, key := range topKeys(results.Creation.Writes, 20) {
		logf("%6.1f %s for each cluster", results.Creation.Writes[key]/float64(b.clusters-1), key)
	}
	if b.onlyCreation {
		return results, nil
	}
	state, err := standalone.Status(ctx, b.home)
	if err != nil {
		return results, err
	}
	if state.Database != nil && b.emptyState.Database != nil {
		results.DatabaseBytes = (state.Database.InUseBytes - b.emptyState.Database.InUseBytes) / int64(b.clusters)
	}
	results.Settled, err = b.measureSettled(ctx)
	return results, err
}

func (b *benchmark) measureSettled(ctx context.Context) (measurement, error) {
	if err := sleep(ctx, settleTime); err != nil {
		return measurement{}, err
	}
	settled, err := b.measure(ctx, func() error { return sleep(ctx, settledPeriod) })
	if err == nil {
		logf("settled: %.0f writes, %.0f requests in %s%s", sum(settled.Writes), settled.Requests, settledPeriod, formatTop(settled.Writes))
	}
	return settled, err
}

// measureScale also changes the fleet and deletes it.
func (b *benchmark) measureScale(ctx context.Context) (string, error) {
	results, err := b.measureFleet(ctx)
	if err != nil {
		return "", err
	}
	management, err := newWatchClient(b.kubeconfig())
	if err != nil {
		return "", err
	}
	if results.ScaleUpSeconds, err = scaleUpWorkers(ctx, management, min(b.clusters, maxScaleUps)); err != nil {
		return "", err
	}
	logf("scale-up: median %.2f s", quantile(results.ScaleUpSeconds, 0.5))
	if results.Rollout, err = b.measure(ctx, func() error { return replaceControlPlanes(ctx, management) }); err != nil {
		return "", err
	}
	logf("replacement of all control planes: %.1f s", results.Rollout.Seconds)
	if results.Deletion, err = b.measure(ctx, func() error { return b.deleteFleet(ctx) }); err != nil {
		return "", err
	}
	if results.Class, err = b.measureClass(ctx); err != nil {
		return "", err
	}
	if b.jsonPath != "" {
		if err := writeJSON(b.jsonPath, results); err != nil {
			return "", err
		}
	}
	return b.scaleTables(results), nil
}

func writeJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	if err := os.WriteFile(path, append(text, '\n'), 0o644); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// measure measures the management cluster during an action.
func (b *benchmark) measure(ctx context.Context, action func() error) (measurement, error) {
	state, err := standalone.Status(ctx, b.home)
	if err != nil {
		return measurement{}, err
	}
	before, err := readRequestCounts(ctx, b.kubeconfig())
	if err != nil {
		return measurement{}, err
	}
	recorder, start := recordUsage(ctx, append(state.Processes, b.managers...)), time.Now()
	actionErr := action()
	duration := time.Since(start)
	usage, err := recorder.stop()
	if actionErr != nil {
		return measurement{}, actionErr
	}
	if err != nil {
		return measurement{}, err
	}
	after, err := readRequestCounts(ctx, b.kubeconfig())
	if err != nil {
		return measurement{}, err
	}
	requests := after.since(before)
	got := measurement{
		Seconds: duration.Seconds(), Requests: sum(requests.total), Writes: requests.writes(), Reads: requests.reads(), Conflicts: sum(requests.conflicts),
		CPU: map[string]float64{}, Resident: map[string]int64{},
	}
	for name, process := range usage {
		got.CPU[name], got.Resident[name] = process.cpuTime.Seconds(), process.peakResident
	}
	return got, nil
}

func sleep(ctx context.Context, duration time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(duration):
		return nil
	}
}

// quantile returns a quantile of sorted values; 0 without values.
func quantile(sorted []float64, fraction float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[min(int(fraction*float64(len(sorted))), len(sorted)-1)]
}
