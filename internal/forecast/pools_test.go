// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/providers/pools"
)

var poolKey = client.ObjectKey{Namespace: "default", Name: "demo-pool"}

// demoWithPool returns the demo cluster with a pool of two machines and a health check for them.
func demoWithPool(t *testing.T) *Simulator {
	t.Helper()
	s := newSimulatorWith(t, Options{Controllers: append(withHealthChecks(), newController(pools.DockerController()))})
	s.copyFrom(t, demoSimulator(t))
	s.applyFiles(t, "../../examples/pools/docker.yaml")
	s.forceApply(t, strings.Replace(machineHealthCheck, "deployment-name: demo-workers", "pool-name: demo-pool", 1))
	s.edit(t, "MachinePool", poolKey.Namespace, poolKey.Name, set(int64(2), "replicas"))
	s.settledPoolMachines(t)
	return s
}

// settledPoolMachines checks that the pool and the Cluster report the Machines of the pool, and returns these.
func (s *Simulator) settledPoolMachines(t *testing.T) []*clusterv1.Machine {
	t.Helper()
	pool := s.poolObjects()[0]
	owned, workers := machines.ControlledBy(s.machineObjects(), pool.UID), s.findCluster(demoKey).Status.Workers
	if report := s.Report(false); !s.summary(t, "MachinePool "+poolKey.String()).Settled || len(report.Pending) > 0 {
		t.Fatalf("not settled:\n%s", report.Text())
	}
	if len(owned) != 2 || len(pool.Spec.ProviderIDList) != 2 || len(pool.Status.NodeRefs) != 2 || pool.Status.Phase != "Running" || *workers.DesiredReplicas != 3 || *workers.UpToDateReplicas != 3 {
		t.Fatalf("%d Machines, provider IDs %v, status %v, workers %v", len(owned), pool.Spec.ProviderIDList, toJSONValue(pool.Status), toJSONValue(workers))
	}
	return owned
}

func TestPoolLifecycle(t *testing.T) {
	s := demoWithPool(t)
	before := len(s.Actions())
	s.edit(t, "MachinePool", poolKey.Namespace, poolKey.Name, set("v1.36.9", "template", "spec", "version"))
	unhealthy := s.settledPoolMachines(t)[0]
	s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, metadata: {namespace: default, name: "+unhealthy.Name+", annotations: {cluster.x-k8s.io/remediate-machine: ''}}}")
	s.run(t)
	s.settledPoolMachines(t)
	data := s.poolData(t, 0)
	if err := s.Store.Delete(t.Context(), s.poolObjects()[0]); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	var steps []string
	for _, action := range s.Actions()[before:] {
		if kind, _, _ := strings.Cut(action.Target, " "); !action.Detail {
			steps = append(steps, strings.TrimSpace(action.Verb+" "+kind+" "+action.Version))
		}
	}
	const create, remove = "create Machine v1.36.9, ", "delete Machine, cordon Node, delete Node, "
	want := create + remove + create + remove + remove + create + "delete Machine, delete Machine, cordon Node, cordon Node, delete Node, delete Node"
	if got := strings.Join(steps, ", "); got != want {
		t.Errorf("upgrade, repair and deletion:\n got %s\nwant %s", got, want)
	}
	for name := range visibleState(s) {
		// Earlier tokens are left to the token cleaner, which is not simulated.
		if _, id, isToken := strings.Cut(name, "bootstrap-token-"); isToken && strings.Contains(data, id) || strings.Contains(name, poolKey.Name) {
			t.Errorf("%s remains", name)
		}
	}
}

func TestPoolRecoversLostStatus(t *testing.T) {
	s := demoWithPool(t)
	owned, before := machines.Names(s.settledPoolMachines(t)), len(s.Actions())
	for _, object := range objectsWithStatus(s) {
		s.removeStatus(t, object)
	}
	s.run(t)
	if actions := s.machineActionsSince(before); len(actions) > 0 || !slices.Equal(owned, machines.Names(s.settledPoolMachines(t))) {
		t.Errorf("machines have changed: %q", actions)
	}
}

