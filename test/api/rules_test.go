// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/deploy"
)

// ruleCase changes the base object of a kind, and creates the result or updates the object to it.
type ruleCase struct {
	kind string
	// set is a list of changes for setField.
	set []string
	// want is a part of the error; empty if the API server accepts the object.
	want string
	// update is true for a change of an existing object.
	update bool
	// initial are changes before the object is created for an update.
	initial []string
}

func accepted(kind string, set ...string) ruleCase { return ruleCase{kind: kind, set: set} }

func rejected(kind, want string, set ...string) ruleCase {
	return ruleCase{kind: kind, set: set, want: want}
}

// onUpdate returns the case for a change of an existing object.
func (c ruleCase) onUpdate(initial ...string) ruleCase {
	c.update, c.initial = true, initial
	return c
}

// name lists the changes, of which some are very long.
func (c ruleCase) name() string {
	verb := "create "
	if c.update {
		verb = "update "
	}
	text := verb + c.kind + " " + strings.Join(c.set, ", ")
	return text[:min(len(text), 300)]
}

func testRules(t *testing.T, s *server) {
	for _, test := range slices.Concat(kindRuleCases, hostRuleCases, chartRuleCases, snapshotRuleCases, maintenanceRuleCases, volumeRuleCases, settingsRuleCases,
		cloudConfigCases()) {
		t.Run(test.name(), func(t *testing.T) { s.request(t, test) })
	}
}

// request sends a case and checks the error. It returns the object as it would be stored, and leaves the warnings in s.
func (s *server) request(t *testing.T, test ruleCase) (stored *unstructured.Unstructured) {
	t.Helper()
	object := baseObject(t, test.kind)
	client := s.clientFor(t, object, "default")
	setFields(t, object, test.initial)
	if test.update {
		created, err := client.Create(t.Context(), object, metav1.CreateOptions{})
		if err != nil {
			t.Fatalf("the API server rejects the initial object: %v", err)
		}
		object = created
		t.Cleanup(func() { deleteObject(t, client, object.GetName()) })
	}
	setFields(t, object, test.set)
	s.warnings = nil
	var err error
	if test.update {
		stored, err = client.Update(t.Context(), object, metav1.UpdateOptions{})
	} else {
		stored, err = client.Create(t.Context(), object, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	}
	if test.want != "" && err != nil && !apierrors.IsInvalid(err) {
		t.Errorf("want an invalid object, got: %v", err)
	}
	expectError(t, err, test.want)
	return stored
}

// expectError fails the test if the error does not contain a text, or if there is an error and the text is empty.
func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" && err != nil {
		t.Errorf("want no error, got: %v", err)
	}
	if want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("want an error with %q, got: %v", want, err)
	}
}

// schemaErrors are parts of errors for values that do not match the schema. The API server writes their text.
var schemaErrors = []string{
	"greater than or equal to ", "less than or equal to ", "at least 1 ", "may not be more than ", "Unsupported value", "spec.remediation.templateRef.apiVersion",
	"Required value", "should match", "spec.machineTemplate.",
}

// TestExpectedMessages checks without an API server that each expected error is a message of a rule in the CRDs.
func TestExpectedMessages(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	text := toJSON(t, crds)
	expected := []string{downgradeError, skippedMinorError}
	for _, test := range kindRuleCases {
		expected = append(expected, test.want)
	}
	for _, rule := range webhookRules() {
		expected = append(expected, rule.want)
	}
	for _, test := range scaleCases {
		expected = append(expected, test.want)
	}
	for _, want := range expected {
		isSchemaError := slices.ContainsFunc(schemaErrors, func(part string) bool { return strings.Contains(want, part) })
		if !isSchemaError && !strings.Contains(text, want) {
			t.Errorf("no rule has the message %q", want)
		}
	}
}
