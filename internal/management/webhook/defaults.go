// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"encoding/json"
	"maps"

	reviewv1 "k8s.io/api/admission/v1"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	defaultsPath = "/defaults"
	// noLabels also matches null, which most published templates have. The server removes it only after the admission.
	noLabels = `object.spec.?selector.orValue(null) == null || object.spec.selector.?matchLabels.orValue(null) == null || ` +
		`size(object.spec.selector.matchLabels) == 0`
)

// Defaults returns the webhook that fills empty selectors and keeps the size of autoscaled groups. It needs a URL and its authority.
// The controllers work without both, so a failure refuses nothing.
func (e Endpoint) Defaults() *admissionv1.MutatingWebhookConfiguration {
	return &admissionv1.MutatingWebhookConfiguration{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "MutatingWebhookConfiguration"},
		ObjectMeta: metav1.ObjectMeta{Name: Name},
		Webhooks: []admissionv1.MutatingWebhook{{
			Name: "defaults.slipway.dev", ClientConfig: admissionv1.WebhookClientConfig{URL: new(e.URL + defaultsPath), CABundle: e.CABundle},
			AdmissionReviewVersions: []string{"v1"}, FailurePolicy: new(admissionv1.Ignore), SideEffects: new(admissionv1.SideEffectClassNone),
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
				// Both versions have these fields, so the request needs no conversion.
				Rule: admissionv1.Rule{APIGroups: []string{clusterv1.GroupVersion.Group}, APIVersions: []string{"*"},
					Resources: []string{"machinedeployments", "machinesets"}},
			}},
			MatchConditions: []admissionv1.MatchCondition{{Name: "incomplete", Expression: noLabels + ` || ` +
				`oldObject != null && (object.spec.?replicas.orValue(1) == 1 && oldObject.spec.?replicas.orValue(1) != 1 || ` +
				`object.spec.?template.metadata.labels != oldObject.spec.?template.metadata.labels)`}},
		}},
	}
}

// group has the fields that MachineDeployments and MachineSets share.
type group struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		ClusterName string               `json:"clusterName"`
		Replicas    *int32               `json:"replicas"`
		Selector    metav1.LabelSelector `json:"selector"`
		Template    *struct {
			Metadata clusterv1.ObjectMeta `json:"metadata"`
		} `json:"template"`
	} `json:"spec"`
}

func setDefaults(review *reviewv1.AdmissionReview) bool {
	request := review.Request
	if request == nil {
		return false
	}
	review.Request, review.Response = nil, &reviewv1.AdmissionResponse{UID: request.UID, Allowed: true}
	var object, old *group
	_ = json.Unmarshal(request.OldObject.Raw, &old) // a creation has none
	// The validation explains an invalid object.
	if json.Unmarshal(request.Object.Raw, &object) == nil && object != nil && object.Spec.Template != nil {
		if patch := object.defaults(request.Kind.Kind, old); len(patch) > 0 {
			review.Response.Patch, _ = json.Marshal(patch) // it was JSON before
			review.Response.PatchType = new(reviewv1.PatchTypeJSONPatch)
		}
	}
	return true
}

// defaults fills a selector again when its manifest is applied again. Existing and moved objects keep an empty one.
func (g *group) defaults(kind string, old *group) (patch []map[string]any) {
	set := func(path string, value any) {
		patch = append(patch, map[string]any{"op": "add", "path": path, "value": value})
	}
	name := clusterv1.MachineDeploymentNameLabel
	if kind != clusterv1.MachineDeploymentKind {
		name = clusterv1.MachineSetNameLabel
	}
	own, selector := map[string]string{clusterv1.ClusterNameLabel: g.Spec.ClusterName, name: g.Name}, g.Spec.Selector
	isNew := old == nil && len(selector.MatchLabels) == 0 && lifecycle.FirstUID(g) == g.UID && g.Name != "" && len(g.Name) <= machines.MaxNameLength
	isFilled := old != nil && maps.Equal(old.Spec.Selector.MatchLabels, own) && (len(selector.MatchLabels) == 0 || maps.Equal(selector.MatchLabels, own))
	if len(selector.MatchExpressions) == 0 && (isNew || isFilled) {
		metadata := g.Spec.Template.Metadata
		metadata.Labels = labels.Merge(metadata.Labels, own)
		set("/spec/selector", metav1.LabelSelector{MatchLabels: own})
		set("/spec/template/metadata", metadata)
	}
	if old != nil && old.Spec.Replicas != nil && g.Spec.Replicas != nil {
		if count, differs := machines.AutoscalerReplicas(g, *g.Spec.Replicas, old.Spec.Replicas); differs {
			set("/spec/replicas", count)
		}
	}
	return patch
}
