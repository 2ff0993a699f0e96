// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (a Advisor) forSettings(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	switch awaited := whyAwaited(cause); {
	case cause.Kind != configv1.ClusterSettingsKind:
		return []Suggestion{advice("correct the settings that the cause names:"), run("kubectl get clustersettings%s -o yaml", namespace)}
	case awaited != nil:
		return awaited
	case cause.NeedsAction:
		return []Suggestion{advice("correct the settings in their file, or here:"), a.edit(cause.Object)}
	}
	return []Suggestion{run("kubectl get clustersettings %s%s --watch", cause.GetName(), namespace)}
}

// forRemoval is for the object that the controllers create in place of deleted settings. An edit of it changes no Cluster.
func forRemoval(cause diagnosis.Problem) []Suggestion {
	return []Suggestion{
		advice("to take the removal back, apply ClusterSettings " + cause.GetAnnotations()[settings.ResetsAnnotation] + " again; to follow it:"),
		run("kubectl get clustersettings%s --watch", operations.NamespaceFlag(cause.GetNamespace())),
	}
}
