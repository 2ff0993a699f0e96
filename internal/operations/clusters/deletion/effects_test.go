// SPDX-License-Identifier: Apache-2.0

package deletion

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

type fixture struct {
	cluster      clusterv1.Cluster
	controlPlane controlplanev1.KubeadmControlPlane
	keyOwners    []metav1.OwnerReference
	keyManagers  []metav1.ManagedFieldsEntry
	secretError  error
}

func (f *fixture) preview(t *testing.T) (Effects, error) {
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(corev1.AddToScheme, clusterv1.AddToScheme, controlplanev1.AddToScheme, hostsv1.AddToScheme, etcdv1.AddToScheme)
	if err := builder.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	policy := &etcdv1.EtcdSnapshotPolicy{ObjectMeta: named("all"), Spec: etcdv1.EtcdSnapshotPolicySpec{Store: etcdv1.Store{Folder: "/snapshots"}}}
	objects := []client.Object{&f.controlPlane, policy}
	for _, name := range []string{"demo", "neighbor"} {
		machine, host := &clusterv1.Machine{ObjectMeta: named(name + "-a")}, &hostsv1.Host{ObjectMeta: named(name + "-host")}
		machine.Spec.ClusterName, host.Spec.Claim = name, &hostsv1.HostClaim{Cluster: name}
		machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode("a", []volumes.Volume{{Name: "pv", Claim: "shop/" + name}})}
		objects = append(objects, machine, host)
	}
	for _, purpose := range credentials.Purposes() {
		secret := &corev1.Secret{ObjectMeta: named(credentials.SecretName("demo", purpose))}
		secret.OwnerReferences = f.keyOwners
		objects = append(objects, secret)
	}
	get := func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
		if _, isSecret := object.(*corev1.Secret); isSecret && f.secretError != nil {
			return f.secretError
		}
		err := c.Get(ctx, key, object)
		object.SetManagedFields(f.keyManagers)
		return err
	}
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{Get: get}).Build()
	return Preview(t.Context(), c, &f.cluster)
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }

func newFixture() *fixture {
	f := &fixture{keyOwners: []metav1.OwnerReference{{APIVersion: controlplanev1.GroupVersion.String(), Kind: "KubeadmControlPlane", Name: "plane"}}}
	f.cluster.ObjectMeta, f.controlPlane.ObjectMeta = named("demo"), named("plane")
	f.cluster.Annotations = map[string]string{etcdv1.SnapshotsAnnotation: snapshots.Record{Saved: snapshots.Attempt{Name: "nightly"}}.String()}
	f.cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{Kind: "KubeadmControlPlane", Name: "plane"}
	f.cluster.Status.Conditions = []metav1.Condition{{Type: clusterv1.RemoteConnectionProbeCondition, Status: metav1.ConditionTrue}}
	return f
}

func TestPreview(t *testing.T) {
	forbidden := apierrors.NewForbidden(corev1.Resource("secrets"), "", errors.New("no role"))
	for name, test := range map[string]struct {
		change func(*fixture)
		// These are regular expressions.
		deleted, kept, warnings, never string
	}{
		"usual": {func(*fixture) {}, "1 Machine.*shop/demo.*demo-a.*etcd.*demo-ca.*demo-sa.*templates", "/snapshots.*nightly",
			"backup FILE", "neighbor|not listed"},
		"hosts":       {func(f *fixture) { f.cluster.Spec.InfrastructureRef.Kind = hostsv1.HostClusterKind }, "1 Host: demo-host", "The Hosts", "", "neighbor"},
		"own keys":    {func(f *fixture) { f.keyOwners = nil }, "", "demo-ca", "^$", "cluster's CAs"},
		"viewer":      {func(f *fixture) { f.secretError = forbidden }, "may not read", "", "backup FILE", "demo-ca"},
		"no snapshot": {func(f *fixture) { f.cluster.Annotations = nil }, "", "", "no snapshot", "/snapshots"},
		"unreachable": {func(f *fixture) { f.cluster.Status.Conditions = nil }, "shop/demo", "", "not listed", "paused"},
		"moving":      {func(f *fixture) { f.cluster.Annotations[clusterv1.MoveAnnotation] = "{}" }, "", "", "paused.*--rollback", "neighbor"},
		"keys that have lost their owner": {func(f *fixture) {
			f.keyOwners, f.keyManagers = nil, []metav1.ManagedFieldsEntry{{Manager: "slipway-kubeadmconfig", Operation: metav1.ManagedFieldsOperationUpdate}}
		}, "demo-ca", "", "backup FILE", "supplied"},
		"external etcd": {func(f *fixture) {
			f.controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.Etcd.External.Endpoints = []string{"https://etcd.example.com"}
		}, "", "external etcd", "", "data of etcd"},
	} {
		f := newFixture()
		test.change(f)
		got, err := f.preview(t)
		has := func(pattern string, lists ...[]string) bool {
			return regexp.MustCompile(pattern).MatchString(strings.Join(slices.Concat(lists...), " "))
		}
		if err != nil || !has(test.deleted, got.Deleted) || !has(test.kept, got.Kept) || !has(test.warnings, got.Warnings) ||
			has(test.never, got.Deleted, got.Kept, got.Warnings) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestPreviewIsCompleteOrFails(t *testing.T) {
	f := newFixture()
	f.secretError = errors.New("no answer")
	if got, err := f.preview(t); !errors.Is(err, f.secretError) {
		t.Errorf("got %+v, %v", got, err)
	}
}
