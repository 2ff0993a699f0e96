// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// fakeReader reads a management cluster and a workload cluster in memory.
type fakeReader struct {
	client.Reader
	workload client.Client
	// unlistedKind is a kind of a provider that cannot be listed.
	unlistedKind string
	// probe is the state of the connection.
	probe engine.Probe
}

func (m fakeReader) APIReader() client.Reader   { return m.Reader }
func (m fakeReader) Now() time.Time             { return testTime }
func (m fakeReader) LastFailure() *plan.Failure { return nil }
func (m fakeReader) Workloads() engine.Workloads {
	return fakeWorkloads{workload: m.workload, probe: m.probe}
}

func (m fakeReader) Contract(ctx context.Context, _ string, ref contract.Ref, namespace string) (*contract.Object, error) {
	if ref.Kind == m.unlistedKind {
		return nil, fmt.Errorf("%w: objects of kind %s", engine.ErrNotListed, ref.Kind)
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(ref.GroupKind().WithVersion("v1beta2"))
	if err := m.Get(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Name}, object); err != nil {
		return nil, err
	}
	return &contract.Object{Unstructured: object, Contract: contract.V1Beta2}, nil
}

type fakeWorkloads struct {
	engine.Workloads
	workload client.Client
	probe    engine.Probe
}

func (w fakeWorkloads) Reader(ctx context.Context, key engine.Key) (client.Reader, error) {
	return w.Writer(ctx, key)
}

func (w fakeWorkloads) Writer(context.Context, engine.Key) (client.Client, error) {
	if w.workload == nil {
		return nil, engine.ErrNotConnected
	}
	return w.workload, nil
}

func (w fakeWorkloads) Probe(engine.Key) engine.Probe { return w.probe }

// Etcd returns one healthy member on each Node.
func (w fakeWorkloads) Etcd(_ context.Context, _ engine.Key, nodes []string) (etcd.View, error) {
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}}
	for i, node := range nodes {
		view.Members = append(view.Members, etcd.Member{ID: uint64(i + 1), Name: node})
		view.Statuses[node] = etcd.MemberStatus{ID: uint64(i + 1), Leader: 1}
	}
	return view, nil
}

// Subscribe returns no events, because observe needs none.
func (w fakeWorkloads) Subscribe(context.Context) <-chan engine.WorkloadEvent { return nil }

func newFakeClient(t *testing.T, objects ...client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithReturnManagedFields().Build()
}

// newTestObjects returns a control plane and its Cluster with provisioned infrastructure. The key
// algorithm is fast.
func newTestObjects() (*controlplanev1.KubeadmControlPlane, *clusterv1.Cluster, *unstructured.Unstructured) {
	yes := true
	controlPlane := &controlplanev1.KubeadmControlPlane{ObjectMeta: metav1.ObjectMeta{
		Namespace: "default", Name: "cp", UID: "kcp-uid", Finalizers: []string{controlplanev1.KubeadmControlPlaneFinalizer},
	}}
	controlPlane.Spec.Version = "v1.37.1"
	controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.EncryptionAlgorithm = bootstrapv1.EncryptionAlgorithmECDSAP256
	controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{
		APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachineTemplate", Name: "cp",
	}
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "cluster-uid"}}
	cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind, Name: "cp"}
	cluster.Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{Host: "192.0.2.1", Port: 6443}
	cluster.Status.Initialization.InfrastructureProvisioned = &yes
	template := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "DockerMachineTemplate",
		"metadata": map[string]any{"namespace": "default", "name": "cp"},
	}}
	return controlPlane, cluster, template
}

// certificateSecrets returns the four key pairs, owned by the control plane.
func certificateSecrets(t *testing.T, controlPlane *controlplanev1.KubeadmControlPlane) []client.Object {
	t.Helper()
	var objects []client.Object
	for _, purpose := range credentials.Purposes() {
		pair, err := credentials.NewPair(purpose, credentials.ECDSAP256, 0, testTime, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		secret := credentials.PairSecret("default", "demo", purpose, pair)
		secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, controlPlane, true)}
		objects = append(objects, secret)
	}
	return objects
}

