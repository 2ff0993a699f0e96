// SPDX-License-Identifier: Apache-2.0

// Package podadmission reports a webhook of a workload cluster that blocks new Pods because it does not answer. Only a kubelet's log has
// the reason why its mirror Pods are missing.
package podadmission

import (
	"fmt"
	"regexp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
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

var (
	inRefusal = regexp.MustCompile(`failed calling webhook "([a-z0-9][-.a-z0-9]{0,252})"`)
	inMessage = regexp.MustCompile(`^webhook (\S+)(?: of (` + Mutating + `|` + Validating + `) ([a-z0-9]\S*))? `)
)

// Uncalled returns the name of the webhook that an API server has failed to call; empty for other answers.
func Uncalled(refusal string) string {
	if found := inRefusal.FindStringSubmatch(refusal); found != nil {
		return found[1]
	}
	return ""
}

// Refusal returns the Condition. It omits the error of the call, which can differ each time, because each new text costs a write.
func (w Webhook) Refusal() metav1.Condition {
	subject := "webhook " + w.Name
	if w.Configuration != "" {
		subject += " of " + w.Kind + " " + w.Configuration
	}
	return conditions.False(Condition, WebhookFailsReason,
		subject+" does not answer, so the cluster refuses new Pods, including add-ons and the mirror Pods of the control plane")
}

// In returns the webhook of a Refusal.
func In(refusal metav1.Condition) Webhook {
	if found := inMessage.FindStringSubmatch(refusal.Message); found != nil {
		return Webhook{found[1], found[2], found[3]}
	}
	return Webhook{}
}

// IgnorePatch is a strategic merge patch of its configuration, after which its failures refuse no request.
func (w Webhook) IgnorePatch() string {
	return fmt.Sprintf(`{"webhooks":[{"name":%q,"failurePolicy":"Ignore"}]}`, w.Name)
}
