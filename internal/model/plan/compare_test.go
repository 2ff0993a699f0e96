// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

// live is a Machine from an API server to which two managers have applied fields: slipway-tested a label,
// an owner and a condition, and kubectl all others. The server computed the managed fields.
const live = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: m
  namespace: default
  uid: u
  resourceVersion: "77"
  finalizers: [mine, other]
  labels: {ours: a, theirs: b}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, name: demo, uid: cluster-uid}
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: set, uid: set-uid}
  managedFields:
  - manager: slipway-tested
    operation: Apply
    apiVersion: cluster.x-k8s.io/v1beta2
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata:
        f:finalizers: {'v:"mine"': {}}
        f:labels: {f:ours: {}}
        f:ownerReferences:
          k:{"uid":"cluster-uid"}: {}
      f:spec:
        f:clusterName: {}
        f:minReadySeconds: {}
        f:order: {}
  - manager: slipway-tested
    operation: Apply
    subresource: status
    apiVersion: cluster.x-k8s.io/v1beta2
    fieldsType: FieldsV1
    fieldsV1:
      f:status:
        f:conditions:
          k:{"type":"Ready"}: {.: {}, f:lastTransitionTime: {}, f:message: {}, f:reason: {}, f:status: {}, f:type: {}}
        f:addresses: {}
        f:replicas: {}
  - manager: kubectl
    operation: Update
    apiVersion: cluster.x-k8s.io/v1beta2
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata: {f:labels: {f:theirs: {}}}
      f:spec: {f:version: {}}
spec:
  clusterName: demo
  version: v1.37.1
  minReadySeconds: 5
  order: [a, b]
status:
  replicas: 3
  addresses:
  - {type: InternalIP, address: 10.0.0.1}
  - {type: Hostname, address: m}
  conditions:
  - {type: Ready, status: "True", reason: Ready, message: "", lastTransitionTime: "2026-01-02T03:04:05Z"}
  - {type: Other, status: "False", reason: Theirs, message: x, lastTransitionTime: "2026-01-02T03:04:05Z"}
`

const ownMeta = `
metadata:
  name: m
  namespace: default
  uid: u
  finalizers: [mine]
  labels: {ours: a}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, name: demo, uid: cluster-uid}
`

const own = ownMeta + `
spec: {clusterName: demo, minReadySeconds: 5, order: [a, b]}
`

const ready = `{type: Ready, status: "True", reason: Ready, message: "", lastTransitionTime: "2026-01-02T03:04:05Z"}`

const ownStatus = `
metadata: {name: m, namespace: default, uid: u}
status:
  replicas: 3
  addresses: [{type: InternalIP, address: 10.0.0.1}, {type: Hostname, address: m}]
  conditions: [` + ready + `]
