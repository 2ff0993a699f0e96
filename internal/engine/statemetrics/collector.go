// SPDX-License-Identifier: Apache-2.0

// Package statemetrics reports the state of Clusters and Machines to Prometheus. It reads the cache during a scrape, so it
// costs nothing without one, and no series outlasts its object or stays in a process that has lost the cluster.
package statemetrics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

var (
	clusterCount = describe(prometheus.GaugeOpts{
		Name: "slipway_clusters", Help: "Clusters that this process manages. A process that stands by does not have this metric.",
	}, []string{"phase"})
	clusterCondition = describe(prometheus.GaugeOpts{
		Name: "slipway_cluster_condition", Help: "1 if a condition of a Cluster is True, and 0 if it is False, Unknown or missing.",
	}, []string{"namespace", "cluster", "condition"})
	clusterReplicas = describe(prometheus.GaugeOpts{
		Name: "slipway_cluster_replicas", Help: "Replicas in the status of a Cluster, by role (control_plane, worker) and state (desired, ready, up_to_date).",
	}, []string{"namespace", "cluster", "role", "state"})
	clusterWaits = describe(prometheus.GaugeOpts{
		Name: "slipway_cluster_waits_for_window", Help: "1 for each Cluster whose rollout waits for a maintenance window. Other Clusters have no series.",
	}, []string{"namespace", "cluster"})
	machineCount = describe(prometheus.GaugeOpts{
		Name: "slipway_machines", Help: "Machines of a cluster, by phase and the Kubernetes version in their spec.",
	}, []string{"namespace", "cluster", "phase", "version"})
	machineNotReady = describe(prometheus.GaugeOpts{
		Name: "slipway_machine_not_ready", Help: "1 for each Machine that is not Ready or is being deleted. Other Machines have no series.",
	}, []string{"namespace", "cluster", "machine", "phase"})
	machineUpdateFailed = describe(prometheus.GaugeOpts{
		Name: "slipway_machine_update_failed", Help: "1 for each Machine whose update in place has failed. Other Machines have no series.",
	}, []string{"namespace", "cluster", "machine"})
)

// reportedConditions is a fixed list, because users and providers can add conditions of any type.
var reportedConditions = []string{
	clusterv1.AvailableCondition, clusterv1.ControlPlaneInitializedCondition, clusterv1.ControlPlaneAvailableCondition,
	clusterv1.RemoteConnectionProbeCondition, clusterv1.RollingOutCondition, clusterv1.PausedCondition, clusterv1.DeletingCondition,
}

// describe takes its arguments in the form that hack/reference reads.
func describe(options prometheus.GaugeOpts, labels []string) *prometheus.Desc {
	return prometheus.NewDesc(options.Name, options.Help, labels, nil)
}

// Shards are the part of the clusters that this process manages.
type Shards interface {
	OwnsAny() bool
	OwnsCluster(client.ObjectKey) bool
}

// Collector is a prometheus.Collector that registers itself while a manager runs it.
type Collector struct {
	// Cache must watch Clusters and Machines already; otherwise the first scrape would start informers.
	Cache client.Reader
	// Shards is nil if the process manages all clusters in the cache.
	Shards Shards
	// More are collected while this process is active.
	More []prometheus.Collector
}

// NeedLeaderElection makes the manager call Start only in the leader, and after the cache is complete.
func (Collector) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable.
func (c Collector) Start(ctx context.Context) error {
	if err := metrics.Registry.Register(c); err != nil {
		return fmt.Errorf("register the metrics of clusters: %w", err)
	}
	defer metrics.Registry.Unregister(c)
	<-ctx.Done()
	return nil
}

// Describe implements prometheus.Collector.
func (c Collector) Describe(to chan<- *prometheus.Desc) {
	for _, more := range c.More {
		more.Describe(to)
	}
	for _, each := range []*prometheus.Desc{clusterCount, clusterCondition, clusterReplicas, clusterWaits, machineCount, machineNotReady, machineUpdateFailed} {
		to <- each
	}
}

