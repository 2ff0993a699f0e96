// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
)

var shop = client.ObjectKey{Namespace: "team", Name: "shop"}

// newDataServer has the Cluster shop with policies for a store, and a user without rights for Secrets.
func newDataServer(t *testing.T, store etcdv1.Store, objects ...client.Object) *Server {
	t.Helper()
	types, meta := runtime.NewScheme(), metav1.ObjectMeta{Namespace: shop.Namespace, Name: shop.Name}
	if err := errors.Join(clusterv1.AddToScheme(types), etcdv1.AddToScheme(types), storagev1.AddToScheme(types)); err != nil {
		t.Fatal(err)
	}
	objects = append(objects, &clusterv1.Cluster{ObjectMeta: meta},
		&storagev1.VolumePolicy{ObjectMeta: meta, Spec: storagev1.VolumePolicySpec{Backups: &storagev1.Backups{Store: store}}},
		&etcdv1.EtcdSnapshotPolicy{ObjectMeta: meta, Spec: etcdv1.EtcdSnapshotPolicySpec{Store: store}})
	get := func(ctx context.Context, c client.WithWatch, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
		if _, secret := into.(*corev1.Secret); secret {
			return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, errors.New("no right"))
		}
		return c.Get(ctx, key, into, options...)
	}
	api := fake.NewClientBuilder().WithScheme(types).WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{Get: get}).Build()
	return &Server{Fleet: &fleet.Fleet{Options: fleet.Options{Client: api}}}
}

func expectJSON(t *testing.T, value any, err error, want string) {
	t.Helper()
	if got, _ := json.Marshal(value); string(got) != want || err != nil {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestVolumes(t *testing.T) {
	machine := func(cluster, name, notes string, list ...volumes.Volume) client.Object {
		return &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
			Namespace: shop.Namespace, Name: name, Labels: map[string]string{clusterv1.ClusterNameLabel: cluster},
			Annotations: map[string]string{volumes.RecordAnnotation: volumes.Encode(name, list), volumes.NotesAnnotation: notes},
		}}
	}
	s := newDataServer(t, etcdv1.Store{},
		machine("shop", "a", `{"claims":{"db/data":{"bytes":3145728}}}`, volumes.Volume{Name: "1", Claim: "db/data"},
			volumes.Volume{Name: "2", Claim: "db/data", Released: true}),
		machine("shop", "b", `{"claims":{"db/log":{"bytes":5,"missing":true}}}`, volumes.Volume{Name: "3", Claim: "db/log"}),
		machine("other", "c", "", volumes.Volume{Name: "4", Claim: "db/data"}))
	got, err := s.volumes(t.Context(), shop)
	expectJSON(t, got, err, `[{"name":"1","claim":"db/data","machine":"a","state":"Guarded","size":"3.0 MiB"},`+
		`{"name":"2","claim":"db/data","machine":"a","state":"Guarded","released":true},`+
		`{"name":"3","claim":"db/log","machine":"b","state":"Guarded","missing":true}]`)
}

func TestVolumeBackupsLeaveOutAnnotations(t *testing.T) {
	folder, id := t.TempDir(), strings.Repeat("5e", 32)
	for name, text := range map[string]string{
		".slipway-snapshots":                        "",
		"team/shop/volumes/db/data/snapshots/" + id: "",
		"team/shop/volume-backups/db/data/" + id + ".json": `{"id":"` + id + `","claim":"db/data","time":"2027-01-02T03:04:05Z","consistency":"Freeze",` +
			`"bytes":2048,"annotations":{"password":"secret"}}`,
	} {
		path := filepath.Join(folder, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	s := newDataServer(t, etcdv1.Store{Folder: folder})
	got, err := s.volumeBackups(t.Context(), shop)
	expectJSON(t, got, err, `{"items":[{"name":"db/data","time":"2027-01-02T03:04:05Z","size":"2 KiB","facts":["5e5e5e5e","consistency Freeze"]}]}`)
	got, err = s.snapshots(t.Context(), shop)
	expectJSON(t, got, err, `{}`)
}

func TestStoresNeedTheRightsOfTheUser(t *testing.T) {
	s := newDataServer(t, etcdv1.Store{S3: &etcdv1.S3Store{Endpoint: "http://127.0.0.1:1", Bucket: "b", CredentialsSecret: etcdv1.SecretReference{Name: "s3"}}})
	for _, list := range []func(context.Context, client.ObjectKey) (Stored, error){s.volumeBackups, s.snapshots} {
		if _, err := list(t.Context(), shop); err == nil || !strings.Contains(operations.ErrorText(err), "read Secret s3") {
			t.Errorf("without the right to the Secret: %v", err)
		}
		if _, err := list(t.Context(), client.ObjectKey{Namespace: shop.Namespace, Name: "unknown"}); !apierrors.IsNotFound(err) {
			t.Errorf("without a Cluster: %v", err)
		}
	}
}

func TestHangingStore(t *testing.T) {
	s := newDataServer(t, etcdv1.Store{})
	synctest.Test(t, func(t *testing.T) {
		mount := make(chan struct{})
		defer close(mount)
		_, err := s.readStore(t.Context(), shop, func(context.Context, *clusterv1.Cluster) (Stored, error) {
			<-mount
			return Stored{}, nil
		})
		if err == nil || !strings.Contains(err.Error(), "has not answered") {
			t.Errorf("got %v", err)
		}
	})
}
