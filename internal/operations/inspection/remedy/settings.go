// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"regexp"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// awaitedCluster finds the command in the message of settings that wait for the health of a Cluster.
var awaitedCluster = regexp.MustCompile(`^waiting for Cluster ([-.a-z0-9]+), `)

func (a Advisor) forSettings(cause diagnosis.Problem) []Suggestion {
	namespace, c := operations.NamespaceFlag(cause.GetNamespace()), cause.Condition
	switch awaited := awaitedCluster.FindStringSubmatch(c.Message); {
	case cause.Kind != settings.Kind.Kind:
		return []Suggestion{advice("correct the settings that the cause names:"), run("kubectl get clustersettings%s -o yaml", namespace)}
	case awaited != nil:
		return []Suggestion{run("slipway why cluster/%s%s", awaited[1], namespace)}
	case c.Reason == configv1.NoClustersReason:
		return []Suggestion{advice("compare the selection with the Clusters:"), run("kubectl get clusters --show-labels%s", namespace), a.edit(cause.Object)}
	case c.Reason == waves.StoppedReason:
		return []Suggestion{advice("if the change is sound, run the command in the root cause; otherwise correct it:"), a.edit(cause.Object)}
	case cause.NeedsAction:
		return []Suggestion{advice("correct the settings in their file, or here:"), a.edit(cause.Object)}
	}
	return []Suggestion{run("kubectl get clustersettings %s%s --watch", cause.GetName(), namespace)}
}
