// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine/workload"
	kubeadm "github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/test/eventually"
)

// fixture is a server with one cluster, the cluster's Secrets in the management cluster, and the
// connections of our controllers.
type fixture struct {
	*testing.T
	server      *Server
	cluster     Cluster
	pairs       map[credentials.Purpose]credentials.Pair
	secrets     secretReader
	connections *workload.Connections
}

type secretReader map[string]*corev1.Secret

func (s secretReader) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	secret, exists := s[key.Name]
	if !exists {
		return apierrors.NewNotFound(corev1.Resource("secrets"), key.Name)
	}
	secret.DeepCopyInto(into.(*corev1.Secret))
	return nil
}

func (secretReader) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return apierrors.NewMethodNotSupported(corev1.Resource("secrets"), "list")
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	server, err := NewServer()
	if err != nil {
		t.Fatal(err)
	}
	w := &fixture{T: t, server: server, pairs: map[credentials.Purpose]credentials.Pair{}, secrets: secretReader{}}
	w.cluster = Cluster{Key: types.NamespacedName{Namespace: "default", Name: "demo"}, UID: "u-" + types.UID(t.Name()), Port: defaultTestPort, DNSDomain: "cluster.local"}
	w.cluster.Address = server.ProposeAddress(w.cluster.UID)
	for _, purpose := range credentials.Purposes() {
		pair, err := credentials.NewPair(purpose, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		w.pairs[purpose] = pair
		secret := credentials.PairSecret("default", "demo", purpose, pair)
		w.secrets[secret.Name] = secret
	}
	kubeconfig, err := credentials.NewKubeconfig("demo", credentials.ServerURL(w.cluster.Address.String(), w.cluster.Port), w.pairs[credentials.ClusterCA], credentials.ECDSAP256, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	w.secrets["demo-kubeconfig"] = credentials.KubeconfigSecret("default", "demo", kubeconfig)
	if err := server.OpenCluster(t.Context(), w.cluster, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	w.connections = workload.New(workload.Options{Secrets: w.secrets, Log: logr.Discard()})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.connections.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-ended
		server.Close()
	})
	return w
}

const defaultTestPort = 20444

// bootstrapDataFor returns the bootstrap data of a machine.
func (w *fixture) bootstrapDataFor(step kubeadm.Step, version, token string) []byte {
	w.Helper()
	pair := func(purpose credentials.Purpose) kubeadm.KeyPair {
		return kubeadm.KeyPair{Cert: w.pairs[purpose].Cert, Key: w.pairs[purpose].Key}
	}
	hashes, err := credentials.CACertHashes(w.pairs[credentials.ClusterCA].Cert)
	if err != nil {
		w.Fatal(err)
	}
	rendered, err := kubeadm.Render(kubeadm.Input{
		Step: step, ClusterName: "demo", KubernetesVersion: version,
		ControlPlaneEndpoint: kubeadm.Endpoint(w.cluster.Address.String(), w.cluster.Port),
		Certificates: kubeadm.Certificates{
			ClusterCA: pair(credentials.ClusterCA), EtcdCA: pair(credentials.EtcdCA), FrontProxyCA: pair(credentials.FrontProxyCA), ServiceAccount: pair(credentials.ServiceAccount),
		},
		Discovery: kubeadm.Discovery{Token: token, TokenTTL: time.Hour, CACertHashes: hashes},
	})
	if err != nil {
		w.Fatal(err)
	}
	return rendered.Data
}

func testMachine(name, version string) Machine {
	return Machine{Name: name, UID: types.UID("uid-" + name), ProviderID: "in-memory://" + name, Version: version, Address: fmt.Sprintf("198.18.0.%d", name[len(name)-1]-'a'+1)}
}

func (w *fixture) start(name string, step kubeadm.Step, version, token string, parts ...Component) error {
	w.Helper()
	return w.server.StartComponents(w.cluster.Key, testMachine(name, version), parts, w.bootstrapDataFor(step, version, token), time.Now())
}

func (w *fixture) newClient() client.Client {
	w.Helper()
	var found client.Client
	eventually.NoError(w, "a connection", func() (err error) {
		found, err = w.connections.Writer(w.Context(), w.cluster.Key)
		return err
	})
	return found
}

var allComponents = []Component{VM, Node, Etcd, APIServer}

