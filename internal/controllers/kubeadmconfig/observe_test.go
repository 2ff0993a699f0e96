// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"context"
	"crypto/rand"
	"fmt"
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
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// fakeReader reads a management and a workload cluster in memory, and counts uncached reads.
type fakeReader struct {
	client.Client
	workload      client.Client
	uncachedReads *int
	// server holds the objects of uncached reads; nil means the same as the cache.
	server client.Client
}

func (m fakeReader) APIReader() client.Reader {
	*m.uncachedReads++
	if m.server != nil {
		return m.server
	}
	return m.Client
}

func (m fakeReader) Now() time.Time              { return testTime }
func (m fakeReader) LastFailure() *plan.Failure  { return nil }
func (m fakeReader) Workloads() engine.Workloads { return fakeWorkloads{workload: m.workload} }

func (m fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, engine.ErrNoProvider
}

type fakeWorkloads struct {
	engine.Workloads
	workload client.Client
}

func (w fakeWorkloads) Reader(ctx context.Context, key engine.Key) (client.Reader, error) {
	return w.Writer(ctx, key)
}

func (w fakeWorkloads) Writer(context.Context, engine.Key) (client.Client, error) {
	if w.workload == nil {
		return nil, fmt.Errorf("dial: %w", engine.ErrNotConnected)
	}
	return w.workload, nil
}

func (w fakeWorkloads) Probe(engine.Key) engine.Probe { return engine.Probe{} }

// Subscribe returns no events, because observe needs none.
func (w fakeWorkloads) Subscribe(context.Context) <-chan engine.WorkloadEvent { return nil }

func newFakeClient(t *testing.T, objects ...client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()
}

func mustObserve(t *testing.T, workload client.Client, objects ...client.Object) (s Snapshot, live int) {
	t.Helper()
	reader := fakeReader{Client: newFakeClient(t, objects...), workload: workload, uncachedReads: &live}
	s, err := new(observer).observe(context.Background(), reader, engine.Key{Namespace: "default", Name: "worker"})
	if err != nil {
		t.Fatal(err)
	}
	return s, live
}

// ownedObjects returns the objects of joiningWorker with their owner references.
func ownedObjects() (config *bootstrapv1.KubeadmConfig, machine *clusterv1.Machine, cluster *clusterv1.Cluster) {
	s := joiningWorker()
	s.Config.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(machineKind, s.Machine, true)}
	return s.Config, s.Machine, s.Cluster
}

func TestUncachedReadsOnlyWhenNeeded(t *testing.T) {
	config, machine, cluster := ownedObjects()
	cluster.Status.Initialization.ControlPlaneInitialized = nil
	if _, live := mustObserve(t, nil, config, machine, cluster); live != 0 {
		t.Errorf("a worker that waits for the control plane causes %d uncached reads", live)
	}
	config, machine, cluster = ownedObjects()
	machine.Status.NodeRef.Name = "worker"
	if _, live := mustObserve(t, nil, config, machine, cluster); live != 0 {
		t.Errorf("a worker that has joined causes %d uncached reads", live)
	}
}

// staleSecrets answers reads without the option Fresh from a cache, as the engine does.
type staleSecrets struct {
	client.Client
	cache client.Reader
}

func (s staleSecrets) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if len(options) == 0 || options[0] == engine.Watched() {
		return s.cache.Get(ctx, key, object)
	}
	return s.Client.Get(ctx, key, object)
}

func TestRotationBypassesCachedSecrets(t *testing.T) {
	s := joiningWorker()
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	with := func(pair credentials.Pair) client.Client {
		return newFakeClient(t, credentials.PairSecret(s.Cluster.Namespace, s.Cluster.Name, credentials.ClusterCA, pair))
	}
	reader := fakeReader{server: staleSecrets{Client: with(pair.WithSuccessor(pair)), cache: with(pair)}, uncachedReads: new(0)}
	for request, want := range map[string]credentials.Stage{"": credentials.Single, "now": credentials.OldSigns} {
		s.Cluster.Annotations = map[string]string{clusterv1.RotateAuthoritiesAnnotation: request}
		if got, err := observeCertificate(t.Context(), reader, s, credentials.ClusterCA, ""); err != nil || !got.Pair.HasKey() || got.Pair.Stage() != want {
			t.Errorf("request %q: stage %s, problem %q, error %v; want %s", request, got.Pair.Stage(), got.Problem, err, want)
		}
	}
}

