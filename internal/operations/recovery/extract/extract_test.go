// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/data/etcd/contents"
)

const databaseCRD = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: databases.example.com}, spec: {
  group: example.com, scope: Namespaced, names: {kind: Database, plural: databases},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`

const namespaceObject = `{apiVersion: v1, kind: Namespace, metadata: {name: NAMESPACE, labels: {team: a}}}

`

// operated is a database whose operator has generated its password.
const operated = namespaceObject + `{apiVersion: example.com/v1, kind: Database, metadata: {name: db}, spec: {size: 3}}

{apiVersion: v1, kind: Secret, metadata: {name: db, annotations: {owner: example.com/v1 Database db}}, data: {password: Z2VuZXJhdGVk}}

{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, status: {replicas: 1, readyReplicas: 1}, spec: {selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}

`

const shop = operated + `{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: registry}]}

{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {color: blue}}

{apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt, annotations: {by: kube-controller-manager}}, data: {ca.crt: old}}

{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader}, spec: {holderIdentity: a}}

{apiVersion: v1, kind: Pod, metadata: {name: web-1, annotations: {owner: apps/v1 Deployment web}}, spec: {containers: [{name: a, image: a}]}}

{apiVersion: v1, kind: Pod, metadata: {name: bare}, spec: {nodeName: gone, containers: [{name: a, image: a}]}}

{apiVersion: v1, kind: Pod, metadata: {name: migration}, status: {phase: Succeeded}, spec: {containers: [{name: a, image: a}]}}

{apiVersion: batch/v1, kind: Job, metadata: {name: import}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}

{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}},
  volumeClaimTemplates: [{metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}

{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}

{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, clusterIP: 10.0.0.10, ports: [{port: 80, nodePort: 30010}]}}

{apiVersion: v1, kind: Service, metadata: {name: admin}, spec: {type: NodePort, clusterIP: 10.0.0.11, ports: [{port: 80, nodePort: 30011}]}}`

const claimTemplate = `{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi},
  nfs: {server: a, path: /a}, persistentVolumeReclaimPolicy: %[2]s, claimRef: {namespace: NAMESPACE, name: %[1]s, uid: old}}}

`

const boundClaim = `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %[1]s, annotations: {pv.kubernetes.io/bind-completed: "yes"}},
  spec: {accessModes: [ReadWriteOnce], volumeName: %[1]s, resources: {requests: {storage: 1Gi}}}}

