// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/model/machines/admission"
	"github.com/slipway-project/slipway/internal/model/objects/conversion"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/test/eventually"
)

// webhookRule is a rule or a default of one of Cluster API's webhooks, with its counterpart.
type webhookRule struct {
	rule string
	// ruleCase is a request, and the answer of the CRD. It has only the kind if a controller is the counterpart.
	ruleCase
	isRequest bool
	// warning is a part of the warning of a policy; empty if there must be none.
	warning string
	// stored is a default of the CRD, in the form of setFields.
	stored string
	// file contains evidence, which shows or tests what a controller does.
	file, evidence string
}

func inCRD(rule string, request ruleCase) webhookRule {
	return webhookRule{rule: rule, ruleCase: request, isRequest: true}
}

func inController(rule, kind, file, evidence string) webhookRule {
	return webhookRule{rule: rule, ruleCase: ruleCase{kind: kind}}.testedBy(file, evidence)
}

func all(rule string, requests []ruleCase) []webhookRule {
	var rules []webhookRule
	for _, request := range requests {
		rules = append(rules, inCRD(rule, request))
	}
	return rules
}

func (r webhookRule) warns(text string) webhookRule { r.warning = text; return r }

func (r webhookRule) stores(field string) webhookRule { r.stored = field; return r }

func (r webhookRule) testedBy(file, evidence string) webhookRule {
	r.file, r.evidence = file, evidence
	return r
}

// installPolicies also stores the claim that the policy for addresses needs.
func installPolicies(t *testing.T, s *server) {
	t.Helper()
	c, err := client.New(s.config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	claim := baseObject(t, "IPAddressClaim")
	setFields(t, claim, []string{"metadata={name: stored, namespace: default}"})
	for _, object := range append(slices.Concat(admission.Objects(), protection.RecordObjects(), protection.ReplicasObjects()), claim) {
		if err := c.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
}

func testWebhookRules(t *testing.T, s *server) {
	rules := slices.DeleteFunc(webhookRules(), func(rule webhookRule) bool { return !rule.isRequest })
	for _, rule := range rules {
		t.Run(rule.rule+": "+rule.name(), func(t *testing.T) {
			if rule.warning != "" && !rule.update {
				// The server loads policies, and the kinds of their parameters, in the background.
				eventually.True(t, "a warning", func() bool {
					s.request(t, rule.ruleCase)
					return len(s.warnings) > 0
				})
			}
			stored := s.request(t, rule.ruleCase)
			warnings := slices.DeleteFunc(s.warnings, func(text string) bool { return !strings.Contains(text, "ValidatingAdmissionPolicy") })
			if got := strings.Join(warnings, "\n"); (got == "") != (rule.warning == "") || !strings.Contains(got, rule.warning) {
				t.Errorf("want a warning with %q, got %q", rule.warning, got)
			}
			if rule.stored != "" && stored != nil {
				want := stored.DeepCopy()
				setFields(t, want, []string{rule.stored})
				if toJSON(t, stored) != toJSON(t, want) {
					t.Errorf("want %s, got %s", rule.stored, toJSON(t, stored.Object["spec"]))
				}
			}
		})
	}
}

// TestWebhookRulesInControllers keeps the references of the table true.
func TestWebhookRulesInControllers(t *testing.T) {
	for _, rule := range webhookRules() {
		if rule.file == "" {
			continue
		}
		if text, err := os.ReadFile(filepath.Join("../..", rule.file)); err != nil || !strings.Contains(string(text), rule.evidence) {
			t.Errorf("%s, %s: %s does not contain %q: %v", rule.kind, rule.rule, rule.file, rule.evidence, err)
		}
	}
}

// TestWebhookRulesInV1Beta1 sends the same requests in v1beta1 to the webhook that validates this version.
func TestWebhookRulesInV1Beta1(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	converter, handler := conversion.New(crds), webhook.Handler(crds, nil)
	for _, rule := range webhookRules() {
		// v1beta1 has failure domains in a map, and one timeout for both configurations.
		if !rule.isRequest || rule.want == "sort them by name" || rule.want == differentTimeouts {
			continue
		}
		t.Run(rule.rule+": "+rule.name(), func(t *testing.T) {
			object := baseObject(t, rule.kind)
			object.SetNamespace(metav1.NamespaceDefault)
			changed := func(changes []string) *unstructured.Unstructured {
				setFields(t, object, changes)
				var decoded unstructured.Unstructured // with integers
				if err := decoded.UnmarshalJSON([]byte(toJSON(t, object))); err != nil {
					t.Fatal(err)
				}
				old, err := converter.Convert(&decoded, conversion.Old, nil)
				if err != nil {
					t.Fatal(err)
				}
				conversion.DropKept(old)
				return old
			}
			request := map[string]any{}
			if before := changed(rule.initial); rule.update {
				request["oldObject"] = before
			}
			request["object"] = changed(rule.set)
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/validate", strings.NewReader(toJSON(t, map[string]any{"request": request}))))
			var review admissionv1.AdmissionReview
			if err := json.Unmarshal(response.Body.Bytes(), &review); err != nil {
				t.Fatal(err)
			}
			if answer := review.Response; answer.Allowed != (rule.want == "") || !answer.Allowed && !strings.Contains(answer.Result.Message, rule.want) {
				t.Errorf("want an error with %q, got: %v", rule.want, answer.Result)
			}
		})
	}
}