func mustObserve(t *testing.T, reader engine.Reader) Snapshot {
	t.Helper()
	s, err := observe(context.Background(), reader, engine.Key{Namespace: "default", Name: "cp"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Of two Clusters that name the control plane, only the owner counts. Without an owner, neither does.
func TestSeveralReferringClusters(t *testing.T) {
	owned := func(name string, uid types.UID) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: clusterKind.GroupVersion().String(), Kind: clusterKind.Kind, Name: name, UID: uid}}
	}
	for name, test := range map[string]struct {
		owners  []metav1.OwnerReference
		others  []string
		serves  string
		outcome string
	}{
		"one, without an owner reference": {nil, nil, "demo", ""},
		"neither is the owner":            {nil, []string{"another"}, "", "NameTaken"},
		"the last by name is the owner":   {owned("demo", "cluster-uid"), []string{"another"}, "demo", ""},
		"the first by name is the owner":  {owned("another", "another-uid"), []string{"another"}, "another", ""},
		"the owner does not exist":        {owned("gone", "gone-uid"), nil, "", "NameTaken"},
		"the owner is an earlier Cluster": {owned("demo", "earlier-uid"), nil, "", "WaitingForOldCluster"},
		"neither of two is the owner":     {owned("gone", "gone-uid"), []string{"another"}, "", "NameTaken"},
	} {
		t.Run(name, func(t *testing.T) {
			controlPlane, cluster, template := newTestObjects()
			controlPlane.OwnerReferences = test.owners
			there := []client.Object{controlPlane, cluster, template}
			for _, other := range test.others {
				copied := cluster.DeepCopy()
				copied.Name, copied.UID = other, types.UID(other+"-uid")
				there = append(there, copied)
			}
			s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)})
			serves := ""
			if s.Cluster != nil {
				serves = s.Cluster.Name
			}
			if serves != test.serves {
				t.Errorf("the Cluster is %q, want %q", serves, test.serves)
			}
			if outcome := Plan(s).Outcome; test.outcome != "" && outcome.Reason != test.outcome {
				t.Errorf("the outcome is %s, want %s", outcome, test.outcome)
			}
		})
	}
}

// Machines can join when both ConfigMaps exist. Pods are read for Machines with a Node.
func TestObserveWorkload(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
		Namespace: "default", Name: "cp-1", OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, controlPlane, true)},
	}}
	machine.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachineTemplate", Name: "cp"}
	machine.Status.NodeRef.Name = "n1"
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template, machine)
	configuration := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kubeadm-config"}}
	information := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-public", Name: "cluster-info"}}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "etcd-n1"}, Status: corev1.PodStatus{Phase: corev1.PodRunning}}

	begun := engine.Probe{Since: testTime.Add(-time.Second)}
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), probe: begun}); s.Workload.OK() || !s.Connecting || !s.LastContact.Equal(begun.Since) {
		t.Errorf("not connected yet: workload %+v, connecting %t, last contact %s", s.Workload, s.Connecting, s.LastContact)
	}
	lost := engine.Probe{Since: testTime.Add(-time.Hour), LastSuccess: testTime.Add(-time.Minute)}
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), probe: lost}); !s.LastContact.Equal(lost.LastSuccess) {
		t.Errorf("connected before: last contact %s", s.LastContact)
	}
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), unlistedKind: "DockerMachineTemplate"}); !strings.Contains(s.Objects["cp-1"].Infrastructure.ReadError, "cannot list") {
		t.Errorf("infrastructure that cannot be listed is %+v", s.Objects["cp-1"].Infrastructure)
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), workload: newFakeClient(t, configuration, pod)})
	if !s.Workload.OK() || s.Workload.Value.Initialized || len(s.Workload.Value.Pods) != 0 {
		t.Errorf("during kubeadm init the workload is %+v", s.Workload)
	}
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", Labels: map[string]string{controlPlaneRole: ""}}}
	s = mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), workload: newFakeClient(t, configuration, information, pod, node)})
	if !s.Workload.Value.Initialized || len(s.Workload.Value.Pods) != 1 || s.Workload.Value.Pods["etcd-n1"] == nil {
		t.Errorf("after kubeadm the workload is %+v", s.Workload)
	}
	if _, there := s.Workload.Value.Nodes["n1"].Labels[controlPlaneRole]; !there || len(s.Workload.Value.Nodes) != 1 {
		t.Errorf("after kubeadm the Nodes are %+v", s.Workload.Value.Nodes)
	}
	if _, there := s.Etcd.Value.MemberOnNode("n1"); !s.Etcd.OK() || !there {
		t.Errorf("after kubeadm the members are %+v", s.Etcd)
	}
}

