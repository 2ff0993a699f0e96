// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func TestWithoutSecrets(t *testing.T) {
	const lines = "first <line>\nsecond"
	path := field.NewPath("spec", "owner")
	refusal := apierrors.NewInvalid(schema.GroupKind{Kind: "Config"}, "one", field.ErrorList{
		field.Invalid(path, "login hunter2", "hunter2 is too short"), field.Invalid(path, lines, "a"), field.Invalid(path, []string{lines}, "b"), field.Invalid(path, "on", "c"),
	})
	err := WithoutSecrets(refusal, Apply{Secrets: []string{"hunter2", "login hunter2", lines, "on", ""}})
	for _, secret := range []string{"hunter2", "login", "first", `"on"`} {
		if strings.Contains(err.Error(), secret) {
			t.Errorf("the message contains %q: %v", secret, err)
		}
	}
	if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), `Config "one" is invalid: [spec.owner: Invalid value: `+Redacted) {
		t.Errorf("the error has lost its type or its field: %v", err)
	}
	if text := (Patch{Operations: []PatchOperation{{Op: "add", Path: "/spec", Value: "hunter2", Secret: true}}}).String(); strings.Contains(text, "hunter2") {
		t.Errorf("the action prints its secret: %s", text)
	}
}
