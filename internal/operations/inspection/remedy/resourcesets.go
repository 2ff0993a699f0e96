// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (a Advisor) forResourceSet(cause diagnosis.Problem) []Suggestion {
	if !cause.NeedsAction {
		return whyAwaited(cause)
	}
	if cause.Condition.Reason == addonsv1.WrongSecretTypeReason {
		return []Suggestion{advice("the type of a Secret cannot change; create it again with the type " + string(addonsv1.ClusterResourceSetSecretType))}
	}
	steps := []Suggestion{advice("correct or create the resource that the root cause names:")}
	if resource := cause.Outcome.Awaited; resource.Name != "" {
		steps = append(steps, run("kubectl edit %s %s%s", strings.ToLower(resource.Kind), resource.Name, operations.NamespaceFlag(cause.GetNamespace())))
	}
	return append(steps, advice("or remove it from the set:"), a.edit(cause.Object))
}
