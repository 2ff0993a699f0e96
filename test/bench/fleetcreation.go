// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/clusters/simulatedfleet"
)

// withoutClass is the flag of create cluster for the plain fleet.
const withoutClass = "--provider=memory"

// upstreamPace is the most clusters that Cluster API's managers start at a time. With 24, they overload the API server on two cores.
const upstreamPace = 10

// healthTimeout limits the wait for the health checks of Available clusters.
const healthTimeout = 5 * time.Minute

// fleetManifests returns the output of create cluster --dry-run, for any name. All sides of a comparison get that of this build.
func (b *benchmark) fleetManifests(ctx context.Context, flag string) (simulatedfleet.Manifests, error) {
	first := simulatedfleet.ClusterName(fleetName, 1)
	own := &benchmark{program: cmp.Or(b.ownProgram, b.program), home: b.home}
	text, err := own.slipway(ctx, "create", "cluster", first, "--namespace", fleetName, "--kubernetes-version", b.version,
		"--worker-machine-count", strconv.Itoa(machinesPerCluster-1), "--dry-run", flag)
	if err != nil {
		return nil, err
	}
	_, err = manifest.Read([]byte(text))
	return func(name string) (objects []*unstructured.Unstructured) {
		content, _ := manifest.Read([]byte(strings.ReplaceAll(text, first, name))) // it is valid with the first name
		for _, one := range content.Objects {
			objects = append(objects, one.Unstructured)
		}
		return objects
	}, err
}

// growFleet applies clusters up to this number, for Slipway without a pause. Its Seconds end when all are Available. Its costs count until the health
// checks have passed, so that work which a side puts off is not free. The first cluster only warms up, and does not wait for that.
func (b *benchmark) growFleet(ctx context.Context, clusters int, flag string) (measurement, error) {
	manifests, err := b.fleetManifests(ctx, flag)
	if err != nil {
		return measurement{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, fleetTimeout)
	defer cancel()
	management, err := newWatchClient(b.kubeconfig())
	if err != nil {
		return measurement{}, err
	}
	cached, err := newCachedClient(ctx, b.kubeconfig())
	if err != nil {
		return measurement{}, err
	}
	var untilAvailable time.Duration
	got, err := b.measure(ctx, func() error {
		start, fleet := time.Now(), simulatedfleet.Fleet{Client: management, Name: fleetName, Clusters: clusters, Progress: func(string) {}}
		all, checks := &clusterv1.ClusterList{}, &clusterv1.MachineHealthCheckList{}
		if len(b.managers) > 0 {
			fleet.Progress = func(string) { // after a failure, the last wait fails too
				_ = awaitList(ctx, cached, all, fleetTimeout, func() bool { return countStarting(all.Items) < upstreamPace })
			}
		}
		if err := fleet.Create(ctx, manifests); err != nil {
			return err
		}
		err := awaitList(ctx, cached, all, fleetTimeout, func() bool { return allAvailable(all.Items, clusters) })
		if untilAvailable = time.Since(start); err != nil || clusters == 1 {
			return err
		}
		return awaitList(ctx, cached, checks, healthTimeout, func() bool { return allHealthy(checks.Items, clusters*machinesPerCluster) })
	})
	got.Seconds = untilAvailable.Seconds()
	return got, err
}

// awaitList fills a list from a cache until it is done.
func awaitList(ctx context.Context, cached client.Reader, list client.ObjectList, timeout time.Duration, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		if err := cached.List(ctx, list, client.InNamespace(fleetName), client.UnsafeDisableDeepCopy); err != nil || done() {
			return err
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("wait for the objects of %T: %w", list, err)
		}
	}
}

// allAvailable also counts the workers, because a Cluster is Available without them until its MachineDeployment is known.
func allAvailable(clusters []clusterv1.Cluster, wanted int) bool {
	return len(clusters) == wanted && !slices.ContainsFunc(clusters, func(cluster clusterv1.Cluster) bool {
		workers := cluster.Status.Workers
		return !meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.AvailableCondition) ||
			workers == nil || ptr.Deref(workers.DesiredReplicas, 0) < machinesPerCluster-1
	})
}

func countStarting(clusters []clusterv1.Cluster) (count int) {
	for i := range clusters {
		if !allAvailable(clusters[i:i+1], 1) {
			count++
		}
	}
	return count
}

// allHealthy is also true for a class without health checks.
func allHealthy(checks []clusterv1.MachineHealthCheck, machines int) bool {
	for _, check := range checks {
		healthy := ptr.Deref(check.Status.CurrentHealthy, 0)
		if machines -= int(healthy); healthy == 0 || healthy != ptr.Deref(check.Status.ExpectedMachines, 0) {
			return false
		}
	}
	return len(checks) == 0 || machines <= 0
}

// scaleFleet creates clusters up to this number, and waits until all are Available.
func (b *benchmark) scaleFleet(ctx context.Context, clusters int) error {
	_, err := b.growFleet(ctx, clusters, withoutClass)
	return err
}
