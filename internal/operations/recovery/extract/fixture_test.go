// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// encryptionConfig uses each provider whose keys are in the file.
const encryptionConfig = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [
  {resources: [secrets], providers: [{secretbox: {keys: [{name: slipway, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}}, {identity: {}}]},
  {resources: [configmaps], providers: [{aesgcm: {keys: [{name: a, secret: MDEyMzQ1Njc4OWFiY2RlZg==}]}}, {identity: {}}]},
  {resources: ["*.example.com"], providers: [{aescbc: {keys: [{name: b, secret: ZmVkY2JhOTg3NjU0MzIxMA==}]}}]}]`

var demo = types.NamespacedName{Namespace: "default", Name: "demo"}

// server is a real API server without controllers.
type server struct {
	*servers.Bare
	client.WithWatch
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func startServer(t testing.TB, etcdFlags ...string) server {
	s := server{Bare: servers.StartBare(t, etcdFlags...)}
	var err error
	s.WithWatch, err = client.NewWithWatch(s.Config(), client.Options{})
	must(t, err)
	return s
}

// create takes one object in each paragraph. Its annotations "by" and "owner" name its field manager and its controller, as APIVERSION KIND NAME.
func (s server) create(t testing.TB, namespace, text string) {
	t.Helper()
	for part := range strings.SplitSeq(strings.TrimSpace(strings.ReplaceAll(text, "NAMESPACE", namespace)), "\n\n") {
		o := &unstructured.Unstructured{}
		must(t, yaml.Unmarshal([]byte(part), o))
		o.SetNamespace(namespace)
		notes, status := o.GetAnnotations(), o.Object["status"]
		if words := strings.Fields(notes["owner"]); len(words) > 0 {
			owner := s.get(t, words[0], words[1], namespace, words[2])
			o.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())})
		}
		manager := client.FieldOwner(cmp.Or(notes["by"], "helm"))
		eventually.True(t, "the server serves "+o.GetKind(), func() bool {
			_, err := s.RESTMapper().RESTMapping(o.GroupVersionKind().GroupKind())
			return err == nil
		})
		must(t, s.Apply(context.Background(), client.ApplyConfigurationFromUnstructured(o), manager))
		if status != nil {
			o.Object["status"] = status
			must(t, s.Status().Update(context.Background(), o))
		}
	}
}

// get returns nil for a missing object.
func (s server) get(t testing.TB, apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	t.Helper()
	o, err := getLive(context.Background(), s, schema.FromAPIVersionAndKind(apiVersion, kind), namespace, name)
	must(t, err)
	return o
}

func (s server) etcd(t testing.TB) *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{s.EtcdURL()}, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// saved is a server that encrypts, with its snapshots.
type saved struct {
	server
	folder string
	key    *age.X25519Identity
	names  []string
}

func startSaved(t testing.TB, etcdFlags ...string) *saved {
	s := &saved{server: startServer(t, etcdFlags...), folder: t.TempDir()}
	var err error
	s.key, err = age.GenerateX25519Identity()
	config := filepath.Join(t.TempDir(), "encryption.yaml")
	must(t, err, os.WriteFile(config, []byte(encryptionConfig), 0o600), os.WriteFile(filepath.Join(s.folder, store.Marker), nil, 0o600))
	s.RestartWith(t, "--encryption-provider-config", config)
	return s
}

func (s *saved) save(t testing.TB, from server) snapshots.Info {
	stream, err := from.etcd(t).Snapshot(context.Background())
	must(t, err)
	defer stream.Close()
	info := snapshots.Info{Time: time.Now().Add(time.Duration(len(s.names)) * time.Second), ClusterUID: "uid"}
	info, err = store.Folder(s.folder).Save(context.Background(), demo, info, stream, []age.Recipient{s.key.Recipient()})
	must(t, err)
	s.names = append(s.names, info.Name)
	return info
}

func (s *saved) source(t testing.TB) Source {
	source := Source{Store: store.Folder(s.folder), Cluster: demo, Keys: []age.Identity{s.key}, Reading: func(snapshots.Info) {}, Skipped: func(string) {}}
	must(t, source.Ciphers.Add([]byte(encryptionConfig)))
	return source
}

func find(t testing.TB, source Source, arguments ...string) (*Found, error) {
	selectors, err := Parse(arguments)
	must(t, err)
	found, err := source.Find(context.Background(), selectors)
	if err == nil {
		t.Cleanup(found.Close)
	}
	return found, err
}

// targetOf is a cluster without volume backups.
func targetOf(t testing.TB, workload client.Client) Target {
	scheme := runtime.NewScheme()
	must(t, clusterv1.AddToScheme(scheme), storagev1.AddToScheme(scheme))
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name}}
	return Target{Workload: workload, Tasks: volumeops.Tasks{Client: fake.NewClientBuilder().WithScheme(scheme).Build(), Cluster: cluster}}
}

func planOf(t testing.TB, source Source, target Target, arguments ...string) *Plan {
	t.Helper()
	found, err := find(t, source, arguments...)
	must(t, err)
	plan, err := NewPlan(context.Background(), found, target)
	must(t, err)
	return plan
}

func restore(ctx context.Context, plan *Plan, wait time.Duration) (results string, err error) {
	err = plan.Restore(ctx, wait, Progress{Phase: func(string, string) {}, Result: func(sentence string) { results += sentence + "\n" }})
	return results, err
}

func printed(plan *Plan) (text string) {
	for _, row := range plan.Rows() {
		text += strings.Join(row, " | ") + "\n"
	}
	return text + strings.Join(plan.Notes(), "\n")
}

func expectParts(t testing.TB, got any, parts ...string) {
	t.Helper()
	text, _ := got.(string)
	if err, isError := got.(error); isError {
		text = err.Error()
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%v", part, got)
		}
	}
}