type podGetCounter struct {
	client.Reader
	gets int
}

func (c *podGetCounter) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if _, pod := object.(*corev1.Pod); pod {
		c.gets++
	}
	return c.Reader.Get(ctx, key, object, options...)
}

// Pods with kubeadm's label are read with one list, and others by name.
func TestPodsReadWithOneList(t *testing.T) {
	controlPlane, _, _ := newTestObjects()
	machine := &clusterv1.Machine{}
	machine.Status.NodeRef.Name = "n1"
	s := Snapshot{ControlPlane: controlPlane, Machines: []*clusterv1.Machine{machine, {}}}
	var there []client.Object
	for i, part := range components(s.ControlPlane) {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: podName(part, machine)}, Status: corev1.PodStatus{Phase: corev1.PodRunning}}
		if i > 0 {
			pod.Labels = map[string]string{"tier": "control-plane"}
		}
		there = append(there, pod)
	}
	reader, pods := &podGetCounter{Reader: newFakeClient(t, there...)}, map[string]*corev1.PodStatus{}
	if err := observePods(t.Context(), reader, s, pods); err != nil {
		t.Fatal(err)
	}
	if len(pods) != len(there) || reader.gets != 1 {
		t.Errorf("%d of %d Pods are found, %d by name", len(pods), len(there), reader.gets)
	}
}

func TestExternalEtcdIsNotRead(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.Etcd.External.Endpoints = []string{"https://192.0.2.9:2379"}
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
		Namespace: "default", Name: "cp-1", OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, controlPlane, true)},
	}}
	machine.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachineTemplate", Name: "cp"}
	machine.Status.NodeRef.Name = "n1"
	yes := true
	cluster.Status.Initialization.ControlPlaneInitialized = &yes
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template, machine)
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...), workload: newFakeClient(t)}); !s.Workload.OK() || s.Etcd.OK() {
		t.Errorf("the workload is %+v and the members are %+v", s.Workload, s.Etcd)
	}
}

// A read of etcd would wait for a host that is gone. A host with the hook may still have a member.
func TestRemovedHostIsNotAsked(t *testing.T) {
	controlPlane, cluster, host := newTestObjects()
	running := MachineObjects{Infrastructure: newInfrastructureFacts(&contract.Object{Unstructured: host})}
	host.SetDeletionTimestamp(&metav1.Time{Time: testTime})
	gone := MachineObjects{Infrastructure: newInfrastructureFacts(&contract.Object{Unstructured: host})}
	s := Snapshot{ControlPlane: controlPlane, Cluster: cluster, Objects: map[string]MachineObjects{"removed": gone, "held": gone, "running": running}}
	for _, name := range []string{"active", "held", "missing", "removed", "running"} {
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if machine.Status.NodeRef.Name = name; name != "active" {
			machine.DeletionTimestamp = &metav1.Time{}
		}
		if name == "held" {
			machine.Annotations = map[string]string{preTerminateHook: ""}
		}
		s.Machines = append(s.Machines, machine)
	}
	observeEtcd(t.Context(), fakeReader{}, &s)
	if got := strings.Join(reachableEtcdNodes(s.Etcd.Value), " "); got != "active held running" {
		t.Errorf("the members on %s were asked", got)
	}
}

