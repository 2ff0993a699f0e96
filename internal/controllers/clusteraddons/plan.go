// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

const (
	// settledRecheck finds deleted objects of the kinds that are not watched.
	settledRecheck = 5 * time.Minute
	// waitRecheck is for images and volumes, and startRecheck for new CRDs and Nodes. They cause no events.
	waitRecheck, startRecheck = 10 * time.Second, time.Second
	// lackingTimeout covers a provider that assigns addresses, and a kubelet that has yet to list a delivered image.
	lackingTimeout = 5 * time.Minute
)

var clusterKind = clusterv1.GroupVersion.WithKind("Cluster")

// Status is empty: the Cluster's controller turns the report into the condition AddonsReady.
type Status struct{}

// Plan decides the writes for the add-ons of a Cluster.
func Plan(s Snapshot) plan.Plan[Status] { return plan.New(decide(s), Status{}) }

func decide(s Snapshot) plan.Decision {
	switch held := hold(s.Cluster); {
	case held != nil:
		return *held
	case s.ConnectionError != "": // the Cluster reports on its connection
		return plan.Wait(clusterv1.ConnectionDownReason, s.ConnectionError).AsPlanned().RecheckAt(s.Now.Add(waitRecheck))
	case s.ReadError != "":
		return plan.Wait(clusterv1.InspectionFailedReason, s.ReadError).RecheckAt(s.Now.Add(waitRecheck))
	case hasLostRecord(s):
		return plan.Wait("WaitingForSettings", "the Cluster has lost the record of its settings, which returns in a moment").RecheckAt(s.Now.Add(waitRecheck))
	}
	last, report := addons.ReportOf(s.Cluster), addons.Report{Request: addons.RequestOf(s.Cluster), Addons: map[string]addons.Entry{}}
	var actions, refused, healing []plan.Action
	recheck := settledRecheck
	steps := map[string]step{}
	steps[addons.Policies], steps[addons.Encryption] = planNetwork(s)
	for _, name := range startOrder {
		next, planned := steps[name]
		if !planned {
			next = planAddon(s, name)
		}
		if len(next.actions) > 0 {
			next.entry = addons.Entry{State: addons.Changing}
			if slices.ContainsFunc(next.actions, s.LastFailure.Of) {
				next.entry.Detail = addons.Excerpt(s.LastFailure.Action + ": " + s.LastFailure.Message)
			} else if last.Addons[name].State == addons.Changing {
				next.entry = last.Addons[name]
			}
		}
		// The engine stops at the first failure, which must not hold back the other add-ons.
		switch {
		case next.entry.Detail == "":
			actions = append(actions, next.actions...)
		case slices.ContainsFunc(next.actions, s.LastFailure.Of):
			refused = append(refused, next.actions...)
		default:
			refused = slices.Concat(next.actions, refused)
		}
		healing = append(healing, next.healing...)
		if next.entry.State != "" {
			report.Addons[name] = next.entry
		}
		recheck = min(recheck, cmp.Or(next.recheck, recheck))
	}
	// The report comes first: without it, nothing would remove the objects of a Cluster that loses its selection.
	actions = slices.Concat(writeReport(s.Cluster, report), actions, refused, healing)
	if len(actions) > 0 {
		return plan.Act("ChangingAddons", "", actions...)
	}
	return outcomeOf(s, report).RecheckAt(s.Now.Add(recheck))
}

// outcomeOf is for a plan without actions.
func outcomeOf(s Snapshot, report addons.Report) plan.Decision {
	open, last := report.In(addons.Queued, addons.Changing, addons.Lacking), outcomes.Of(s.Cluster.Status.Conditions, addons.Installer)
	message := "not installed yet: " + strings.Join(open, ", ")
	switch {
	case len(open) == 0:
		return plan.Converge("AddonsInstalled")
	case !slices.ContainsFunc(s.Nodes, func(node corev1.Node) bool { return addons.RunsPods(node.Spec.ProviderID) }): // as in memory
		return plan.Wait(addons.StartingReason, message).AsPlanned()
	case len(report.In(addons.Lacking)) == 0:
		return plan.Wait(addons.StartingReason, message)
	case last != nil && last.Reason == addons.LackingReason && (last.State == outcomes.Blocked || s.Now.Sub(last.LastTransitionTime.Time) >= lackingTimeout):
		return plan.Block(addons.LackingReason, report.Summary())
	}
	return plan.Wait(addons.LackingReason, report.Summary())
}

func writeReport(cluster *clusterv1.Cluster, report addons.Report) []plan.Action {
	const reason = "to report the state of the add-ons"
	text := report.Encode()
	switch text {
	case cluster.Annotations[addons.ReportAnnotation]:
		return nil
	case "":
		return []plan.Action{plan.RemoveAnnotation(clusterKind, cluster, addons.ReportAnnotation, reason)}
	}
	intent := plan.IntentFor(clusterKind, cluster)
	intent.SetAnnotations(map[string]string{addons.ReportAnnotation: text})
	return []plan.Action{plan.Apply{Object: intent, Reason: reason}}
}