// createToken creates a bootstrap token in the cluster as the controllers do.
func (w *fixture) createToken(c client.Client) string {
	w.Helper()
	token, err := credentials.NewToken(rand.Reader)
	if err != nil {
		w.Fatal(err)
	}
	// On a busy host the first write may take longer than the client's timeout.
	eventually.NoError(w, "a token", func() error {
		err := c.Create(w.Context(), credentials.TokenSecret(token, time.Now().Add(time.Hour), "test"))
		if apierrors.IsAlreadyExists(err) {
			return nil
		}
		return err
	})
	information := &corev1.ConfigMap{}
	if err := c.Get(w.Context(), client.ObjectKey{Namespace: "kube-public", Name: clusterInfoName}, information); err != nil {
		w.Fatal(err)
	}
	if !strings.Contains(information.Data["jws-kubeconfig-"+token.ID], "..") {
		w.Errorf("cluster-info has no signature for token %s: %v", token.ID, information.Data)
	}
	return token.Value()
}

// Our own connections read Nodes, etcd members and certificates. Machines join with a token, and only
// one as an etcd learner at a time.
func TestClusterOverRealConnections(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	c := w.newClient()
	if err := w.start("cp-b", kubeadm.JoinControlPlane, "v1.37.1", "abcdef.0123456789abcdef", allComponents...); err == nil || !strings.Contains(err.Error(), "token") {
		t.Errorf("a machine joined with an unknown token: %v", err)
	}
	token := w.createToken(c)
	// cp-b is a learner, so cp-c has to wait.
	if err := w.start("cp-b", kubeadm.JoinControlPlane, "v1.37.1", token, VM, Node); err != nil {
		t.Fatal(err)
	}
	if err := w.start("cp-c", kubeadm.JoinControlPlane, "v1.37.1", token, VM, Node); err == nil || !strings.Contains(err.Error(), "too many learner") {
		t.Errorf("etcd accepted a second learner: %v", err)
	}
	for _, name := range []string{"cp-b", "cp-c"} {
		if err := w.start(name, kubeadm.JoinControlPlane, "v1.37.1", token, allComponents...); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.start("w-d", kubeadm.JoinWorker, "v1.37.1", token, VM, Node); err != nil {
		t.Fatal(err)
	}
	list := &corev1.NodeList{}
	eventually.NoError(w, "four Nodes", func() error {
		if err := c.List(t.Context(), list); err != nil || len(list.Items) != 4 {
			return fmt.Errorf("%d Nodes, %s", len(list.Items), fmt.Sprint(err))
		}
		return nil
	})
	names := []string{"cp-a", "cp-b", "cp-c"}
	view, err := w.connections.Etcd(t.Context(), w.cluster.Key, names)
	if err != nil || len(view.HealthyVoters()) != 3 {
		t.Fatalf("etcd has %d healthy members, want 3: %+v, %v", len(view.HealthyVoters()), view, err)
	}
	expiry, err := w.connections.CertificateExpiry(t.Context(), w.cluster.Key, "cp-b")
	if err != nil || time.Until(expiry) < 360*24*time.Hour {
		t.Errorf("the API server's certificate expires at %s: %v", expiry, err)
	}
	if err := w.server.StopMachine(w.cluster.Key, "cp-c", "uid-cp-c", time.Now()); err != nil {
		t.Fatal(err)
	}
	view, err = w.connections.Etcd(t.Context(), w.cluster.Key, names)
	if err != nil || len(view.HealthyVoters()) != 2 || len(view.Members) != 3 {
		t.Errorf("after one of three stopped, etcd has %d healthy of %d members: %v", len(view.HealthyVoters()), len(view.Members), err)
	}
}

// Another process restores the cluster from its machines, with the same endpoint and Nodes.
func TestRestoreCluster(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	c := w.newClient()
	token := w.createToken(c)
	for _, name := range []string{"cp-b", "cp-c"} {
		if err := w.start(name, kubeadm.JoinControlPlane, "v1.37.1", token, allComponents...); err != nil {
			t.Fatal(err)
		}
	}
	before := &corev1.Node{}
	if err := c.Get(t.Context(), client.ObjectKey{Name: "cp-b"}, before); err != nil {
		t.Fatal(err)
	}
	w.server.CloseCluster(w.cluster.Key, w.cluster.UID)
	done := map[Component]time.Time{}
	for _, part := range allComponents {
		done[part] = time.Now().Add(-time.Hour)
	}
	// The first machine, which has the ClusterConfiguration, was deleted.
	var machines []RestoredMachine
	for _, name := range []string{"cp-b", "cp-c"} {
		machines = append(machines, RestoredMachine{Machine: testMachine(name, "v1.37.1"), Data: w.bootstrapDataFor(kubeadm.JoinControlPlane, "v1.37.1", token), ReadySince: done})
	}
	if err := w.server.OpenCluster(t.Context(), w.cluster, machines, time.Now()); err != nil {
		t.Fatal(err)
	}
	eventually.NoError(w, "the same Node", func() error {
		after := &corev1.Node{}
		if err := w.newClient().Get(t.Context(), client.ObjectKey{Name: "cp-b"}, after); err != nil || after.UID != before.UID {
			return fmt.Errorf("UID %s, not %s: %s", after.UID, before.UID, fmt.Sprint(err))
		}
		view, err := w.connections.Etcd(t.Context(), w.cluster.Key, []string{"cp-b", "cp-c"})
		if err != nil || len(view.HealthyVoters()) != 2 {
			return fmt.Errorf("etcd: %+v, %s", view, fmt.Sprint(err))
		}
		return nil
	})
}

// Clients request the dry run of a deletion in the body, not in the query.
func TestDryRunDeletesNothing(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	c := w.newClient()
	kept := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "kept"}}
	eventually.NoError(w, "a ConfigMap", func() error {
		err := c.Create(t.Context(), kept.DeepCopy())
		if apierrors.IsAlreadyExists(err) {
			return nil
		}
		return err
	})
	if err := c.Delete(t.Context(), kept.DeepCopy(), client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteAllOf(t.Context(), &corev1.ConfigMap{}, client.InNamespace("default"), client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(kept), &corev1.ConfigMap{}); err != nil {
		t.Errorf("after dry runs: %v", err)
	}
	if err := c.DeleteAllOf(t.Context(), &corev1.ConfigMap{}, client.InNamespace("default")); err != nil {
		t.Fatal(err)
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(kept), &corev1.ConfigMap{}); !apierrors.IsNotFound(err) {
		t.Errorf("after the deletion: %v", err)
	}
}