// Orphans are control-plane Machines without a controller. Machines of other clusters, workers, and
// deleted Machines without the hook do not count. No certificates are generated beside orphans.
func TestOrphans(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	machine := func(name, of string, change func(*clusterv1.Machine)) *clusterv1.Machine {
		made := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""},
		}, Spec: clusterv1.MachineSpec{ClusterName: of}}
		change(made)
		return made
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, controlPlane, cluster, template,
		machine("orphan", "demo", func(*clusterv1.Machine) {}),
		machine("elsewhere", "other", func(*clusterv1.Machine) {}),
		machine("worker", "demo", func(m *clusterv1.Machine) { m.Labels = nil }),
		machine("going", "demo", func(m *clusterv1.Machine) {
			m.Finalizers, m.DeletionTimestamp = []string{clusterv1.MachineFinalizer}, &metav1.Time{Time: testTime}
		}),
		machine("held", "demo", func(m *clusterv1.Machine) {
			m.Finalizers, m.DeletionTimestamp = []string{clusterv1.MachineFinalizer}, &metav1.Time{Time: testTime}
			m.Annotations = map[string]string{preTerminateHook: ""}
		}),
		machine("owned", "demo", func(m *clusterv1.Machine) {
			m.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(machineKind, &metav1.ObjectMeta{Name: "x", UID: "x"}, true)}
		}),
	)})
	if names := joinNames(newState(s).orphans); names != "held, orphan" {
		t.Errorf("the orphans are %s", names)
	}
	if len(s.FreshPairs) != 0 {
		t.Errorf("%d pairs are generated beside Machines that use others", len(s.FreshPairs))
	}
}

// A paused control plane causes no reads and no keys.
func TestPausedIsNotObserved(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	controlPlane.Annotations = map[string]string{clusterv1.PausedAnnotation: ""}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, controlPlane, cluster, template)})
	if s.FreshPairs != nil || s.Certificates != nil {
		t.Error("a paused control plane was observed")
	}
}

// A failed operation is retried, so it does not end the bootstrap.
func TestBootstrapResult(t *testing.T) {
	for name, test := range map[string]struct {
		condition map[string]any
		deleting  bool
		ended     bool
		failure   string
	}{
		"not reported":                     {nil, true, false, ""},
		"succeeded":                        {map[string]any{"type": "BootstrapCompleted", "status": "True", "reason": "Completed"}, false, true, ""},
		"failed":                           {map[string]any{"type": "BootstrapCompleted", "status": "False", "reason": "Failed", "message": "exit 1"}, false, true, "exit 1"},
		"failed at another provider":       {map[string]any{"type": "BootstrapExecSucceeded", "status": "False", "reason": "BootstrapFailed"}, false, true, "BootstrapFailed"},
		"an operation failed":              {map[string]any{"type": "BootstrapCompleted", "status": "False", "reason": "ActionFailed"}, false, false, ""},
		"in progress":                      {map[string]any{"type": "BootstrapCompleted", "status": "False", "reason": "Bootstrapping"}, true, false, ""},
		"host stopped":                     {map[string]any{"type": "ContainerProvisioned", "status": "False", "reason": "ContainerStops"}, false, false, ""},
		"host stopped and Machine deleted": {map[string]any{"type": "ContainerProvisioned", "status": "False", "reason": "ContainerStops"}, true, true, "its host does not run"},
	} {
		t.Run(name, func(t *testing.T) {
			object := &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"conditions": []any{test.condition}}}}}
			if test.condition == nil {
				object.Object = map[string]any{}
			}
			if ended, failure := bootstrapResult(object, test.deleting); ended != test.ended || failure != test.failure {
				t.Errorf("ended %t, failure %q; want %t, %q", ended, failure, test.ended, test.failure)
			}
		})
	}
}