func TestStaleLockPermitsNoInit(t *testing.T) {
	s := joiningWorker()
	s.Cluster.Status.Initialization.ControlPlaneInitialized, s.DataSecret = nil, nil
	heldBy := func(machine string) client.Client {
		holder := Snapshot{Cluster: s.Cluster, Machine: &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: machine}}}
		return newFakeClient(t, createLock(holder).(plan.Create).Object)
	}
	for name, server := range map[string]client.Client{"own": heldBy(s.Machine.Name), "taken over": heldBy("other"), "deleted": newFakeClient(t)} {
		reader := fakeReader{Client: newFakeClient(t), server: staleSecrets{Client: server, cache: heldBy(s.Machine.Name)}, uncachedReads: new(0)}
		if err := observeLock(t.Context(), reader, &s); err != nil || holdsLock(s) != (name == "own") {
			t.Errorf("%s: lock %+v, error %v", name, s.Lock, err)
		}
	}
}

func TestObserveToken(t *testing.T) {
	config, machine, cluster := ownedObjects()
	s, _ := mustObserve(t, nil, config, machine, cluster)
	if s.Token.OK() || !s.Connecting || s.FreshTokenSecret != "" {
		t.Errorf("without a connection the token is %+v", s.Token)
	}

	workload := newFakeClient(t)
	s, _ = mustObserve(t, workload, config, machine, cluster)
	other, _ := mustObserve(t, workload, config, machine, cluster)
	if !s.Token.OK() || s.Token.Value != nil || len(s.FreshTokenSecret) != 16 || s.FreshTokenSecret == other.FreshTokenSecret {
		t.Errorf("without a token the generated secrets are %q and %q", s.FreshTokenSecret, other.FreshTokenSecret)
	}

	token := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: tokenKey(tokenID(config)).Namespace, Name: tokenKey(tokenID(config)).Name}}
	information := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-public", Name: "cluster-info"},
		Data:       map[string]string{"jws-kubeconfig-" + tokenID(config): "x"},
	}
	s, _ = mustObserve(t, newFakeClient(t, token, information), config, machine, cluster)
	if s.Token.Value == nil || !s.TokenSigned || s.FreshTokenSecret != "" {
		t.Errorf("with a signed token: %+v, signed %t, generated secret %q", s.Token, s.TokenSigned, s.FreshTokenSecret)
	}
}