// Dependents survive only a deletion with the Orphan policy.
func TestOrphanDependents(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	c := w.newClient()
	created := func(name string, owners ...metav1.OwnerReference) *corev1.ConfigMap {
		object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, OwnerReferences: owners}}
		eventually.NoError(w, "a ConfigMap", func() error { return client.IgnoreAlreadyExists(c.Create(t.Context(), object)) })
		return object
	}
	for policy, stays := range map[metav1.DeletionPropagation]bool{metav1.DeletePropagationOrphan: true, metav1.DeletePropagationBackground: false} {
		owner := created("owner")
		owned := created("owned", metav1.OwnerReference{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID})
		if err := c.Delete(t.Context(), owner, client.PropagationPolicy(policy)); err != nil {
			t.Fatal(err)
		}
		err := c.Get(t.Context(), client.ObjectKeyFromObject(owned), owned)
		if stays && (err != nil || len(owned.OwnerReferences) > 0) || !stays && !apierrors.IsNotFound(err) {
			t.Errorf("policy %s: the dependent has owners %v, and reading it returns %v", policy, owned.OwnerReferences, err)
		}
		if err := client.IgnoreNotFound(c.Delete(t.Context(), owned)); err != nil {
			t.Fatal(err)
		}
	}
}

// A machine may be stopped before this process opens its cluster. The list of machines to restore may
// still contain it.
func TestStopBeforeRestore(t *testing.T) {
	w := newFixture(t)
	w.server.CloseCluster(w.cluster.Key, w.cluster.UID)
	since := time.Now().Add(-time.Minute)
	first := RestoredMachine{Machine: testMachine("cp-a", "v1.37.1"), Data: w.bootstrapDataFor(kubeadm.Init, "v1.37.1", ""), ReadySince: map[Component]time.Time{VM: since, Node: since}}
	if err := w.server.StopMachine(w.cluster.Key, first.Name, first.UID, time.Now()); err != nil {
		t.Fatal(err)
	}
	if err := w.server.OpenCluster(t.Context(), w.cluster, []RestoredMachine{first}, time.Now()); err != nil {
		t.Fatal(err)
	}
	if state := w.server.Machine(w.cluster.Key, first.Name); state.Exists {
		t.Errorf("the stopped machine is %+v", state)
	}
}

