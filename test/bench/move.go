// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	// moveAim is the time in which moveAimClusters clusters should be Available in the target.
	moveAim, moveAimClusters = time.Minute, 100
	// arrivalTimeout limits the wait for the target after the command.
	arrivalTimeout = 15 * time.Minute
)

// moveResults are the costs of a move. Times count from the start of the command.
type moveResults struct {
	command, available, commandCPU time.Duration
	// source and target last until all clusters are Available.
	source, target measurement
	// paused is the highest number of clusters that the source had paused at a time.
	paused int
}

// measureMove moves a fleet of clusters in memory to a second management cluster.
func (b *benchmark) measureMove(ctx context.Context) (tables string, err error) {
	if err := b.scaleFleet(ctx, b.clusters); err != nil {
		return "", err
	}
	logf("%d clusters are Available in the source", b.clusters)
	target := &benchmark{program: b.program, version: b.version, inMemory: true}
	if target.home, err = os.MkdirTemp("", "slipway-bench-"); err != nil {
		return "", fmt.Errorf("create data directory: %w", err)
	}
	defer func() { err = errors.Join(err, target.cleanUp(context.WithoutCancel(ctx))) }()
	if err := target.start(ctx); err != nil {
		return "", err
	}
	if err := sleep(ctx, settleTime); err != nil {
		return "", err
	}
	before, err := b.fleetMachines(ctx)
	if err != nil {
		return "", err
	}
	var results moveResults
	results.source, err = b.measure(ctx, func() (err error) {
		results.target, err = target.measure(ctx, func() error { return b.moveFleet(ctx, target, &results) })
		return err
	})
	if err != nil {
		return "", err
	}
	// A replacement may begin after the clusters are Available.
	if err := sleep(ctx, settleTime); err != nil {
		return "", err
	}
	after, err := target.fleetMachines(ctx)
	if err != nil {
		return "", err
	}
	left, err := b.fleetMachines(ctx)
	if err != nil {
		return "", err
	}
	if len(left) > 0 {
		return "", fmt.Errorf("%d Machines are still in the source", len(left))
	}
	return b.moveTables(results, len(before)), checkSameMachines(before, after)
}

func (b *benchmark) moveFleet(ctx context.Context, target *benchmark, results *moveResults) (err error) {
	initialCPU, err := childrenCPU()
	if err != nil {
		return err
	}
	mostPaused, err := b.watchPauses(ctx)
	if err != nil {
		return err
	}
	defer func() {
		var lost error
		results.paused, lost = mostPaused()
		err = errors.Join(err, lost)
	}()
	start := time.Now()
	if _, err := b.slipway(ctx, "move", "--to", target.kubeconfig()); err != nil {
		return err
	}
	results.command = time.Since(start)
	logf("slipway move: %.1f s", results.command.Seconds())
	finalCPU, err := childrenCPU()
	if err != nil {
		return err
	}
	err = target.waitForArrival(ctx, b.clusters)
	results.available, results.commandCPU = time.Since(start), finalCPU-initialCPU
	return err
}

// watchPauses counts the paused Clusters until the returned function is called. The source is enough, because it pauses a cluster
// before the target has it, and deletes it after the target has resumed it.
func (b *benchmark) watchPauses(ctx context.Context) (most func() (int, error), err error) {
	management, err := newWatchClient(b.kubeconfig())
	if err != nil {
		return nil, err
	}
	watcher, err := management.Watch(ctx, &clusterv1.ClusterList{}, client.InNamespace(fleetName))
	if err != nil {
		return nil, fmt.Errorf("watch Clusters: %w", err)
	}
	result := make(chan int, 1)
	go func() { result <- countPauses(watcher.ResultChan()) }()
	return func() (int, error) {
		if len(result) > 0 {
			return 0, errors.New("the watch of Clusters has ended before the move")
		}
		watcher.Stop()
		return <-result, nil
	}, nil
}

func countPauses(events <-chan watch.Event) (most int) {
	paused := map[string]bool{}
	for event := range events {
		if cluster, ok := event.Object.(*clusterv1.Cluster); ok {
			if delete(paused, cluster.Name); event.Type != watch.Deleted && lifecycle.Moving(cluster) {
				paused[cluster.Name] = true
			}
			most = max(most, len(paused))
		}
	}
	return most
}

// childrenCPU returns the CPU time of the commands that have ended.
func childrenCPU() (time.Duration, error) {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage); err != nil {
		return 0, fmt.Errorf("read CPU time: %w", err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), nil
}