`

func TestNeedsApply(t *testing.T) {
	for _, test := range []struct {
		name, intent, subresource string
		want                      bool
	}{
		{"in sync", own, "", false},
		{"label changed", replace(own, "ours: a", "ours: c"), "", true},
		{"label added", replace(own, "ours: a", "ours: a, more: c"), "", true},
		{"label no longer stated", replace(own, "ours: a", ""), "", true},
		{"label of another manager, same value", replace(own, "ours: a", "ours: a, theirs: b"), "", false},
		{"number changed", replace(own, "minReadySeconds: 5", "minReadySeconds: 6"), "", true},
		{"number as a float", replace(own, "minReadySeconds: 5", "minReadySeconds: 5.0"), "", false},
		{"field no longer stated", replace(own, "minReadySeconds: 5, ", ""), "", true},
		{"finalizer added", replace(own, "finalizers: [mine]", "finalizers: [mine, new]"), "", true},
		{"finalizer no longer stated", replace(own, "finalizers: [mine]", "finalizers: []"), "", true},
		{"owner replaced", replace(own, "uid: cluster-uid", "uid: other-uid"), "", true},
		{"owner becomes controller", replace(own, "uid: cluster-uid", "uid: cluster-uid, controller: true"), "", true},
		{"atomic list in another order", replace(own, "order: [a, b]", "order: [b, a]"), "", true},
		{"atomic list with fewer items", replace(own, "order: [a, b]", "order: [a]"), "", true},
		{"whole spec no longer stated", ownMeta, "", true},
		{"field of another type", replace(own, "clusterName: demo", "clusterName: {a: b}"), "", true},

		{"status in sync", ownStatus, "status", false},
		{"condition changed", replace(ownStatus, `reason: Ready, message: ""`, `reason: Ready, message: more`), "status", true},
		{"condition added", replace(ownStatus, ready, ready+`, {type: New, status: "True"}`), "status", true},
		{"condition no longer stated", replace(ownStatus, ready, ""), "status", true},
		{"counter changed", replace(ownStatus, "replicas: 3", "replicas: 4"), "status", true},
		{"counter no longer stated", replace(ownStatus, "replicas: 3", ""), "status", true},
		{"address removed", replace(ownStatus, ", {type: Hostname, address: m}", ""), "status", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := NeedsApply(parse(t, live), parse(t, test.intent), FieldManager("tested"), test.subresource); got != test.want {
				t.Errorf("needs apply is %t, want %t", got, test.want)
			}
		})
	}
}

func TestNeedsApplyIgnoresFieldsOfOthers(t *testing.T) {
	little := parse(t, replace(ownMeta, "finalizers: [mine]", ""))
	for _, manager := range []string{"slipway-other", "kubectl"} {
		if NeedsApply(parse(t, live), little, manager, "") {
			t.Errorf("manager %s would remove fields that it does not own", manager)
		}
	}
	object := parse(t, live)
	entries := object.GetManagedFields()
	entries[0].FieldsV1 = &metav1.FieldsV1{}
	entries[0].FieldsV1.SetRawString(`{"f:metadata":{"k:nonsense":{}}}`)
	object.SetManagedFields(entries)
	if !NeedsApply(object, parse(t, own), FieldManager("tested"), "") {
		t.Error("invalid managed fields must cause an apply")
	}
}

func TestNeedsApplyToEmptyObject(t *testing.T) {
	if !NeedsApply(&unstructured.Unstructured{Object: map[string]any{}}, parse(t, own), FieldManager("tested"), "") {
		t.Error("an empty object must need the apply")
	}
}

// The compared objects belong to the cache, with or without a Go type.
func TestLiveObjectChangesNothing(t *testing.T) {
	kind := corev1.SchemeGroupVersion.WithKind("ConfigMap")
	typed := &corev1.ConfigMap{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Name: "a", ManagedFields: []metav1.ManagedFieldsEntry{{
			Manager: "slipway-a", Operation: metav1.ManagedFieldsOperationApply, APIVersion: "v1", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:data":{"f:key":{}}}`),
		}}},
		Data: map[string]string{"key": "value"},
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
	if err != nil {
		t.Fatal(err)
	}
	stated := Intent(kind, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Data: map[string]string{"key": "value"}})
	other := Intent(kind, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Data: map[string]string{"key": "another"}})
	for _, object := range []Object{typed, &unstructured.Unstructured{Object: content}} {
		before := object.(runtime.Object).DeepCopyObject()
		live := LiveObject(kind, object)
		if NeedsApply(live, stated, "slipway-a", "") {
			t.Errorf("%T: an object in sync needs an apply", object)
		}
		if !NeedsApply(live, other, "slipway-a", "") {
			t.Errorf("%T: another value needs no apply", object)
		}
		if diff := cmp.Diff(before, object.(runtime.Object)); diff != "" {
			t.Errorf("%T has changed (-before +after):\n%s", object, diff)
		}
	}
}

func parse(t testing.TB, text string) *unstructured.Unstructured {
	t.Helper()
	raw, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	object := &unstructured.Unstructured{Object: map[string]any{}}
	if err := yaml.Unmarshal(raw, &object.Object); err != nil {
		t.Fatal(err)
	}
	return object
}

// replace panics when the text does not contain the old part.
func replace(text, old, with string) string {
	if !strings.Contains(text, old) {
		panic("there is no " + old)
	}
	return strings.Replace(text, old, with, 1)
}

func TestCoversStringsWithNameOfListMap(t *testing.T) {
	if !Covers([]any{"a", "b"}, []any{"a", "b"}, "failureDomains") || Covers([]any{"a", "b"}, []any{"a"}, "failureDomains") {
		t.Error("a list of strings is not compared as a whole")
	}
}