// An obsolete token is looked up until it is known to be deleted.
func TestRemovedTokenIsNotReadAgain(t *testing.T) {
	config, machine, cluster := ownedObjects()
	machine.Status.NodeRef.Name = "worker"
	token := credentials.TokenSecret(credentials.Token{ID: tokenID(config), Secret: "0123456789abcdef"}, testTime.Add(time.Hour), tokenDescription(config))
	live, spent := 0, new(observer)
	look := func(workload client.Client) Snapshot {
		t.Helper()
		s, err := spent.observe(t.Context(), fakeReader{Client: newFakeClient(t, config, machine, cluster), workload: workload, uncachedReads: &live}, engine.Key{Namespace: "default", Name: "worker"})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if s := look(nil); s.Token.OK() {
		t.Error("without a connection the token counts as deleted")
	}
	for range 2 {
		if s := look(newFakeClient(t, token)); s.Token.Value == nil {
			t.Error("the existing token was not found")
		}
	}
	look(newFakeClient(t))
	if s := look(nil); !s.Token.OK() || s.Token.Value != nil {
		t.Errorf("a deleted token is looked up again: %+v", s.Token)
	}
}

func TestMachineWithoutCluster(t *testing.T) {
	config, machine, _ := ownedObjects()
	if s, _ := mustObserve(t, nil, config, machine); Plan(s).Outcome.Reason != "ClusterNotFound" {
		t.Errorf("the outcome is %s", Plan(s).Outcome)
	}
}

func TestReleasedLockIsNotReadAgain(t *testing.T) {
	config, machine, cluster := ownedObjects()
	machine.Labels, machine.Status.NodeRef.Name = map[string]string{clusterv1.MachineControlPlaneLabel: ""}, "worker"
	config.Spec.ClusterConfiguration.EncryptionAlgorithm = bootstrapv1.EncryptionAlgorithmECDSAP256
	lock, seen := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo-lock"}}, new(observer)
	for i, step := range []struct{ locked, read bool }{{true, true}, {true, true}, {false, true}, {false, false}} {
		objects, reads := []client.Object{config, machine, cluster}, 0
		if step.locked {
			objects = append(objects, lock)
		}
		s, err := seen.observe(t.Context(), fakeReader{Client: newFakeClient(t, objects...), uncachedReads: &reads}, client.ObjectKeyFromObject(config))
		if err != nil || (s.Lock != nil) != step.locked || (reads > 0) != step.read {
			t.Errorf("step %d: lock %+v after %d reads (%v)", i, s.Lock, reads, err)
		}
	}
}

// A lock shows whether its Machine exists. A Machine without the lock generates no keys.
func TestObserveLock(t *testing.T) {
	config, machine, cluster := ownedObjects()
	machine.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
	cluster.Status.Initialization.ControlPlaneInitialized = nil
	config.Spec.ClusterConfiguration.EncryptionAlgorithm = bootstrapv1.EncryptionAlgorithmECDSAP256
	lock := func(holder string) *corev1.ConfigMap {
		return &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: "demo-lock", UID: "lock-uid",
				OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(clusterKind, cluster, false)},
			},
			Data: map[string]string{lockKey: `{"machineName":"` + holder + `"}`},
		}
	}
	s, _ := mustObserve(t, nil, config, machine, cluster, lock("gone"))
	if s.Lock == nil || s.Lock.MachineExists || !s.Lock.OwnedByCluster || s.FreshPairs != nil {
		t.Errorf("the lock of a deleted Machine is %+v, with %d generated pairs", s.Lock, len(s.FreshPairs))
	}
	earlier := lock("gone")
	earlier.OwnerReferences[0].UID = "earlier"
	if s, _ = mustObserve(t, nil, config, machine, cluster, earlier); s.Lock.OwnedByCluster || s.Lock.StaleOwner != "Cluster demo with UID earlier" {
		t.Errorf("the lock of an earlier cluster is %+v", s.Lock)
	}
	holder := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "holder"}}
	live := 0
	late := fakeReader{Client: newFakeClient(t, config, machine, cluster), server: newFakeClient(t, holder, lock("holder")), uncachedReads: &live}
	if s, err := new(observer).observe(t.Context(), late, engine.Key{Namespace: "default", Name: "worker"}); err != nil || !s.Lock.MachineExists {
		t.Errorf("the lock of a Machine that is not in the cache yet is %+v (%v)", s.Lock, err)
	}
	s, _ = mustObserve(t, nil, config, machine, cluster, lock("worker"))
	if !holdsLock(s) || len(s.FreshPairs) != 4 {
		t.Errorf("our own lock is %+v, with %d generated pairs", s.Lock, len(s.FreshPairs))
	}
	external := config.DeepCopy()
	external.Spec.ClusterConfiguration.Etcd.External.Endpoints = []string{"https://192.0.2.9:2379"}
	s, _ = mustObserve(t, nil, external, machine, cluster, lock("worker"))
	if problem := ensureCertificates(s); s.FreshPairs != nil || problem == nil || problem.Outcome.Reason != "CertificateMissing" {
		t.Errorf("while the user has to supply a pair, %d pairs were generated (%+v)", len(s.FreshPairs), problem)
	}
	cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: "controlplane.cluster.x-k8s.io", Kind: "KubeadmControlPlane", Name: "cp"}
	if s, _ = mustObserve(t, nil, config, machine, cluster, lock("worker")); s.FreshPairs != nil {
		t.Errorf("%d pairs were generated that the control-plane object creates", len(s.FreshPairs))
	}
}

// fakeContractReader is a fakeReader with a control-plane object.
type fakeContractReader struct {
	fakeReader
	controlPlane *unstructured.Unstructured
}