`

func TestNoPlanDuringARestoreOrAMove(t *testing.T) {
	for annotation, want := range map[string]string{"slipway.dev/etcd-restore": "a restore of Cluster demo", clusterv1.MoveAnnotation: "a move of Cluster demo"} {
		target := targetOf(t, nil)
		target.Tasks.Cluster.Annotations, target.Tasks.Cluster.Spec.Paused = map[string]string{annotation: `{"step": "Fencing"}`}, new(true)
		_, err := NewPlan(t.Context(), &Found{}, target)
		expectParts(t, err, want)
	}
}

// killPoints is more than the writes that bring operated back.
const killPoints = 10

// TestExtracts saves one server, and restores into another, which has never had the objects.
func TestExtracts(t *testing.T) {
	from, to := startSaved(t), startServer(t)
	from.create(t, "", databaseCRD)
	from.create(t, "shop", shop)
	for i := range killPoints {
		from.create(t, fmt.Sprint("kill-", i), operated)
	}
	from.create(t, "refused", operated)
	from.create(t, "disks", namespaceObject)
	for name, policy := range map[string]string{"released": "Retain", "static": "Retain", "lost": "Delete"} {
		from.create(t, "disks", fmt.Sprintf(claimTemplate+boundClaim, name, policy))
	}
	must(t, from.Delete(t.Context(), from.get(t, "v1", claimKind, "disks", "static"))) // its finalizer keeps it, as while a Pod runs
	from.save(t, from.server)
	source, target := from.source(t), targetOf(t, to)

	t.Run("bad input", func(t *testing.T) { testBadInput(t, from) })
	t.Run("list", func(t *testing.T) {
		_, list, err := source.List(t.Context())
		if must(t, err); !slices.Contains(list, Namespace{"shop", 16, 0}) || !slices.Contains(list, Namespace{"disks", 4, 3}) {
			t.Errorf("the list is %v", list)
		}
	})
	t.Run("a kind that is gone", func(t *testing.T) {
		expectParts(t, errors.Join(planOf(t, source, target, "shop").Shortfalls()...), "add the argument customresourcedefinition/databases.example.com")
	})
	t.Run("namespace", func(t *testing.T) { testNamespace(t, source, to) })
	t.Run("overwrite", func(t *testing.T) { testOverwrite(t, source, to) })
	t.Run("claims", func(t *testing.T) { testClaims(t, source, to) })
	t.Run("kills", func(t *testing.T) { testKills(t, source, to) })
	t.Run("nothing starts without its Secret", func(t *testing.T) {
		refusing := interceptor.NewClient(to, interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
				if o.GetObjectKind().GroupVersionKind().Kind == secretKind {
					return errors.New("a webhook refuses")
				}
				return c.Create(ctx, o, options...)
			},
		})
		_, err := restore(t.Context(), planOf(t, source, targetOf(t, refusing), "refused"), 0)
		expectParts(t, err, "refused/secret/db: a webhook refuses", "--from "+from.names[0])
		if to.get(t, "example.com/v1", "Database", "refused", "db") != nil || to.get(t, "apps/v1", "Deployment", "refused", "web") != nil {
			t.Error("the application has started")
		}
	})
	t.Run("choice of the snapshot", func(t *testing.T) { testChoice(t, from, to) })
}

func testBadInput(t *testing.T, from *saved) {
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	other, err := age.GenerateX25519Identity()
	must(t, err)
	for want, spoil := range map[string]func(*Source){
		"the key does not open snapshot": func(s *Source) { s.Keys = []age.Identity{other} },
		"pass the private key":           func(s *Source) { s.Keys = nil },
		"has no intact snapshot":         func(s *Source) { s.Name = "20200101-000000-aaaa" },
		"--encryption-config":            func(s *Source) { s.Ciphers = contents.Ciphers{} },
		`secretbox key "slipway"`: func(s *Source) {
			s.Ciphers = contents.Ciphers{}
			must(t, s.Ciphers.Add([]byte(strings.Replace(encryptionConfig, "MDEyMzQ1Njc4OWFiY2RlZjAx", "MDEyMzQ1Njc4OWFiY2RlZjAy", 1))))
		},
	} {
		source := from.source(t)
		spoil(&source)
		_, err := find(t, source, "shop")
		expectParts(t, err, want)
	}
	_, err = find(t, from.source(t), "shop", "shop/secret/none")
	expectParts(t, err, "lacks shop/secret/none")

	file := filepath.Join(from.folder, demo.String(), from.names[0]+".db.age")
	intact, err := os.ReadFile(file)
	must(t, err, os.WriteFile(file, intact[:len(intact)/2], 0o600))
	_, err = find(t, from.source(t), "shop")
	expectParts(t, err, "is damaged")
	must(t, os.WriteFile(file, intact, 0o600))

	_, err = find(t, from.source(t), "shop")
	if left, _ := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("an open snapshot has the files %v: %v", left, err)
	}
}

const shopPlan = `OBJECT | NOW | ACTION
customresourcedefinition/databases.example.com | missing | create
namespace/shop | missing | create
shop/serviceaccount/default | missing | create
shop/configmap/settings | missing | create
shop/secret/db | missing | create
shop/ingress/web | missing | create
shop/service/admin | missing | create
shop/service/web | missing | create
shop/database.example.com/db | missing | create
shop/deployment/web | missing | create
shop/job/import | missing | create
shop/pod/bare | missing | create
shop/statefulset/db | missing | create
Left out, because controllers create them again: ConfigMap (1), Lease (1), Pod (1)
Left out, because they had finished, and would run again: Pod (1)`

func testNamespace(t *testing.T, source Source, to server) {
	to.create(t, "default", `{apiVersion: v1, kind: Service, metadata: {name: other}, spec: {clusterIP: 10.0.0.11, ports: [{port: 80}]}}`)
	// Kubernetes gives a new namespace its ServiceAccount at once.
	create := func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
		err := c.Create(ctx, o, options...)
		if err == nil && o.GetName() == "shop" {
			err = c.Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "default"}})
		}
		return err
	}
	plan := planOf(t, source, targetOf(t, interceptor.NewClient(to, interceptor.Funcs{Create: create})), "shop", "customresourcedefinition/databases.example.com")
	if got := printed(plan); got != shopPlan {
		t.Errorf("the plan is\n%s", got)
	}
	results, err := restore(t.Context(), plan, time.Millisecond)
	expectParts(t, results, "Restored 13 objects", "shop/service/admin could not get its earlier cluster IP back")
	expectParts(t, err, "shop/deployment/web has 0 of 1 ready Pod")
	expectOperated(t, to, "shop")
	expectParts(t, fmt.Sprint(to.get(t, "v1", "Service", "shop", "web")), "10.0.0.10", "30010")
	expectParts(t, fmt.Sprint(to.get(t, "v1", "Service", "shop", "admin")), "30011")
	expectParts(t, fmt.Sprint(to.get(t, "v1", "ServiceAccount", "shop", "default")), "registry")
	if node := text(to.get(t, "v1", "Pod", "shop", "bare"), "spec", "nodeName"); node != "" {
		t.Errorf("the Pod is tied to Node %s", node)
	}
	again := planOf(t, source, targetOf(t, to), "namespace/shop")
	if results, err = restore(t.Context(), again, time.Millisecond); again.HasWork() || strings.Contains(printed(again), "differs") || results != "" {
		t.Errorf("a repetition has the plan\n%s\nand the results %s", printed(again), results)
	}
	expectParts(t, err, "shop/deployment/web has 0 of 1 ready Pod", "repeat the command with --from "+again.Name)
	web := to.get(t, "apps/v1", "Deployment", "shop", "web")
	web.Object["status"] = map[string]any{"replicas": int64(1), "readyReplicas": int64(1)}
	must(t, to.Status().Update(t.Context(), web))
	results, err = restore(t.Context(), planOf(t, source, targetOf(t, to), "shop"), time.Minute)
	must(t, err)
	expectParts(t, results, "shop/statefulset/db lacks ready Pods, as it did in the snapshot")
}

// expectOperated also proves that Helm can change its fields without a conflict.
func expectOperated(t *testing.T, to server, namespace string) {
	t.Helper()
	database, secret := to.get(t, "example.com/v1", "Database", namespace, "db"), to.get(t, "v1", "Secret", namespace, "db")
	if database == nil || secret == nil || text(secret, "data", "password") != "Z2VuZXJhdGVk" || !metav1.IsControlledBy(secret, database) {
		t.Fatalf("%s has the database %v and the Secret %v", namespace, database, secret)
	}
	web := to.get(t, "apps/v1", "Deployment", namespace, "web")
	for _, o := range []*unstructured.Unstructured{database, secret, web, to.get(t, "v1", "Namespace", "", namespace)} {
		if o == nil || len(o.GetManagedFields()) != 1 || o.GetManagedFields()[0].Manager != "helm" {
			t.Fatalf("%s has the unfinished object %v", namespace, o)
		}
	}
	for _, size := range []string{"4", "3"} {
		changed := &unstructured.Unstructured{}
		must(t, changed.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "example.com/v1", "kind": "Database", "metadata": {"namespace": %q, "name": "db"},
			"spec": {"size": %s}}`, namespace, size)), to.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(changed), client.FieldOwner("helm")))
	}
}

