// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// IsAboutAddons selects the conditions that only AddonProblems returns. Restores, rotations and rollouts continue in spite of them.
func IsAboutAddons(condition metav1.Condition) bool {
	return condition.Type == addons.ReadyCondition || condition.Type == addons.UpToDateCondition
}

// AddonProblems returns the problems of the Pod network, kube-proxy, CoreDNS and the selected add-ons.
func AddonProblems(tree clustertree.Tree) (list []Problem) {
	if tree.Cluster == nil || tree.Cluster.DeletionTimestamp != nil {
		return nil
	}
	for _, object := range append(objects(tree.ControlPlane), clustertree.OfCluster(tree.Cluster)) {
		if c := findCondition(object.Conditions, IsAboutAddons); c != nil && IsAbnormal(*c) && c.Reason != addons.ForbiddenReason {
			blocked := c.Type == addons.UpToDateCondition && c.Reason != addons.WaitingForImagesReason
			list = append(list, Problem{Object: object, Condition: *c, NeedsAction: blocked || staysDown(object, *c)})
		}
	}
	return ActionFirst(list)
}

// ServiceRefusedReason marks a Service that the load balancer on the nodes' addresses leaves without an address.
const ServiceRefusedReason = "ServiceRefused"

// refusedServices is no part of AddonsReady, because one tenant's Service must not hold back rollouts and waves.
func refusedServices(object clustertree.Object) []Problem {
	if object.Kind != clusterv1.ClusterKind || object.GetDeletionTimestamp() != nil {
		return nil
	}
	if warning := addons.ReportOf(object).Addons[addons.LoadBalancer].Warning; warning != "" {
		return []Problem{{Object: object, Condition: conditions.False("ServicesHaveAddresses", ServiceRefusedReason, warning), NeedsAction: true}}
	}
	return nil
}

// staysDown is false for an outage that Kubernetes ends by starting other Pods.
func staysDown(cluster clustertree.Object, ready metav1.Condition) bool {
	return addons.IsOutage(ready.Reason) && (ready.Reason != addons.NotServingReason || addons.FindingIn(cluster.Facts).Absence != "")
}

// LacksAddons reports whether the add-ons of a cluster fail, or are not ready although it is available.
func LacksAddons(cluster *clusterv1.Cluster) bool {
	ready := conditions.Find(cluster.Status.Conditions, addons.ReadyCondition)
	return ready != nil && ready.Status == metav1.ConditionFalse &&
		(addons.IsOutage(ready.Reason) || conditions.HasStatus(cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue))
}

// slowStart is the time that a cloud controller or a Pod network may still need when it is reported as missing. An operator, as that of
// Calico, creates the Pods only after it has started, and kube-proxy waits a minute for the address of its Node.
const slowStart = 6 * time.Minute

// Lag is the time for which a problem can outlast its cause: a Pod is ready only at its next probe, and providers and Helm repeat failed
// requests after pauses.
func (p Problem) Lag() time.Duration {
	switch refusal, _ := RefusalIn(p.Object, p.Condition.Message); {
	case lacksStart(p.Condition), refusal == foreign.NoCapacity:
		return slowStart
	case IsAboutAddons(p.Condition), refusal != "", clustertree.IsOfCharts(p.Kind):
		return addons.QuietPeriod
	}
	return 0
}

// AddonSteps returns the step that is done when the add-ons run in the version of the control plane. There is none for clusters
// without add-ons, in memory, or under controllers that do not report them.
func AddonSteps(tree clustertree.Tree) []Step {
	const title, starting = "Add-ons", "waiting for their Pods to start"
	ready := conditions.Find(tree.Cluster.Status.Conditions, addons.ReadyCondition)
	switch problems := AddonProblems(tree); {
	case ready == nil || ready.Reason == addons.NoneReason:
		return nil
	case ready.Reason == addons.ForbiddenReason || ready.Reason == addons.NodeSilentReason:
		return []Step{{Title: title + " are not awaited (" + ready.Message + ")", Done: true}}
	case ready.Reason == addons.LackingReason:
		return []Step{{Title: title + " are incomplete (" + ready.Message + "); see: slipway addons enable --help", Done: true}}
	case len(problems) > 0 && !problems[0].NeedsAction:
		return []Step{{Title: title, Detail: starting, Cause: problems[0].Condition.Message}}
	case len(problems) > 0:
		return []Step{{Title: title, Detail: problems[0].Condition.Message}}
	}
	return []Step{{Title: title, Done: ready.Reason != addons.UpgradePendingReason, Detail: starting, Cause: ready.Message}}
}

// withAddons makes the add-ons the root cause if nothing else is wrong, or if only they need action: a network Pod that
// fails is the reason why its Node is not ready.
func (a analysis) withAddons(start clustertree.Object, chain Chain) Chain {
	problems := AddonProblems(a.Tree)
	if len(problems) == 0 {
		return chain
	}
	return a.insteadOf(start, chain, problems[0], staysDown(problems[0].Object, problems[0].Condition))
}

// insteadOf makes a problem that no owner waits for the root cause, if there is no other, or if it is lasting and no other needs action.
func (a analysis) insteadOf(start clustertree.Object, chain Chain, problem Problem, lasting bool) Chain {
	others := chain.AlsoNotReady
	if len(chain.Problems)+len(others) > 0 && (!lasting || a.otherNeedsAction(start, chain)) {
		return chain
	}
	if last := len(chain.Problems) - 1; last > 0 {
		others = append([]string{chain.Problems[last].String()}, others...)
	}
	return Chain{Problems: []Problem{problem}, AlsoNotReady: others}
}

// otherNeedsAction reports whether etcd, a part of the object or a problem of its chain needs action.
func (a analysis) otherNeedsAction(start clustertree.Object, chain Chain) bool {
	return withoutEtcd(start) != nil || slices.ContainsFunc(a.children(start), a.needsActionBelow) ||
		slices.ContainsFunc(chain.Problems, func(p Problem) bool { return p.NeedsAction })
}