func (b *benchmark) waitForArrival(ctx context.Context, clusters int) error {
	ctx, cancel := context.WithTimeout(ctx, arrivalTimeout)
	defer cancel()
	management, err := newClient(b.kubeconfig())
	if err != nil {
		return err
	}
	for {
		list := &clusterv1.ClusterList{}
		if err := management.List(ctx, list, client.InNamespace(fleetName)); err != nil {
			return fmt.Errorf("list Clusters: %w", err)
		}
		count := len(slices.DeleteFunc(list.Items, func(cluster clusterv1.Cluster) bool { return !hasArrived(&cluster) }))
		if count == clusters {
			return nil
		}
		if err := sleep(ctx, time.Second); err != nil {
			return fmt.Errorf("%d of %d clusters are Available in the target: %w", count, clusters, err)
		}
	}
}

// hasArrived does not trust the status that the move has copied: the end of the pause raises the generation, and only the
// controllers of the target report on that one.
func hasArrived(cluster *clusterv1.Cluster) bool {
	conditions := cluster.Status.Conditions
	return meta.IsStatusConditionFalse(conditions, clusterv1.PausedCondition) &&
		meta.IsStatusConditionTrue(conditions, clusterv1.RemoteConnectionProbeCondition) &&
		meta.IsStatusConditionTrue(conditions, clusterv1.AvailableCondition) &&
		meta.FindStatusCondition(conditions, clusterv1.AvailableCondition).ObservedGeneration == cluster.Generation
}

// fleetMachines describes each Machine, by name, with the facts that a move keeps and a replacement changes.
func (b *benchmark) fleetMachines(ctx context.Context) (map[string]string, error) {
	management, err := newClient(b.kubeconfig())
	if err != nil {
		return nil, err
	}
	list := &clusterv1.MachineList{}
	if err := management.List(ctx, list, client.InNamespace(fleetName)); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	machines := map[string]string{}
	for i := range list.Items {
		machine := &list.Items[i]
		machines[machine.Name] = fmt.Sprintf("%s %s %s", lifecycle.FirstUID(machine), machine.Spec.ProviderID, machine.Status.Phase)
	}
	return machines, nil
}

func checkSameMachines(before, after map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if before[name] != after[name] {
			return fmt.Errorf("the move changed Machine %s from %q to %q", name, before[name], after[name])
		}
	}
	if len(after) != len(before) {
		return fmt.Errorf("the target has %d Machines, the source had %d", len(after), len(before))
	}
	return nil
}

func (b *benchmark) moveTables(r moveResults, machines int) string {
	var text tableWriter
	seconds := func(cpu float64) string { return fmt.Sprintf("%.1f", cpu) }
	text.line("Measured with `make bench-move N=%d` on %s; load average %s before, %s after. Kubernetes %s; 1 control plane and %d workers per cluster.\n",
		b.clusters, describeHost(), b.initialLoad, loadAverage(), b.version, machinesPerCluster-1)
	text.line("| %d clusters | |", b.clusters)
	text.line("|---|---:|")
	text.line("| `slipway move` | %s s |", formatSeconds(r.command))
	text.line("| until all clusters are Available in the target | %s s |", formatSeconds(r.available))
	text.line("| CPU time of the command | %s s |", formatSeconds(r.commandCPU))
	text.line("| CPU time of the source | %s |", sumByProcess(r.source.CPU, seconds, "s"))
	text.line("| CPU time of the target | %s |", sumByProcess(r.target.CPU, seconds, "s"))
	source, target := sum(r.source.Writes)/float64(b.clusters), sum(r.target.Writes)/float64(b.clusters)
	text.line("| write requests per cluster: both, source, target | %.1f, %.1f, %.1f |", source+target, source, target)
	text.line("| read requests per cluster: source, target | %.1f, %.1f |", sum(r.source.Reads)/float64(b.clusters), sum(r.target.Reads)/float64(b.clusters))
	text.line("| clusters paused at a time | %d |", r.paused)
	text.line("\n| Write requests per cluster | Source | Target |")
	text.line("|---|---:|---:|")
	requests := slices.AppendSeq(slices.Collect(maps.Keys(r.source.Writes)), maps.Keys(r.target.Writes))
	slices.Sort(requests)
	for _, request := range slices.Compact(requests) {
		text.line("| %s | %.1f | %.1f |", request, r.source.Writes[request]/float64(b.clusters), r.target.Writes[request]/float64(b.clusters))
	}
	text.line("\nNone of the %d Machines was replaced. The aim, %d clusters Available in the target in under a minute, is %s.",
		machines, moveAimClusters, moveVerdict(b.clusters, r.available))
	return text.String()
}

func moveVerdict(clusters int, took time.Duration) string {
	switch {
	case took < moveAim && clusters >= moveAimClusters:
		return "met"
	case took >= moveAim && clusters <= moveAimClusters:
		return "**missed**"
	}
	return "not decided by this number of clusters"
}
