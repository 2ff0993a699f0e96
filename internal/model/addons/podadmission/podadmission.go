// SPDX-License-Identifier: Apache-2.0

// Package podadmission reports a webhook of a workload cluster that blocks new Pods because it does not answer. Only a kubelet's log has
// the reason why its mirror Pods are missing.
package podadmission

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

const (
	// Condition on a Cluster exists only while its API server refuses new Pods in kube-system.
	Condition = "PodsAdmitted"
	// WebhookFailsReason: the API server cannot call a webhook whose failurePolicy is Fail.
	WebhookFailsReason = "PodWebhookFails"
)

// The kinds of a webhook's configuration.
const Mutating, Validating = "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"

// Webhook is an admission webhook. The zero value is none. Kind and Configuration are empty if they cannot be read.
type Webhook struct{ Name, Kind, Configuration string }

// The facts beside the Condition.
const webhookFact, configurationFact facts.Name = "FailingWebhook", "FailingWebhookConfiguration"

// Refusal returns the Condition and its facts. It omits the error of the call, which can differ each time, because each new text costs a write.
func (w Webhook) Refusal() []metav1.Condition {
	subject, stated := "webhook "+w.Name, []metav1.Condition{webhookFact.Condition(facts.Subject{Kind: "Webhook", Name: w.Name}, "")}
	if w.Configuration != "" {
		subject += " of " + w.Kind + " " + w.Configuration
		stated = append(stated, configurationFact.Condition(facts.Subject{Kind: w.Kind, Name: w.Configuration}, ""))
	}
	return append([]metav1.Condition{conditions.False(Condition, WebhookFailsReason,
		subject+" does not answer, so the cluster refuses new Pods, including add-ons and the mirror Pods of the control plane")}, stated...)
}

// In returns the webhook of a Refusal among the conditions of a Cluster.
func In(all []metav1.Condition) Webhook {
	webhook, _ := webhookFact.First(all)
	if configuration, _ := configurationFact.First(all); webhook.Subject.Name != "" {
		return Webhook{webhook.Subject.Name, configuration.Subject.Kind, configuration.Subject.Name}
	}
	return Webhook{}
}

// FactsIn returns the facts of a Refusal among the conditions of a Cluster.
func FactsIn(all []metav1.Condition) []metav1.Condition {
	return facts.Among(all, webhookFact, configurationFact)
}

// IgnorePatch is a strategic merge patch of its configuration, after which its failures refuse no request.
func (w Webhook) IgnorePatch() string {
	return fmt.Sprintf(`{"webhooks":[{"name":%q,"failurePolicy":"Ignore"}]}`, w.Name)
}
