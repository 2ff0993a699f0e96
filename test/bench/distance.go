// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// distance is the network between the management cluster and the API of a workload cluster.
type distance struct {
	roundTrip time.Duration
	// loss is the probability that a packet is lost.
	loss float64
}

var distances = []distance{{}, {roundTrip: 100 * time.Millisecond}, {roundTrip: 300 * time.Millisecond}, {100 * time.Millisecond, 0.01}}

// The operations on a distant cluster, in their order.
const operationCreate, operationUpgrade, operationScale, operationRepair = "create", "upgrade", "scale", "repair"

// distantCluster is a cluster behind a delay line.
type distantCluster struct {
	*benchmark
	distance
	management client.Client
	line       *delayLine
}

// measureDistances takes a cluster through its life at each distance.
func (b *benchmark) measureDistances(ctx context.Context) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	management, err := newCachedClient(ctx, b.kubeconfig())
	if err != nil {
		return "", err
	}
	runs := map[distance][]phaseTimes{}
	for range b.runs {
		for _, one := range distances {
			c := distantCluster{benchmark: b, distance: one, management: management}
			times, err := c.measureLife(ctx)
			if err != nil {
				return "", fmt.Errorf("round trip of %s, loss of %v: %w", one.roundTrip, one.loss, err)
			}
			logf("round trip of %s: %s; %d packets, %d dropped", one.roundTrip, times, c.line.packets.Load(), c.line.dropped.Load())
			runs[one] = append(runs[one], times)
		}
	}
	var text tableWriter
	text.line("%s", b.introduction("bench-distance", fmt.Sprintf("%s to %s", b.fromVersion, b.version)))
	text.line("| Round trip | Loss | Create 1 + 1 | Upgrade 1 + 1 | Add a worker | Repair a worker |")
	text.line("|---:|---:|---:|---:|---:|---:|")
	for _, one := range distances {
		row := fmt.Sprintf("| %d ms | %.0f %%", one.roundTrip.Milliseconds(), 100*one.loss)
		for _, operation := range []string{operationCreate, operationUpgrade, operationScale, operationRepair} {
			row += fmt.Sprintf(" | %.0f s", median(runs[one], operation).Seconds())
		}
		text.line("%s |", row)
	}
	return text.String(), nil
}

func (c *distantCluster) measureLife(ctx context.Context) (times phaseTimes, err error) {
	defer func() {
		if c.line != nil {
			err = errors.Join(err, c.line.stop())
		}
	}()
	times = phaseTimes{}
	for _, operation := range []struct {
		name string
		do   func(context.Context) error
	}{{operationCreate, c.create}, {operationUpgrade, c.upgrade}, {operationScale, c.scale}, {operationRepair, c.repair}} {
		limited, cancel := context.WithTimeout(ctx, stageTimeout)
		began := time.Now()
		err := operation.do(limited)
		cancel()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", operation.name, err)
		}
		times[operation.name] = time.Since(began)
	}
	if c.line.packets.Load() == 0 {
		return nil, errors.New("no packet has passed the delay line")
	}
	_, err = c.slipway(ctx, "delete", "cluster", clusterName, "--wait=2m")
	return times, err
}

// create starts the delay line when the cluster has an endpoint, which is before it has a machine.
func (c *distantCluster) create(ctx context.Context) error {
	if _, err := c.slipway(ctx, "create", "cluster", clusterName, "--kubernetes-version", c.fromVersion, "--worker-machine-count=1", "--addons=none"); err != nil {
		return err
	}
	cluster := &clusterv1.Cluster{}
	await := func(done func() bool) error {
		return poll(ctx, func() (bool, error) {
			err := c.management.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: clusterName}, cluster)
			return err == nil && done(), client.IgnoreNotFound(err)
		})
	}
	if err := await(func() bool { return cluster.Spec.ControlPlaneEndpoint.IsValid() }); err != nil {
		return err
	}
	endpoint, err := netip.ParseAddrPort(fmt.Sprint(cluster.Spec.ControlPlaneEndpoint.Host, ":", cluster.Spec.ControlPlaneEndpoint.Port))
	if err != nil {
		return fmt.Errorf("read the endpoint: %w", err)
	}
	if c.line, err = startDelayLine(ctx, endpoint, c.roundTrip, c.loss); err != nil {
		return err
	}
	if err := await(func() bool {
		return meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.AvailableCondition)
	}); err != nil {
		return err
	}
	_, err = c.awaitWorkers(ctx, 1, "")
	return err
}

func (c *distantCluster) upgrade(ctx context.Context) error {
	_, err := c.slipway(ctx, "upgrade", "cluster", clusterName, "--to", c.version, "--wait="+stageTimeout.String())
	return err
}

func (c *distantCluster) scale(ctx context.Context) error {
	workers := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: clusterName + "-workers"}}
	if err := c.management.Patch(ctx, workers, client.RawPatch(client.Merge.Type(), []byte(`{"spec":{"replicas":2}}`))); err != nil {
		return err
	}
	_, err := c.awaitWorkers(ctx, 2, "")
	return err
}

func (c *distantCluster) repair(ctx context.Context) error {
	workers, err := c.awaitWorkers(ctx, 2, "")
	if err != nil {
		return err
	}
	if err := createHealthCheck(ctx, c.management, clusterv1.MachineDeploymentNameLabel); err != nil {
		return err
	}
	if err := removeContainer(ctx, workers[0].Status.NodeRef.Name); err != nil {
		return err
	}
	_, err = c.awaitWorkers(ctx, 2, workers[0].Name)
	return err
}

// awaitWorkers returns the workers when there is this number, all with a Ready node, and none has the name of a killed one.
func (c *distantCluster) awaitWorkers(ctx context.Context, count int, killed string) ([]clusterv1.Machine, error) {
	workers := &clusterv1.MachineList{}
	err := poll(ctx, func() (bool, error) {
		err := c.management.List(ctx, workers, client.HasLabels{clusterv1.MachineDeploymentNameLabel})
		return len(workers.Items) == count && !slices.ContainsFunc(workers.Items, func(machine clusterv1.Machine) bool {
			return machine.Name == killed || !meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.NodeReadyCondition)
		}), err
	})
	return workers.Items, err
}

func poll(ctx context.Context, check func() (bool, error)) error {
	for {
		if done, err := check(); done || err != nil {
			return err
		}
		if err := sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}
