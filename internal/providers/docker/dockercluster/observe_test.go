// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
)

// fakeEngine returns a Connector to an engine with one container that has these labels.
func fakeEngine(t *testing.T, labels map[string]string) *containers.Connector {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "engine.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Content-Type", "application/json")
		var answer any
		switch name := path.Base(request.URL.Path); {
		case name == "_ping":
			answer = "OK"
		case name == "version":
			answer = map[string]string{"Version": "29.0.0", "ApiVersion": "1.44"}
		case name == "volumes":
			answer = map[string]any{}
		case strings.HasSuffix(request.URL.Path, "/containers/json"):
			found := []any{}
			if matchesFilters(t, request.URL.Query().Get("filters"), labels) {
				found = append(found, map[string]any{"Id": "c0ffee", "Labels": labels})
			}
			answer = found
		case strings.HasSuffix(request.URL.Path, "/containers/c0ffee/json"):
			answer = map[string]any{"Id": "c0ffee", "State": map[string]any{"Status": "running"}, "Config": map[string]any{"Labels": labels}}
		default:
			w.WriteHeader(http.StatusNotFound)
			answer = map[string]string{"message": "no such thing"}
		}
		if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.Error(err)
		}
	})}
	go func() { _ = server.Serve(listener) }()
	connector := containers.NewConnector(containers.Options{Host: "unix://" + socket, ManagementID: "m1"})
	t.Cleanup(func() { _ = connector.Close(); _ = server.Close() })
	return connector
}

// matchesFilters reports whether a list request's filters match these labels.
func matchesFilters(t *testing.T, filters string, labels map[string]string) bool {
	wanted := map[string]map[string]bool{}
	if err := json.Unmarshal([]byte(filters), &wanted); err != nil {
		t.Errorf("filters %q: %v", filters, err)
		return false
	}
	for label := range wanted["label"] {
		key, value, exact := strings.Cut(label, "=")
		if has, ok := labels[key]; !ok || (exact && has != value) {
			return false
		}
	}
	return true
}

// fakeReader reads from a fake API server.
type fakeReader struct{ client.Client }

func (s fakeReader) APIReader() client.Reader   { return s }
func (s fakeReader) Now() time.Time             { return time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC) }
func (s fakeReader) LastFailure() *plan.Failure { return nil }
func (s fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, engine.ErrNoProvider
}
func (s fakeReader) Workloads() engine.Workloads { return nil }

func TestObserveWithoutOwner(t *testing.T) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, infrav1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	deleted := metav1.NewTime(time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC))
	for name, test := range map[string]struct {
		ownerUID string            // the load balancer's LabelUID
		labels   map[string]string // of the DockerCluster
		found    bool
	}{
		"by UID":                   {ownerUID: "dc-uid", found: true},
		"by label after a restore": {ownerUID: "before-restore", labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}, found: true},
		"other owner":              {ownerUID: "another"},
	} {
		t.Run(name, func(t *testing.T) {
			object := &infrav1.DockerCluster{
				ObjectMeta: metav1.ObjectMeta{
					Namespace: "default", Name: "demo-infra", UID: "dc-uid", Labels: test.labels,
					Finalizers: []string{infrav1.ClusterFinalizer}, DeletionTimestamp: &deleted,
				},
				Spec: infrav1.DockerClusterSpec{ControlPlaneEndpoint: infrav1.APIEndpoint{Host: "172.18.0.2", Port: 6443}},
			}
			machine := &infrav1.DockerMachine{ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: "cp-1", Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"},
			}}
			docker := fakeEngine(t, map[string]string{
				containers.LabelManagementCluster: "m1", containers.LabelCluster: "default/demo", containers.LabelRole: string(containers.RoleLoadBalancer),
				containers.LabelUID: test.ownerUID, containers.LabelAddress: "172.18.0.2",
			})
			reader := fakeReader{fake.NewClientBuilder().WithScheme(scheme).WithObjects(object, machine).Build()}
			snapshot, err := observe(docker, conversion.Docker)(t.Context(), reader, engine.Key{Namespace: "default", Name: "demo-infra"})
			if err != nil || !snapshot.LoadBalancer.OK() || !snapshot.Containers.OK() {
				t.Fatalf("snapshot is %+v, %v", snapshot, err)
			}
			balancer := snapshot.LoadBalancer.Value
			if balancer.Exists != test.found || (test.found && balancer.Cluster != types.NamespacedName{Namespace: "default", Name: "demo"}) {
				t.Errorf("load balancer is %+v", balancer)
			}
			if (len(snapshot.Machines) == 1) != test.found {
				t.Errorf("machines are %+v", snapshot.Machines)
			}
		})
	}
}

// The load balancer was created by management cluster m0 for an object with another UID.
func TestObserveFindsManagementID(t *testing.T) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, infrav1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	const moved = "default/demo first-uid 2026-01-01T00:00:00Z"
	for name, test := range map[string]struct {
		annotations map[string]string
		provisioned bool
		want        string
	}{
		"annotation":                    {annotations: map[string]string{clusterv1.ManagementIDAnnotation: "m0"}, want: "m0"},
		"lost annotation":               {annotations: map[string]string{clusterv1.OriginAnnotation: moved}, want: "m0"},
		"wrong annotation":              {annotations: map[string]string{clusterv1.ManagementIDAnnotation: "m7", clusterv1.OriginAnnotation: moved}, want: "m0"},
		"replaced":                      {provisioned: true, want: "m0"},
		"new cluster of the same names": {want: "m1"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
			cluster.Spec.ControlPlaneEndpoint.Host, cluster.Status.Initialization.InfrastructureProvisioned = "172.18.0.2", &test.provisioned
			object := &infrav1.DockerCluster{ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: "demo", UID: "dc-uid", Annotations: test.annotations,
				OwnerReferences: []metav1.OwnerReference{{APIVersion: clusterv1.GroupVersion.String(), Kind: "Cluster", Name: "demo"}},
			}}
			docker := fakeEngine(t, map[string]string{
				containers.LabelManagementCluster: "m0", containers.LabelCluster: "default/demo", containers.LabelRole: string(containers.RoleLoadBalancer),
				containers.LabelUID: "first-uid", containers.LabelAddress: "172.18.0.2",
			})
			reader := fakeReader{fake.NewClientBuilder().WithScheme(scheme).WithObjects(cluster, object).Build()}
			snapshot, err := observe(docker, conversion.Docker)(t.Context(), reader, client.ObjectKeyFromObject(object))
			if err != nil || !snapshot.Containers.OK() || snapshot.ManagementID != test.want || snapshot.LoadBalancer.Value.Exists != (test.want == "m0") {
				t.Errorf("snapshot is %+v, %v", snapshot, err)
			}
		})
	}
}