// Collect implements prometheus.Collector. An error fails the scrape, because an empty result would look like a healthy fleet.
func (c Collector) Collect(to chan<- prometheus.Metric) {
	if c.Shards != nil && !c.Shards.OwnsAny() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	clusters, machines := &clusterv1.ClusterList{}, &clusterv1.MachineList{}
	if err := errors.Join(c.Cache.List(ctx, clusters, client.UnsafeDisableDeepCopy), c.Cache.List(ctx, machines, client.UnsafeDisableDeepCopy)); err != nil {
		to <- prometheus.NewInvalidMetric(clusterCount, err)
		return
	}
	c.collectClusters(to, clusters.Items)
	c.collectMachines(to, machines.Items)
	for _, more := range c.More {
		more.Collect(to)
	}
}

// Owns reports whether this process manages a cluster.
func (c Collector) Owns(namespace, cluster string) bool {
	return c.Shards == nil || c.Shards.OwnsCluster(client.ObjectKey{Namespace: namespace, Name: cluster})
}

func (c Collector) collectClusters(to chan<- prometheus.Metric, clusters []clusterv1.Cluster) {
	// One series exists without clusters too: it shows that this process is active.
	phases := map[string]int{string(clusterv1.ClusterPhaseProvisioned): 0}
	for i := range clusters {
		cluster := &clusters[i]
		if !c.Owns(cluster.Namespace, cluster.Name) {
			continue
		}
		phases[cmp.Or(cluster.Status.Phase, string(clusterv1.ClusterPhaseUnknown))]++
		for _, condition := range reportedConditions {
			value := 0
			if meta.IsStatusConditionTrue(cluster.Status.Conditions, condition) {
				value = 1
			}
			to <- gauge(clusterCondition, value, cluster.Namespace, cluster.Name, condition)
		}
		rollout := meta.FindStatusCondition(cluster.Status.Conditions, clusterv1.RollingOutCondition)
		if rollout != nil && rollout.Reason == maintenancev1.WaitingForWindowReason {
			to <- gauge(clusterWaits, 1, cluster.Namespace, cluster.Name)
		}
		replicas := func(role string, desired, ready, upToDate *int32) {
			for state, count := range map[string]*int32{"desired": desired, "ready": ready, "up_to_date": upToDate} {
				if count != nil { // managed control planes have no replicas
					to <- gauge(clusterReplicas, int(*count), cluster.Namespace, cluster.Name, role, state)
				}
			}
		}
		if s := cluster.Status.ControlPlane; s != nil {
			replicas("control_plane", s.DesiredReplicas, s.ReadyReplicas, s.UpToDateReplicas)
		}
		if s := cluster.Status.Workers; s != nil {
			replicas("worker", s.DesiredReplicas, s.ReadyReplicas, s.UpToDateReplicas)
		}
	}
	for phase, count := range phases {
		to <- gauge(clusterCount, count, phase)
	}
}

func (c Collector) collectMachines(to chan<- prometheus.Metric, machines []clusterv1.Machine) {
	counts := map[[4]string]int{}
	for i := range machines {
		machine := &machines[i]
		if !c.Owns(machine.Namespace, machine.Spec.ClusterName) {
			continue
		}
		phase := cmp.Or(machine.Status.Phase, string(clusterv1.MachinePhaseUnknown))
		counts[[4]string{machine.Namespace, machine.Spec.ClusterName, phase, machine.Spec.Version}]++
		if machine.DeletionTimestamp != nil || !meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.ReadyCondition) {
			to <- gauge(machineNotReady, 1, machine.Namespace, machine.Spec.ClusterName, machine.Name, phase)
		}
		if machine.DeletionTimestamp == nil && inplace.RecordOf(machine).Ended() {
			to <- gauge(machineUpdateFailed, 1, machine.Namespace, machine.Spec.ClusterName, machine.Name)
		}
	}
	for labels, count := range counts {
		to <- gauge(machineCount, count, labels[:]...)
	}
}

func gauge(metric *prometheus.Desc, value int, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, float64(value), labels...)
}
