// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func newObject(apiVersion, kind, namespace, name string, labels map[string]string) *unstructured.Unstructured {
	made := &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	made.SetNamespace(namespace)
	made.SetName(name)
	made.SetLabels(labels)
	made.SetUID(types.UID("uid-" + name))
	return made
}

func newStore(t *testing.T, objects ...*unstructured.Unstructured) *apistore.Store {
	t.Helper()
	known := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(known), helmv1.AddToScheme(known), storagev1.AddToScheme(known),
		clusterv1.AddToScheme(known), infrav1.AddToScheme(known), hostsv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	store, err := apistore.New("", known, time.Now, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objects {
		store.Load(object)
	}
	return store
}

// withoutProviders is a management cluster that has never had the CRDs of the built-in providers.
type withoutProviders struct{ client.Client }

func (c withoutProviders) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	switch list.(type) {
	case *clusterv1.ClusterList, *clusterv1.MachineList:
		return c.Client.List(ctx, list, options...)
	}
	return &meta.NoKindMatchError{}
}

func TestDisabledProvidersAreNotCompared(t *testing.T) {
	if detail, err := PauseChanged(t.Context(), changes.Planner{Client: withoutProviders{newStore(t)}}, containers.Options{}); err != nil {
		t.Errorf("got %q, %v", detail, err)
	}
}

// A start that was killed after it paused a changed cluster reports that cluster again.
func TestComparisonIncludesPausedClusters(t *testing.T) {
	cluster := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "default", "demo", nil)
	cluster.Object["spec"] = map[string]any{"paused": true}
	machine := newObject("infrastructure.cluster.x-k8s.io/v1beta2", "DockerMachine", "default", "demo-a", map[string]string{clusterv1.ClusterNameLabel: "demo"})
	// No engine answers at this address. That counts as a difference, because the containers may have changed.
	engine := containers.Options{ManagementID: "id", Host: "unix://" + filepath.Join(t.TempDir(), "none.sock")}
	changed, err := compareContainers(t.Context(), newStore(t, cluster, machine), engine)
	if err != nil || len(changed) != 1 || changed[0].cluster.Name != "demo" {
		t.Errorf("got %v, %v", changed, err)
	}
}

// slowWorkloads connect at the third request, except for the cluster "down".
type slowWorkloads struct {
	engine.Workloads
	nodes client.Reader
	asked map[engine.Key]int
}

func (w slowWorkloads) Reader(_ context.Context, cluster engine.Key) (client.Reader, error) {
	if w.asked[cluster]++; w.asked[cluster] < 3 || cluster.Name == "down" {
		return nil, engine.ErrNotConnected
	}
	return w.nodes, nil
}

// The clock is simulated, because the comparison waits for the cluster that is down.
func TestRestoreFindsUpdatesInPlace(t *testing.T) { synctest.Test(t, testRestoreFindsUpdatesInPlace) }

func testRestoreFindsUpdatesInPlace(t *testing.T) {
	var machines []*unstructured.Unstructured
	for name, version := range map[string]string{"down": "v1.36.0", "same": "v1.37.0", "upgraded": "v1.36.0", "updating": "v1.37.0"} {
		machine := newObject("cluster.x-k8s.io/v1beta2", "Machine", "default", name+"-a", nil)
		machine.Object["spec"] = map[string]any{"clusterName": name}
		machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": "a"}, "nodeInfo": map[string]any{"kubeletVersion": version}}
		if machines = append(machines, machine); name == "updating" {
			machine.SetAnnotations(map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"Updating"}`})
		}
	}
	node := newObject("v1", "Node", "", "a", nil)
	node.Object["status"] = map[string]any{"nodeInfo": map[string]any{"kubeletVersion": "v1.37.0"}}
	planner := changes.Planner{Client: newStore(t, machines...)}
	planner.Connect = func(context.Context, client.Reader) engine.Workloads {
		return slowWorkloads{nodes: newStore(t, node), asked: map[engine.Key]int{}}
	}
	changed, err := compare(t.Context(), planner, containers.Options{})
	if err != nil || len(changed) != 2 || !strings.Contains(changed[0].String(), "backup: updating-a;") || changed[1].cluster.Name != "upgraded" {
		t.Errorf("got %v, %v", changed, err)
	}
}

func TestOnlyChangedClustersArePaused(t *testing.T) {
	const core = "cluster.x-k8s.io/v1beta2"
	changed, same := newObject(core, "Cluster", "default", "changed", nil), newObject(core, "Cluster", "default", "same", nil)
	machine := newObject(core, "Machine", "default", "changed-a", nil)
	machine.Object["spec"] = map[string]any{"clusterName": "changed"}
	machine.SetAnnotations(map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"Updating"}`})
	planner := changes.Planner{Client: newStore(t, changed, same, machine), Connect: func(context.Context, client.Reader) engine.Workloads { return nil }}
	if detail, err := PauseChanged(t.Context(), planner, containers.Options{}); err != nil || !strings.HasPrefix(detail, "paused 1 cluster") {
		t.Fatalf("got %q, %v", detail, err)
	}
	var report move.Report
	for want, name := range []string{"same", "changed"} {
		report.Results = append(report.Results, move.Result{Root: move.Ref{Kind: "Cluster", Namespace: "default", Name: name}, State: move.Moved})
		if paused, err := Imported(t.Context(), planner, containers.Options{}, report); err != nil || len(paused) != want {
			t.Errorf("after the import of %s, the paused clusters are %v, %v", name, paused, err)
		}
	}
}

func TestRestoreFindsUnfinishedCareOfHosts(t *testing.T) {
	for _, test := range []struct{ run, record, want string }{
		{run: `{"id":"a"}`, want: "slipway rollout reboot demo -n lab --cancel"},
		{run: `{"id":"a","ended":"2026-01-01T00:00:00Z"}`, want: "[]"},
		{run: `{"id":"a","policy":"nights"}`, want: "[]"},
		{record: `{"step":"Away","host":"one","maintenance":true}`, want: "kubectl annotate host one -n lab slipway.dev/maintenance-"},
	} {
		core := clusterv1.GroupVersion.String()
		cluster, machine := newObject(core, "Cluster", "lab", "demo", nil), newObject(core, "Machine", "lab", "demo-a", nil)
		machine.Object["spec"] = map[string]any{"clusterName": "demo"}
		cluster.SetAnnotations(map[string]string{hostcare.RequestAnnotation: test.run})
		machine.SetAnnotations(map[string]string{hostcare.RecordAnnotation: test.record})
		got, err := compare(t.Context(), changes.Planner{Client: newStore(t, cluster, machine)}, containers.Options{})
		if err != nil || !strings.Contains(fmt.Sprint(got), test.want) {
			t.Errorf("%+v: got %v, %v", test, got, err)
		}
	}
}
