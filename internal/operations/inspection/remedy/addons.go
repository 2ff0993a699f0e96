// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (a Advisor) forAddons(cause diagnosis.Problem) []Suggestion {
	trouble := addons.FindingIn(cause.Facts)
	owner, inWorkload := addons.WorkloadOf(trouble.Addon), a.adviseInWorkload
	then := func(text, arguments string) []Suggestion {
		return []Suggestion{advice(text), a.nextInWorkload(arguments, owner.Namespace, trouble.Pod)}
	}
	switch {
	case a.Tree.Cluster == nil:
		return nil
	case cause.Condition.Reason == addons.WaitingForImagesReason:
		return []Suggestion{advice("the provider is delivering the images; the old add-ons run until then")}
	case cause.Condition.Reason == addons.ImagesNotDeliveredReason:
		return a.forUndeliveredImages(cause)
	case cause.Condition.Type == addons.UpToDateCondition:
		return []Suggestion{advice("make one of the changes that the root cause names; for the control plane:"), a.edit(cause.Object)}
	case trouble.Absence != "":
		return a.forAbsentAddon(trouble.Addon, trouble.Absence)
	case cause.Condition.Reason == addons.NetworkFailingReason && trouble.Node != "":
		return a.forNetworkReport(trouble.Trouble)
	case cause.Condition.Reason == addons.NotServingReason && trouble.NodeSilent:
		return inWorkload("Kubernetes replaces the Pod after its eviction timeout; to replace it now:",
			"-n %s delete pod %s --wait=false --ignore-not-found", owner.Namespace, trouble.Pod)
	case cause.Condition.Reason == addons.NodeSilentReason && trouble.Node != "":
		return inWorkload("start the machine of that Node, or delete the Node if its machine is gone:", "describe node %s", trouble.Node)
	case trouble.Fault == addons.NoOwnImage && owner.Of != "" && addons.Selected(a.Tree.Cluster, owner.Of):
		return []Suggestion{advice("deliver the images of the add-ons to the nodes:"),
			run("slipway addons enable %s %s%s", a.Tree.Cluster.Name, owner.Of, operations.NamespaceFlag(a.Tree.Cluster.Namespace))}
	case trouble.Pod == "" && len(addons.ReportOf(a.Tree.Cluster).In(addons.Queued, addons.Changing)) > 0 && owner.Name == "":
		return a.listAddons("the controllers write the add-ons when the Nodes are Ready; if the cluster refuses an object, correct the webhook, policy or quota:")
	case trouble.Pod == "" && trouble.Addon != "" && cause.NeedsAction:
		return a.forRefusedPods(owner)
	case trouble.Pod == "":
		return inWorkload("Pods need some seconds to start; to see them:", "get pods --all-namespaces -o wide")
	}
	steps := inWorkload("read the events of the Pod:", "-n %s describe pod %s", owner.Namespace, trouble.Pod)
	switch {
	case trouble.Node == "":
		return append(steps, advice("add a worker, or make a Node schedulable for it"))
	case trouble.Fault.LacksImage():
		return append(steps, then("correct the image's name, or provide the image in the registry or on Node "+trouble.Node+"; then end the kubelet's back-off:",
			"-n %s delete pod %s --ignore-not-found")...)
	case trouble.Fault == addons.NoConfigMap && owner.Of == "":
		return append(steps, a.reinstallAddon("create its ConfigMap again", owner.Name)...)
	case owner.Name == addons.CoreDNS && trouble.Fault == addons.Exits && cause.NeedsAction: // it refuses its configuration
		return slices.Concat(steps, then("and its log:", "-n %s logs %s --tail 20"), a.forCorefile())
	}
	return append(steps, then("and its log, if it has started; it recovers when the cause is removed:", "-n %s logs %s --tail 20")...)
}

// AddonNotes explain the selected add-ons that are not installed, which do not keep a cluster from being ready.
func AddonNotes(cluster metav1.Object) (notes []string) {
	report := addons.ReportOf(cluster)
	for _, name := range report.In(addons.Lacking) {
		entry, given := report.Addons[name], effective.Of(cluster)
		note := fmt.Sprintf("The add-on %s is not installed: %s.", name, entry.Detail)
		command := shell.Command("slipway addons enable %s %s%s", cluster.GetName(), name, operations.NamespaceFlag(cluster.GetNamespace()))
		// Apart from images, the command can only give addresses, and would override a file with them. For a file, the detail has the step.
		switch {
		case entry.NoImage:
			note += " Install it with: " + command
		case name == addons.Encryption:
			note = "The encryption of the Pod network is not complete: " + entry.Detail + ". It continues when that is corrected."
		case given.Addresses.Annotated, given.Addons.Annotated && !given.Addresses.IsSet():
			note += " To give it free addresses with a command: " + command + " --load-balancer-addresses FIRST-LAST"
		}
		notes = append(notes, note)
	}
	return notes
}

func (a Advisor) forUndeliveredImages(cause diagnosis.Problem) []Suggestion {
	inspect := []Suggestion{advice("the old add-ons continue to run, and the provider continues to try; conditions and events show why a delivery fails:")}
	skip := []Suggestion{advice("or upgrade these workers; or, if they can pull the images from a registry, skip the delivery:")}
	for _, named := range addons.UndeliveredImages.In(cause.Facts) {
		if infra := a.Tree.InfraMachines[named.Subject.Name]; infra != nil {
			kind, name, namespace := strings.ToLower(infra.GetKind()), infra.GetName(), operations.NamespaceFlag(infra.GetNamespace())
			inspect = append(inspect, run("kubectl describe %s %s%s", kind, name, namespace))
			skip = append(skip, run("kubectl annotate --overwrite %s %s%s %s=%s", kind, name, namespace, addons.ImagesAnnotation, a.Tree.ControlPlane.DesiredVersion()))
		}
	}
	return append(inspect, skip...)
}