func (p fakeContractReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return &contract.Object{Unstructured: p.controlPlane, Contract: contract.V1Beta2}, nil
}

// A worker and a control-plane Machine both distinguish the certificates of an earlier cluster from the
// current ones and from the user's.
func TestStaleCertificates(t *testing.T) {
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	controlPlane := func(name string, uid types.UID) metav1.OwnerReference {
		yes := true
		return metav1.OwnerReference{APIVersion: "controlplane.cluster.x-k8s.io/v1beta2", Kind: controlPlaneKind, Name: name, UID: uid, Controller: &yes}
	}
	cluster := func(uid types.UID) metav1.OwnerReference {
		return metav1.OwnerReference{APIVersion: clusterKind.GroupVersion().String(), Kind: clusterKind.Kind, Name: "demo", UID: uid}
	}
	object := &unstructured.Unstructured{}
	object.SetUID("cp-uid")
	for name, test := range map[string]struct {
		owners   []metav1.OwnerReference
		leftover bool
	}{
		"of the user":                                   {nil, false},
		"of the control plane":                          {[]metav1.OwnerReference{controlPlane("cp", "cp-uid")}, false},
		"of the Cluster":                                {[]metav1.OwnerReference{cluster("cluster-uid")}, false},
		"of an earlier control plane":                   {[]metav1.OwnerReference{controlPlane("cp", "earlier")}, true},
		"of an earlier control plane with another name": {[]metav1.OwnerReference{controlPlane("demo-control-plane", "earlier")}, true},
		"of an earlier Cluster":                         {[]metav1.OwnerReference{cluster("earlier")}, true},
	} {
		t.Run(name, func(t *testing.T) {
			config, machine, demo := ownedObjects()
			demo.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: "controlplane.cluster.x-k8s.io", Kind: controlPlaneKind, Name: "cp"}
			secret := credentials.PairSecret("default", "demo", credentials.ClusterCA, pair)
			secret.OwnerReferences = test.owners
			made := machine.DeepCopy()
			made.OwnerReferences = []metav1.OwnerReference{controlPlane("cp", "cp-uid")}
			stale := object.DeepCopy()
			stale.SetUID("earlier")
			for _, at := range []struct {
				machine      *clusterv1.Machine
				controlPlane *unstructured.Unstructured
			}{{machine, object}, {made, stale}} {
				live := 0
				reader := fakeContractReader{fakeReader{Client: newFakeClient(t, config, at.machine, demo, secret), uncachedReads: &live}, at.controlPlane}
				s, err := new(observer).observe(t.Context(), reader, engine.Key{Namespace: "default", Name: "worker"})
				if err != nil {
					t.Fatal(err)
				}
				certificate := s.Certificates[credentials.ClusterCA]
				if got := certificate.StaleOwner != ""; got != test.leftover || (len(certificate.Pair.Cert) == 0) != test.leftover {
					t.Errorf("with control plane %s the certificate is %+v", at.controlPlane.GetUID(), certificate)
				}
			}
		})
	}
}

// A Machine that only reuses the owner's name may belong to another cluster. It gets a KubeadmConfig of
// its own.
func TestMachineWithSameName(t *testing.T) {
	config, machine, cluster := ownedObjects()
	machine.UID = "another"
	s, live := mustObserve(t, nil, config, machine, cluster)
	if s.Machine != nil || live != 0 {
		t.Errorf("Machine %v was used, with %d uncached reads", s.Machine, live)
	}
	if got := Plan(s).Outcome.Reason; got != "MachineNotFound" {
		t.Errorf("the outcome is %s", got)
	}
}

// A move waits for the condition Paused of all objects, including one that no Machine or MachinePool has claimed yet.
func TestUnclaimedConfigReportsPause(t *testing.T) {
	config, _, cluster := ownedObjects()
	config.OwnerReferences, config.Labels, cluster.Spec.Paused = nil, map[string]string{clusterv1.ClusterNameLabel: cluster.Name}, new(true)
	s, _ := mustObserve(t, nil, config, cluster)
	if outcome := Plan(s).Outcome; outcome.Reason != clusterv1.PausedReason {
		t.Errorf("the outcome is %v", outcome)
	}
}
