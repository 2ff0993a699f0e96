// SPDX-License-Identifier: Apache-2.0

package statemetrics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

type fleet struct {
	client.Reader
	clusters []clusterv1.Cluster
	machines []clusterv1.Machine
	hangs    bool
}

func (f *fleet) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if f.hangs {
		<-ctx.Done()
	}
	if !slices.Contains(options, client.ListOption(client.UnsafeDisableDeepCopy)) {
		return errors.New("the list makes deep copies")
	}
	switch list := list.(type) {
	case *clusterv1.ClusterList:
		list.Items = slices.Clone(f.clusters)
	case *clusterv1.MachineList:
		list.Items = slices.Clone(f.machines)
	}
	return ctx.Err()
}

// healthyFleet returns the clusters c0, c1 and so on, each with ten Machines.
func healthyFleet(size int) *fleet {
	f, three, seven := &fleet{}, new(int32(3)), new(int32(7))
	for i := range size {
		name := fmt.Sprint("c", i)
		f.clusters = append(f.clusters, clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: name}, Status: clusterv1.ClusterStatus{
			Phase: "Provisioned", Conditions: []metav1.Condition{{Type: "Available", Status: "True"}, {Type: "Custom", Status: "True"}},
			ControlPlane: &clusterv1.ClusterControlPlaneStatus{DesiredReplicas: three, ReadyReplicas: three, UpToDateReplicas: three},
			Workers:      &clusterv1.WorkersStatus{DesiredReplicas: seven, ReadyReplicas: seven, UpToDateReplicas: seven},
		}})
		for j := range 10 {
			f.machines = append(f.machines, clusterv1.Machine{
				ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: fmt.Sprint(name, "-", j)}, Spec: clusterv1.MachineSpec{ClusterName: name, Version: "v1"},
				Status: clusterv1.MachineStatus{Phase: "Running", Conditions: []metav1.Condition{{Type: "Ready", Status: "True"}}},
			})
		}
	}
	return f
}

type owned []string

func (o owned) OwnsAny() bool                         { return len(o) > 0 }
func (o owned) OwnsCluster(key client.ObjectKey) bool { return slices.Contains(o, key.Name) }

func registryOf(c Collector) *prometheus.Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	return registry
}

func TestSeries(t *testing.T) {
	odd := healthyFleet(2)
	odd.clusters[0].Status = clusterv1.ClusterStatus{ControlPlane: &clusterv1.ClusterControlPlaneStatus{}}
	odd.clusters[1].Status.Conditions[0].Status = "Unknown"
	odd.clusters[1].Status.ControlPlane.ReadyReplicas = new(int32(2))
	odd.clusters[1].Status.Workers.UpToDateReplicas = new(int32(5))
	odd.machines[0].Status = clusterv1.MachineStatus{}
	odd.machines[2].Annotations = map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"RolledBack"}`}
	odd.machines[1].DeletionTimestamp = &metav1.Time{}
	held := healthyFleet(2)
	held.clusters[0].Status.Conditions = []metav1.Condition{{Type: "RollingOut", Status: "True", Reason: "WaitingForMaintenanceWindow"}}
	held.clusters[1].Status.Conditions = []metav1.Condition{{Type: "RollingOut", Status: "True", Reason: "NoMaintenanceWindow"}}
	for name, c := range map[string]struct {
		collector Collector
		count     int
		contains  []string
	}{
		"no clusters": {Collector{Cache: &fleet{}}, 1, []string{"slipway_clusters Provisioned 0"}},
		"large fleet": {Collector{Cache: healthyFleet(2000)}, 1 + 14*2000, []string{"slipway_cluster_replicas c7 n worker ready 7"}},
		"held":        {Collector{Cache: held}, 2 + 14*2, []string{"slipway_cluster_waits_for_window c0 n 1"}},
		"no shards":   {Collector{Cache: odd, Shards: owned{}}, 0, nil},
		"some shards": {Collector{Cache: odd, Shards: owned{"c1"}}, 1 + 14, []string{"slipway_machines c1 n Running v1 10"}},
		"incomplete statuses": {Collector{Cache: odd}, 28, []string{
			"slipway_machine_update_failed c0 c0-2 n 1",
			"slipway_clusters Unknown 1", "slipway_cluster_condition c0 Available n 0", "slipway_cluster_condition c1 Available n 0",
			"slipway_machine_not_ready c0 c0-0 n Unknown 1", "slipway_machine_not_ready c0 c0-1 n Running 1",
			"slipway_cluster_replicas c1 n control_plane ready 2", "slipway_cluster_replicas c1 n worker up_to_date 5",
		}},
	} {
		families, err := registryOf(c.collector).Gather()
		var series []string
		for _, family := range families {
			for _, metric := range family.GetMetric() {
				line := family.GetName()
				for _, label := range metric.GetLabel() {
					line += " " + label.GetValue()
				}
				series = append(series, fmt.Sprint(line, " ", metric.GetGauge().GetValue()))
			}
		}
		if err != nil || len(series) != c.count {
			t.Errorf("%s: got %d series and error %v, want %d", name, len(series), err, c.count)
		}
		for _, line := range c.contains {
			if !slices.Contains(series, line) {
				t.Errorf("%s: %q is missing", name, line)
			}
		}
	}
}

func TestScrapeFailsIfTheCacheHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := registryOf(Collector{Cache: &fleet{hangs: true}}).Gather(); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

func BenchmarkGather2000Clusters(b *testing.B) {
	registry := registryOf(Collector{Cache: healthyFleet(2000)})
	b.ReportAllocs()
	for b.Loop() {
		if _, err := registry.Gather(); err != nil {
			b.Fatal(err)
		}
	}
}
