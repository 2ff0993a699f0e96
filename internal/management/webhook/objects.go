// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"maps"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/conversion"
)

// Name is the name of the Service and the Secret in kube-system, and of the ValidatingWebhookConfiguration.
const Name = "slipway-controllers-conversion"

// ContractLabel on a CRD names the API version for providers of the contract v1beta1.
const ContractLabel = "cluster.x-k8s.io/" + conversion.Old

const (
	convertPath  = "/convert"
	validatePath = "/validate"
	servicePort  = 443
)

// Endpoint is the address at which the API server reaches the webhooks.
type Endpoint struct {
	// URL has no path; empty for the Service.
	URL string
	// CABundle is empty if Server publishes it.
	CABundle []byte
}

// AddOldVersion adds v1beta1 and its conversion to a CRD, if its kind has that version. The API server needs both even if
// the version is not served, as long as any object has managed fields in it.
func (e Endpoint) AddOldVersion(crd *apiextensionsv1.CustomResourceDefinition, served bool) {
	old := conversion.OldVersion(crd)
	if old == nil {
		return
	}
	old.Served = served
	crd.Spec.Versions = append(crd.Spec.Versions, *old)
	if served {
		crd.Labels[ContractLabel] = conversion.Old
	}
	target := &apiextensionsv1.WebhookClientConfig{CABundle: e.CABundle}
	if e.URL == "" {
		target.Service = &apiextensionsv1.ServiceReference{Namespace: metav1.NamespaceSystem, Name: Name, Path: new(convertPath), Port: new(int32(servicePort))}
	} else {
		target.URL = new(e.URL + convertPath)
	}
	crd.Spec.Conversion = &apiextensionsv1.CustomResourceConversion{
		Strategy: apiextensionsv1.WebhookConverter, Webhook: &apiextensionsv1.WebhookConversion{ClientConfig: target, ConversionReviewVersions: []string{"v1"}},
	}
}

// Configuration returns the admission webhook for the CRDs that have v1beta1.
func (e Endpoint) Configuration(crds []*apiextensionsv1.CustomResourceDefinition) *admissionv1.ValidatingWebhookConfiguration {
	resources := map[string][]string{}
	for _, crd := range crds {
		if old := conversion.OldVersion(crd); old != nil {
			resources[crd.Spec.Group] = append(resources[crd.Spec.Group], crd.Spec.Names.Plural)
			if old.Subresources != nil && old.Subresources.Status != nil {
				resources[crd.Spec.Group] = append(resources[crd.Spec.Group], crd.Spec.Names.Plural+"/status")
			}
		}
	}
	hook := admissionv1.ValidatingWebhook{
		Name: "v1beta1.slipway.dev", ClientConfig: admissionv1.WebhookClientConfig{CABundle: e.CABundle}, AdmissionReviewVersions: []string{"v1"},
		// Equivalent would also send the requests in v1beta2.
		MatchPolicy:   new(admissionv1.Exact),
		FailurePolicy: new(admissionv1.Fail), SideEffects: new(admissionv1.SideEffectClassNone),
	}
	if e.URL == "" {
		hook.ClientConfig.Service = &admissionv1.ServiceReference{Namespace: metav1.NamespaceSystem, Name: Name, Path: new(validatePath), Port: new(int32(servicePort))}
	} else {
		hook.ClientConfig.URL = new(e.URL + validatePath)
	}
	for _, group := range slices.Sorted(maps.Keys(resources)) {
		hook.Rules = append(hook.Rules, admissionv1.RuleWithOperations{
			Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{conversion.Old}, Resources: resources[group], Scope: new(admissionv1.NamespacedScope)},
		})
	}
	return &admissionv1.ValidatingWebhookConfiguration{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingWebhookConfiguration"},
		ObjectMeta: metav1.ObjectMeta{Name: Name},
		Webhooks:   []admissionv1.ValidatingWebhook{hook},
	}
}
