// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// startOrder puts the add-ons first whose Pods take longest.
var startOrder = []string{addons.Policies, addons.Encryption, addons.Metrics, addons.LoadBalancer, addons.Storage}

// groundworkKinds need no Node. Only Pods use them.
var groundworkKinds = []string{
	"Namespace", addons.CRDKind.Kind, "ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ConfigMap", "Secret", "Service",
}

// splitGroundwork returns the writes of a first installation that need no Node, in two groups, and the others in their order.
func (a addon) splitGroundwork(actions []plan.Action) (groundwork, others []plan.Action) {
	var first, second []plan.Action
	for _, action := range actions {
		_, isPatch := action.(plan.Patch)
		switch kind := action.Target().Kind; {
		case action.Verb() == "delete" || !slices.Contains(groundworkKinds, kind):
			others = append(others, action)
		case kind == "Namespace", kind == addons.CRDKind.Kind && !isPatch:
			first = append(first, action)
		default:
			second = append(second, action)
		}
	}
	if a.FreshKey != "" {
		second = append(second, plan.Create{
			Object: parse(manifests.SpeakersKey(a.FreshKey))[0], Cluster: a.cluster, Reason: "the speakers would wait for MetalLB's controller to create it",
		})
	}
	return slices.Concat(plan.Together(first...), plan.Together(second...)), others
}

// installOptional is install for the add-ons whose objects depend on each other only by their kinds.
func (a addon) installOptional(objects []*unstructured.Unstructured) step {
	next := a.install(objects)
	if !a.runs() {
		groundwork, others := a.splitGroundwork(next.actions)
		next.actions = slices.Concat(groundwork, others)
	}
	return next
}

// layGroundwork writes the objects that need no Node, for an add-on that would be installed if the Nodes were Ready.
func (a addon) layGroundwork(s Snapshot) []plan.Action {
	found, isKnown := s.Queued[a.name]
	if !isKnown || found.Rival != "" || found.ImagesUnknown || found.MissingImage != "" {
		return nil
	}
	if a.name == addons.LoadBalancer && (addons.OnNodeAddresses(s.Cluster) || poolProblem(s).entry.State != "") {
		return nil
	}
	a.Found = found
	groundwork, _ := a.splitGroundwork(a.install(parsed()[a.name]).actions)
	return groundwork
}
