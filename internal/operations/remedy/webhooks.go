// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	"github.com/slipway-project/slipway/internal/model/podadmission"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

func (a Advisor) forWebhook(cause diagnosis.Problem) []Suggestion {
	webhook := podadmission.In(cause.Condition)
	steps, kind := []Suggestion{advice("bring back the server that the webhook calls:")}, strings.ToLower(webhook.Kind)
	if kind == "" {
		return append(steps, a.runInWorkload("get mutatingwebhookconfigurations,validatingwebhookconfigurations -o yaml")...)
	}
	steps = append(steps, a.runInWorkload("get %s %s -o yaml", kind, webhook.Configuration)...)
	patch := a.runInWorkload("patch %s %s -p %s", kind, webhook.Configuration, webhook.IgnorePatch())
	return append(steps, advice("or admit Pods without its checks and changes while it is down; set Fail again afterwards:"), patch[len(patch)-1])
}