// poolData lets some time pass and returns the bootstrap data of the pool.
func (s *Simulator) poolData(t *testing.T, after time.Duration) string {
	t.Helper()
	s.now = s.now.Add(after)
	for range 5 {
		s.now = s.now.Add(time.Second)
		if err := s.round(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	secret := &corev1.Secret{}
	if err := s.Store.Get(t.Context(), poolKey, secret); err != nil {
		t.Fatal(err)
	}
	return string(secret.Data["value"])
}

func TestPoolTokenIsRotated(t *testing.T) {
	s := demoWithPool(t)
	before, used := len(s.Actions()), map[string]bool{}
	for range 36 {
		data, valid := s.poolData(t, 10*time.Minute), false
		for _, secret := range apistore.TypedObjects[corev1.Secret](s.clusters[demoKey].store, secretKind) {
			if token, expires, err := credentials.TokenFromSecret(secret); err == nil && strings.Contains(data, token.Value()) {
				used[token.Secret], valid = true, expires.Sub(s.now) > 25*time.Minute && expires.Sub(s.now) <= 150*time.Minute
			}
		}
		if !valid {
			t.Fatalf("at %s the data has no token that expires in 25 to 150 minutes", s.now)
		}
	}
	if actions := s.machineActionsSince(before); len(used) < 3 || len(used) > 4 || len(actions) > 0 {
		t.Errorf("%d tokens in 6 hours, and actions %q", len(used), actions)
	}
}

func TestPoolDataFollowsItsInputs(t *testing.T) {
	s := demoWithPool(t)
	s.forceApply(t, "{apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfig, metadata: {namespace: default, name: demo-pool}, spec: {preKubeadmCommands: [echo edited]}}")
	if !strings.Contains(s.poolData(t, 0), "echo edited") {
		t.Error("the data lacks the edit of the KubeadmConfig")
	}
	secrets, err := s.placeholderSecrets("default")
	if err != nil {
		t.Fatal(err)
	}
	hashes, err := credentials.CACertHashes(secrets["demo-ca"][credentials.CertKey])
	if err != nil {
		t.Fatal(err)
	}
	authority := s.Store.Find(secretKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: "demo-ca"})
	s.Store.MustModify(authority, "", func(content map[string]any) { content["data"] = toJSONValue(secrets["demo-ca"]) })
	if !strings.Contains(s.poolData(t, time.Minute), hashes[0]) {
		t.Error("the data lacks the new CA")
	}
}

// The test acts as a provider without objects for its hosts.
func TestPoolWithoutMachines(t *testing.T) {
	s := demoSimulator(t)
	s.applyFiles(t, "../../examples/pools/docker.yaml")
	workload := s.clusters[demoKey]
	for _, name := range []string{"first", "second"} {
		h := &host{name: name, node: name, providerID: "cloud://" + name, version: "v1.36.8"}
		if err := errors.Join(workload.registerNode(h), workload.becomeReady(h)); err != nil {
			t.Fatal(err)
		}
		s.forceApply(t, "{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachinePool, metadata: {namespace: default, name: demo-pool}, spec: {providerIDList: ['"+h.providerID+"']}}")
		s.Store.MustModify(s.providerObject(s.poolObjects()[0].Spec.Template.Spec.InfrastructureRef, "default").Unstructured, statusSubresource, func(content map[string]any) {
			content["status"] = map[string]any{"ready": true, "replicas": int64(1)}
		})
		s.run(t)
		nodes := slices.DeleteFunc(apistore.TypedObjects[corev1.Node](workload.store, nodeKind), func(node *corev1.Node) bool { return strings.HasPrefix(node.Name, "demo") })
		if len(nodes) != 1 || nodes[0].Name != name || len(nodes[0].Spec.Taints) > 0 || *s.findCluster(demoKey).Status.Workers.AvailableReplicas != 2 {
			t.Fatalf("host %s: Nodes %v\n%s", name, nodes, s.Report(false).Text())
		}
	}
	if len(s.Notes) != 1 || !strings.Contains(s.Notes[0], "is not simulated") {
		t.Errorf("notes: %q", s.Notes)
	}
	if err := s.Store.Delete(t.Context(), s.findCluster(demoKey)); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	if len(s.poolObjects()) > 0 || s.findCluster(demoKey) != nil {
		t.Errorf("not deleted:\n%s", s.Report(false).Text())
	}
}
