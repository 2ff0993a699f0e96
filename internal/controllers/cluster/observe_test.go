// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// fakeReader reads from an in-memory client and returns the same error for each provider object.
type fakeReader struct {
	client.Reader
	err error
}

func (m fakeReader) APIReader() client.Reader    { return m.Reader }
func (m fakeReader) Now() time.Time              { return testTime }
func (m fakeReader) LastFailure() *plan.Failure  { return nil }
func (m fakeReader) Workloads() engine.Workloads { return nil }

func (m fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, m.err
}

func newFakeReader(t *testing.T, objects ...client.Object) fakeReader {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, corev1.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	return fakeReader{Reader: fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).Build()}
}

// Only a missing kind proves that an object does not exist.
func TestObserveUnreadableObject(t *testing.T) {
	ref := clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: "K", Name: "n"}
	for name, test := range map[string]struct {
		err    error
		noKind bool
	}{
		"no kind":      {errors.Join(engine.ErrNoProvider, engine.ErrNoKind), true},
		"no contract":  {fmt.Errorf("%w: no label", engine.ErrNoProvider), false},
		"not listable": {fmt.Errorf("%w: objects", engine.ErrNotListed), false},
	} {
		t.Run(name, func(t *testing.T) {
			observed, err := observeReferenced(t.Context(), fakeReader{err: test.err}, "InfraCluster", ref, &clusterv1.Cluster{})
			if err != nil || observed != (ReferencedObject{Err: test.err.Error(), NoKind: test.noKind}) {
				t.Errorf("observed %+v, error %v", observed, err)
			}
		})
	}
}

// A kubeconfig is generated only if the Cluster has no control plane object, no kubeconfig, and a CA that can
// sign.
func TestObserveKubeconfig(t *testing.T) {
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	authority := func(change ...func(*corev1.Secret)) *corev1.Secret {
		secret := credentials.PairSecret("default", "demo", credentials.ClusterCA, pair)
		for _, f := range change {
			f(secret)
		}
		return secret
	}
	ownedBy := func(uid types.UID) func(*corev1.Secret) {
		return func(secret *corev1.Secret) {
			secret.OwnerReferences = []metav1.OwnerReference{{APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Name: "demo", UID: uid}}
		}
	}
	withoutKey := func(secret *corev1.Secret) { delete(secret.Data, credentials.KeyKey) }
	stored := credentials.KubeconfigSecret("default", "demo", []byte("supplied"))
	for name, test := range map[string]struct {
		secrets []client.Object
		change  func(*clusterv1.Cluster)
		fresh   bool
		want    Kubeconfig
	}{
		"none yet":            {secrets: []client.Object{authority()}, fresh: true, want: Kubeconfig{Missing: true}},
		"own CA":              {secrets: []client.Object{authority(ownedBy("cluster-uid"))}, fresh: true, want: Kubeconfig{Missing: true}},
		"existing kubeconfig": {secrets: []client.Object{authority(), stored}},
		"no CA":               {want: Kubeconfig{Missing: true, NoCA: true}},
		"CA without key":      {secrets: []client.Object{authority(withoutKey)}, want: Kubeconfig{Missing: true, Problem: "Secret default/demo-ca has no tls.key to sign with"}},
		"CA of an earlier cluster": {secrets: []client.Object{authority(ownedBy("old"))},
			want: Kubeconfig{Missing: true, StaleOwner: "Secret default/demo-ca belongs to an earlier cluster with this name (Cluster demo with UID old)"}},
		"control plane object": {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) {
			c.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: "K", Name: "n"}
		}},
		"no endpoint":       {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) { c.Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{} }},
		"without finalizer": {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) { c.Finalizers = nil }},
		"being deleted":     {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) { c.DeletionTimestamp = &metav1.Time{Time: testTime} }},
		"paused":            {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) { yes := true; c.Spec.Paused = &yes }},
		"invalid CA":        {secrets: []client.Object{authority(func(s *corev1.Secret) { s.Data[credentials.CertKey] = []byte("x") })}, want: Kubeconfig{Missing: true, Problem: "Secret default/demo-ca, key tls.crt"}},
		"managed topology":  {secrets: []client.Object{authority()}, change: func(c *clusterv1.Cluster) { c.Spec.Topology.ClassRef.Name = "class" }},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := &clusterv1.Cluster{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "cluster-uid", Finalizers: []string{clusterv1.ClusterFinalizer}},
				Spec:       clusterv1.ClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.1", Port: 6443}},
			}
			if test.change != nil {
				test.change(cluster)
			}
			s := Snapshot{Now: testTime, Cluster: cluster}
			if needsKubeconfig(newState(s)) {
				if s.Kubeconfig, err = observeKubeconfig(t.Context(), newFakeReader(t, test.secrets...), s); err != nil {
					t.Fatal(err)
				}
			}
			got := s.Kubeconfig
			if (len(got.New) > 0) != test.fresh {
				t.Fatalf("generated = %t, want %t", !test.fresh, test.fresh)
			}
			if got.Missing != test.want.Missing || got.NoCA != test.want.NoCA || got.StaleOwner != test.want.StaleOwner ||
				(got.Problem == "") != (test.want.Problem == "") || !strings.HasPrefix(got.Problem, test.want.Problem) {
				t.Errorf("observed %+v, want %+v", got, test.want)
			}
			if !test.fresh {
				return
			}
			parsed, err := credentials.ParseKubeconfig(got.New)
			if err != nil || parsed.Server != "https://192.0.2.1:6443" || string(parsed.CAData) != string(pair.Cert) {
				t.Errorf("server = %s, error %v", parsed.Server, err)
			}
		})
	}
}