// step is the plan for one add-on. Its entry holds when there are no actions.
type step struct {
	entry   addons.Entry
	actions []plan.Action
	// healing does not count as a change, which would make a ready cluster look as if it started, and a queued add-on as if it had begun.
	healing []plan.Action
	recheck time.Duration
}

func waitIn(state addons.State, detail string, recheck time.Duration) step {
	return step{entry: addons.Entry{State: state, Detail: detail}, recheck: recheck}
}

func planAddon(s Snapshot, name string) step {
	found, isDue := s.Addons[name]
	a := addon{Found: found, name: name, cluster: types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}, version: oldestVersion(s.Nodes)}
	if name == addons.LoadBalancer && nodeAddressesEnd(s, found) {
		if actions := a.leaveNodeAddresses(losses.OfAddon(s.Cluster, name)); len(actions) > 0 {
			return step{actions: actions}
		}
	}
	switch selected := addons.Selected(s.Cluster, name); {
	case !selected && !losses.Allowed(losses.OfAddon(s.Cluster, name)):
		return step{}
	case !selected && found.HasVolumes && found.runs():
		next := waitIn(addons.Retained, "it serves existing volumes, and is not the default for new ones", time.Minute)
		next.actions = a.install(parsed()[name]).actions
		next.healing = a.heal()
		return next
	case found.RivalPort != 0:
		return step{actions: []plan.Action{a.handOver()}}
	case !selected:
		return step{actions: a.remove("the Cluster does not select "+name, losses.OfAddon(s.Cluster, name))}
	case !isDue:
		return step{entry: addons.Entry{State: addons.Queued}, healing: a.layGroundwork(s), recheck: waitRecheck}
	case name == addons.Policies && found.Rival != "" && !nodesHaveStarted(s): // a ClusterResourceSet may still bring the network
		return waitIn(addons.Queued, "", waitRecheck)
	case found.Rival != "" && name != addons.Storage:
		if name == addons.Metrics { // the user's server may verify the kubelets' certificates, which the DaemonSet renews
			a.Objects = slices.DeleteFunc(slices.Clone(a.Objects), func(object metav1.PartialObjectMetadata) bool { return object.Kind == "DaemonSet" })
		}
		return step{entry: addons.Entry{State: addons.Aside, Detail: found.Rival}, actions: a.remove(found.Rival, plan.Nothing), recheck: time.Minute}
	case runsOnOtherProvider(s) && !found.runs():
		// Not Lacking, which would stop the waves of settings for a mixed fleet.
		return waitIn(addons.Aside, addons.FeatureOf(name).CheckCluster(s.Cluster).Error(), time.Minute)
	case found.ImagesUnknown:
		return waitIn(addons.Queued, "", startRecheck)
	case found.MissingImage != "":
		return step{entry: addons.Entry{State: addons.Lacking, Detail: found.MissingImage, NoImage: true}, recheck: waitRecheck}
	case name == addons.Policies:
		return a.install(a.manifestOf(name))
	case name != addons.LoadBalancer:
		return a.installOptional(a.manifestOf(name))
	case addons.OnNodeAddresses(s.Cluster):
		return a.serveNodeAddresses(s)
	}
	if problem := poolProblem(s); problem.entry.State != "" {
		return problem
	}
	ranges, _ := addons.ParseRanges(addons.Addresses(s.Cluster)) // poolProblem has checked them
	return a.installOptional(slices.Concat(parsed()[name], pool(ranges, announcers(s))))
}

// poolProblem returns the wait for addresses that MetalLB can use; zero if the Cluster has them.
func poolProblem(s Snapshot) step {
	if addons.Addresses(s.Cluster) == "" {
		return waitIn(addons.Lacking, "it has no addresses; set loadBalancer.addresses or "+effective.NodeAddresses+" in ClusterSettings", 0)
	}
	ranges, err := addons.ParseRanges(addons.Addresses(s.Cluster))
	if err != nil {
		return waitIn(addons.Lacking, fmt.Sprintf("annotation %s: %s", addons.AddressesAnnotation, err), 0)
	}
	// The commands check the annotation. A Service with the address of a Node would take its traffic.
	if node := nodeWithin(s.Nodes, ranges); node != "" && !effective.Of(s.Cluster).Addresses.Annotated {
		return waitIn(addons.Lacking, "loadBalancer.addresses has the address of Node "+node+"; leave it out", waitRecheck)
	}
	return step{}
}

// runsOnOtherProvider is false for Hosts in the cluster of another provider.
func runsOnOtherProvider(s Snapshot) bool {
	return features.OfOtherProvider(s.Cluster.Spec.InfrastructureRef.Kind) &&
		!slices.ContainsFunc(s.Nodes, func(node corev1.Node) bool { return strings.HasPrefix(node.Spec.ProviderID, hosts.ProviderIDPrefix) })
}

func nodeWithin(nodes []corev1.Node, ranges []addons.Range) string {
	for _, node := range nodes {
		for _, address := range node.Status.Addresses {
			if own, _ := addons.ParseRanges(address.Address); len(own) > 0 && slices.ContainsFunc(ranges, own[0].Overlaps) {
				return node.Name
			}
		}
	}
	return ""
}