func testOverwrite(t *testing.T, source Source, to server) {
	settings := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "settings"}}
	must(t, to.Patch(t.Context(), settings, client.RawPatch(types.MergePatchType, []byte(`{"data": {"color": "red", "new": "a"}}`))))
	target := targetOf(t, to)
	whole, single := planOf(t, source, target, "shop"), planOf(t, source, target, "shop/configmaps/settings")
	if whole.HasWork() || single.HasWork() || len(whole.Shortfalls()) > 0 {
		t.Errorf("without the flag, the plan is\n%s", printed(whole))
	}
	expectParts(t, printed(whole), "shop/configmap/settings | differs | keep", "Without --overwrite")
	expectParts(t, errors.Join(single.Shortfalls()...), "replace it with --overwrite")

	must(t, to.Patch(t.Context(), to.get(t, "v1", "Secret", "shop", "db"), client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"labels": {"a": "b"}}}`))))
	must(t, planOf(t, source, target, "shop").Shortfalls()...)
	must(t, to.Patch(t.Context(), to.get(t, "v1", "Secret", "shop", "db"), client.RawPatch(types.MergePatchType, []byte(`{"data": {"password": "bmV3"}}`))))
	expectParts(t, errors.Join(planOf(t, source, target, "shop").Shortfalls()...), "shop/secret/db exists with other content")

	target.Overwrite = true
	results, err := restore(t.Context(), planOf(t, source, target, "shop/*/sett*", "shop/secret/db"), 0)
	if data := fmt.Sprint(to.get(t, "v1", "ConfigMap", "shop", "settings").Object["data"]); err != nil || data != "map[color:blue]" {
		t.Errorf("the ConfigMap has %s after %s%v", data, results, err)
	}
}

func testClaims(t *testing.T, source Source, to server) {
	to.create(t, "disks", fmt.Sprintf(claimTemplate, "released", "Retain"))
	plan := planOf(t, source, targetOf(t, to), "disks")
	expectParts(t, printed(plan), "lost | missing | create EMPTY", "with its retained volume released", "with its retained volume static")
	_, err := restore(t.Context(), plan, 0)
	if expectParts(t, err, "disks/persistentvolumeclaim/lost has no backup"); strings.Contains(fmt.Sprint(err), "\n") {
		t.Errorf("more has failed: %v", err)
	}
	for name, volume := range map[string]string{"released": "released", "static": "static", "lost": ""} {
		claim := to.get(t, "v1", claimKind, "disks", name)
		if text(claim, "spec", "volumeName") != volume || len(claim.GetAnnotations()) > 0 {
			t.Errorf("the claim is %v", claim)
		}
		if volume != "" {
			if found := to.get(t, "v1", volumeKind, "", volume); text(found, "spec", "claimRef", "name") != name || has(found, "spec", "claimRef", "uid") {
				t.Errorf("the volume does not wait for its claim: %v", found)
			}
		}
	}
}

// testKills ends a restore after each of its writes.
func testKills(t *testing.T, source Source, to server) {
	for i := range killPoints {
		namespace := fmt.Sprint("kill-", i)
		ctx, kill := context.WithCancel(t.Context())
		var writes atomic.Int32
		count := func(err error) error {
			if int(writes.Add(1)) > i {
				kill()
				return context.Canceled
			}
			return err
		}
		dying := interceptor.NewClient(to, interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
				return count(c.Create(ctx, o, options...))
			},
			Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
				return count(c.Patch(ctx, o, patch, options...))
			},
		})
		_, err := restore(ctx, planOf(t, source, targetOf(t, dying), namespace), 0)
		if kill(); (err == nil) != (i == killPoints-1) {
			t.Errorf("the run that may write %d times has ended with: %v", i, err)
		}
		_, err = restore(t.Context(), planOf(t, source, targetOf(t, to), namespace), 0)
		must(t, err)
		expectOperated(t, to, namespace)
	}
}

// testChoice needs the restore of "refused", which has stopped halfway.
func testChoice(t *testing.T, from *saved, to server) {
	must(t, from.Delete(t.Context(), from.get(t, "v1", "ConfigMap", "shop", "settings")), from.Delete(t.Context(), from.get(t, "v1", "Namespace", "", "kill-0")),
		from.Patch(t.Context(), from.get(t, "v1", "Secret", "shop", "db"), client.RawPatch(types.MergePatchType, []byte(`{"data": {"password": "bmV3"}}`))))
	from.save(t, from.server)
	for argument, want := range map[string]int{"shop": 1, "shop/configmap/settings": 0, "kill-0": 0} {
		if found, err := find(t, from.source(t), argument); err != nil || found.Name != from.names[want] {
			t.Errorf("%s is not taken from snapshot %d: %v", argument, want, err)
		}
	}
	found, err := find(t, from.source(t), "shop/secret/db")
	must(t, err)
	var all string
	_, err = found.Manifests(t.Context(), func(o *unstructured.Unstructured) error {
		all += fmt.Sprint(o.Object)
		return nil
	})
	const want = "map[apiVersion:v1 data:map[password:bmV3] kind:Secret " +
		"metadata:map[annotations:map[owner:example.com/v1 Database db] name:db namespace:shop] type:Opaque]"
	if err != nil || all != want {
		t.Errorf("the manifests are %s: %v", all, err)
	}
	from.save(t, to)
	if found, err := find(t, from.source(t), "refused"); err != nil || found.Name != from.names[1] {
		t.Errorf("half of a namespace hides the whole one: %v", err)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"shop", "ns/shop", "shop/secret/db", "clusterrole/system:a", "*/*", "", "/", "a//b", "Shop", "a/b/c/d", "shop/secret/["} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, err := Parse([]string{text})
		// Whatever it accepts must not reach into a namespace that it does not name.
		if err == nil && !strings.Contains(text, "other") && all[0].mayMatch(contents.Key{Resource: "secrets", Namespace: "other", Name: "db"}) {
			t.Errorf("%q matches another namespace", text)
		}
		if err == nil && (text == "" || strings.Count(text, "/") > 2 || strings.Contains(text, "//")) {
			t.Errorf("%q is accepted", text)
		}
	})
}