// A kubeconfig that this controller created is renewed after half of its lifetime, and one of the user never.
func TestKubeconfigIsRenewed(t *testing.T) {
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cluster := &clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "cluster-uid", Finalizers: []string{clusterv1.ClusterFinalizer}},
		Spec:       clusterv1.ClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.1", Port: 6443}},
	}
	made, err := credentials.NewKubeconfig("demo", "https://192.0.2.1:6443", pair, credentials.ECDSAP256, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	half := testTime.Add(credentials.AdminValidity / 2)
	for name, test := range map[string]struct {
		owned   bool
		at      time.Time
		renewed bool
		recheck time.Time
	}{
		"new":         {owned: true, at: testTime, recheck: half},
		"half":        {owned: true, at: half.Add(time.Second), renewed: true},
		"expired":     {owned: true, at: testTime.Add(2 * credentials.AdminValidity), renewed: true},
		"of the user": {at: testTime.Add(2 * credentials.AdminValidity)},
	} {
		stored := credentials.KubeconfigSecret("default", "demo", made)
		stored.UID = "kubeconfig-uid"
		if test.owned {
			stored.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, cluster, false)}
		}
		s := Snapshot{Now: test.at, Cluster: cluster}
		if s.Kubeconfig, err = observeKubeconfig(t.Context(), newFakeReader(t, stored, credentials.PairSecret("default", "demo", credentials.ClusterCA, pair)), s); err != nil {
			t.Fatal(err)
		}
		planned := Plan(s)
		if renewed := planned.Outcome.Reason == "RenewingKubeconfig" && planned.Actions[0].Target().UID == "kubeconfig-uid"; renewed != test.renewed {
			t.Errorf("%s: the plan is %s with %v", name, planned.Outcome, planned.Actions)
		}
		if !planned.Recheck.Equal(test.recheck) {
			t.Errorf("%s: recheck at %s, want %s", name, planned.Recheck, test.recheck)
		}
		if test.renewed {
			parsed, err := credentials.ParseKubeconfig(s.Kubeconfig.New)
			if err != nil || !parsed.ClientCertificate.NotAfter.Equal(test.at.Add(credentials.AdminValidity)) {
				t.Errorf("%s: the new certificate is %+v, %v", name, parsed.ClientCertificate, err)
			}
		}
	}
}