// Each of several concurrent joins finds the signature of its token.
func TestConcurrentTokenSigning(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	cluster, now := w.server.cluster(w.cluster.Key), time.Now()
	var signing sync.WaitGroup
	var ids []string
	for range 50 {
		token, err := credentials.NewToken(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		if err := cluster.objects.putInternal(now, credentials.TokenSecret(token, now.Add(time.Hour), "test")); err != nil {
			t.Fatal(err)
		}
		ids = append(ids, token.ID)
	}
	for _, id := range ids {
		signing.Go(func() {
			cluster.afterWrite(request{kind: secrets, key: types.NamespacedName{Namespace: "kube-system", Name: "bootstrap-token-" + id}, now: now})
		})
	}
	signing.Wait()
	information, _ := read[corev1.ConfigMap](cluster.objects, configMaps, types.NamespacedName{Namespace: "kube-public", Name: clusterInfoName})
	for _, id := range ids {
		if information.Data["jws-kubeconfig-"+id] == "" {
			t.Errorf("cluster-info has no signature for token %s", id)
		}
	}
}

// A process may end while the first control-plane machine starts. The next process finishes the start.
func TestRestoreWhileEtcdStarts(t *testing.T) {
	w := newFixture(t)
	w.server.CloseCluster(w.cluster.Key, w.cluster.UID)
	since := time.Now().Add(-time.Minute)
	first := RestoredMachine{Machine: testMachine("cp-a", "v1.37.1"), Data: w.bootstrapDataFor(kubeadm.Init, "v1.37.1", ""), ReadySince: map[Component]time.Time{VM: since, Node: since}}
	if err := w.server.OpenCluster(t.Context(), w.cluster, []RestoredMachine{first}, time.Now()); err != nil {
		t.Fatal(err)
	}
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	if err := w.server.cluster(w.cluster.Key).checkReady(); err != nil {
		t.Error(err)
	}
}

// A process may run for years, so the certificate of an endpoint is replaced before it expires.
func TestEndpointCertificateIsRenewed(t *testing.T) {
	w := newFixture(t)
	c := w.server.clusters[w.cluster.Key]
	c.clusterCA = w.pairs[credentials.ClusterCA]
	for at := time.Now(); time.Until(at) < 3*certificateValidity; at = at.Add(certificateValidity / 12) {
		shown, err := c.endpointCertificate(at)
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := x509.ParseCertificate(shown.Certificate[0])
		if err != nil || at.Before(parsed.NotBefore) || parsed.NotAfter.Sub(at) < certificateValidity/3 {
			t.Fatalf("at %s the certificate is valid from %s until %s: %v", at, parsed.NotBefore, parsed.NotAfter, err)
		}
	}
}

// After the rollback of a move, the process still has its cache of Nodes. The restored cluster has had fewer writes than the first one.
func TestCacheFollowsReopenedCluster(t *testing.T) {
	w := newFixture(t)
	if err := w.start("cp-a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	if err := w.start("worker-b", kubeadm.JoinWorker, "v1.37.1", w.createToken(w.newClient()), VM, Node); err != nil {
		t.Fatal(err)
	}
	cached := func(want int) func() error {
		return func() error {
			list := &corev1.NodeList{}
			reader, err := w.connections.Reader(t.Context(), w.cluster.Key)
			if err != nil {
				return err
			}
			if err := reader.List(t.Context(), list); err != nil || len(list.Items) != want {
				return fmt.Errorf("%d Nodes: %s", len(list.Items), fmt.Sprint(err))
			}
			return nil
		}
	}
	eventually.NoError(w, "two Nodes", cached(2))
	state := w.server.Machine(w.cluster.Key, "cp-a")
	w.server.CloseCluster(w.cluster.Key, w.cluster.UID)
	restored := RestoredMachine{Machine: testMachine("cp-a", "v1.37.1"), Data: w.bootstrapDataFor(kubeadm.Init, "v1.37.1", ""), ReadySince: state.ReadySince}
	if err := w.server.OpenCluster(t.Context(), w.cluster, []RestoredMachine{restored}, time.Now()); err != nil {
		t.Fatal(err)
	}
	eventually.NoError(w, "only the restored Node", cached(1))
}
