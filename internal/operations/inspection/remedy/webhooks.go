// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (a Advisor) forWebhook(cause diagnosis.Problem) []Suggestion {
	webhook := podadmission.In(cause.Facts)
	steps, kind := []Suggestion{advice("bring back the server that the webhook calls:")}, strings.ToLower(webhook.Kind)
	if kind == "" {
		return append(steps, a.runInWorkload("get mutatingwebhookconfigurations,validatingwebhookconfigurations -o yaml")...)
	}
	steps = append(steps, a.runInWorkload("get %s %s -o yaml", kind, webhook.Configuration)...)
	return append(steps, advice("or admit Pods without its checks and changes while it is down; set Fail again afterwards:"),
		a.nextInWorkload("patch %s %s -p %s", kind, webhook.Configuration, webhook.IgnorePatch()),
		advice(refusedPodsWait+"; kubectl rollout restart of their workload ends the wait"))
}

// refusedPodsWait describes the back-off of kube-controller-manager, which reaches its limit within seconds.
const refusedPodsWait = "after that, Kubernetes waits up to 17 minutes before it creates refused Pods again"

func (a Advisor) forRefusedPods(owner addons.Workload) []Suggestion {
	steps := a.adviseInWorkload("correct or remove the webhook, policy or quota that has refused the Pods:",
		"-n %s get events --field-selector reason=FailedCreate", owner.Namespace)
	if owner.Name == "" {
		return steps
	}
	kind := "deployment"
	if owner.DaemonSet {
		kind = "daemonset"
	}
	return append(steps, advice(refusedPodsWait+"; to create them now:"), a.nextInWorkload("-n %s rollout restart %s %s", owner.Namespace, kind, owner.Name))
}
