// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

func TestRevision(t *testing.T) {
	template := func(uid types.UID, generation int64, spec string) *Object {
		cloned := parseObject(t, V1Beta2, "{apiVersion: g/v1, kind: ATemplate, metadata: {name: a}, spec: {template: {spec: {"+spec+"}}}}")
		cloned.SetUID(uid)
		cloned.SetGeneration(generation)
		return cloned
	}
	was := template("u", 1, "a: 1, b: 2")
	for _, test := range []struct {
		name string
		now  *Object
		same bool
	}{
		{"changed", template("u", 2, "a: 2, b: 2"), false},
		{"in another order", template("u", 2, "b: 2, a: 1"), true},
		{"with a default that the server did not know", template("u", 1, "a: 1, b: 2, c: 3"), true},
		{"moved to another server", template("v", 1, "a: 1, b: 2"), true},
		{"moved and changed", template("v", 1, "a: 1"), false},
		{"without effect", template("u", 2, "a: 1, b: 2, unused: 3"), true},
	} {
		if same := SameRevision(TemplateRevision(was, "unused"), TemplateRevision(test.now, "unused")); same != test.same {
			t.Errorf("%s: same revision is %t, want %t", test.name, same, test.same)
		}
	}
	if !SameRevision("", TemplateRevision(was)) {
		t.Error("an object without a revision must equal any other")
	}
}

// The revision of an object stays the same when its other annotations change.
func TestKeepRevision(t *testing.T) {
	cloned := parseObject(t, V1Beta2, "{metadata: {annotations: {"+TemplateRevisionAnnotation+": old.old}}}")
	before := parseObject(t, V1Beta2, "{metadata: {}}")
	wanted := parseObject(t, V1Beta2, "{metadata: {annotations: {a: b, "+TemplateRevisionAnnotation+": new.new}}}")
	KeepTemplateRevision(wanted.Unstructured, cloned)
	if got := wanted.GetAnnotations()[TemplateRevisionAnnotation]; got != "old.old" {
		t.Errorf("the revision is %q, want old.old", got)
	}
	KeepTemplateRevision(wanted.Unstructured, before)
	if got, there := wanted.GetAnnotations()[TemplateRevisionAnnotation]; there || wanted.GetAnnotations()["a"] != "b" {
		t.Errorf("an object without a revision gets %q, annotations %v", got, wanted.GetAnnotations())
	}
}
