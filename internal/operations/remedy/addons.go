// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

func (a Advisor) forAddons(cause diagnosis.Problem) []Suggestion {
	trouble := addons.TroubleIn(cause.Condition.Message)
	inWorkload := func(text, arguments string, values ...any) []Suggestion {
		return append([]Suggestion{advice(text)}, a.runInWorkload(arguments, values...)...)
	}
	// then leaves out the command that gets the kubeconfig.
	then := func(text, arguments string) []Suggestion {
		return slices.Delete(inWorkload(text, arguments, trouble.Pod), 1, 2)
	}
	switch {
	case a.Tree.Cluster == nil:
		return nil
	case cause.Condition.Reason == addons.WaitingForImagesReason:
		return []Suggestion{advice("the provider is delivering the images; the old add-ons run until then")}
	case cause.Condition.Reason == "AddonImagesNotDelivered":
		return a.forUndeliveredImages(cause)
	case cause.Condition.Type == addons.UpToDateCondition:
		return []Suggestion{advice("make one of the changes that the root cause names; for the control plane:"), a.edit(cause.Object)}
	case cause.Condition.Reason == addons.NodeSilentReason:
		return inWorkload("start the machine of that Node, or delete the Node if its machine is gone:", "describe node %s", trouble.Node)
	case trouble.Pod == "" && cause.NeedsAction:
		return inWorkload("correct or remove the webhook, policy or quota that refuses the Pods:", "-n kube-system get events --field-selector reason=FailedCreate")
	case trouble.Pod == "":
		return inWorkload("Pods need some seconds to start; to see them:", "-n kube-system get pods -o wide")
	}
	steps := inWorkload("read the events of the Pod:", "-n kube-system describe pod %s", trouble.Pod)
	switch {
	case trouble.Node == "":
		return append(steps, advice("add a worker, or make a Node schedulable for it"))
	case strings.HasPrefix(trouble.Cause, addons.ImageMissing):
		return append(steps, then("correct the image's name, or provide the image in the registry or on Node "+trouble.Node+"; then end the kubelet's back-off:",
			"-n kube-system delete pod %s --ignore-not-found")...)
	}
	return append(steps, then("and its log, if it has started; it recovers when the cause is removed:", "-n kube-system logs %s --tail 20")...)
}

func (a Advisor) forUndeliveredImages(cause diagnosis.Problem) []Suggestion {
	inspect := []Suggestion{advice("the old add-ons continue to run, and the provider continues to try; conditions and events show why a delivery fails:")}
	skip := []Suggestion{advice("or upgrade these workers; or, if they can pull the images from a registry, skip the delivery:")}
	_, names, _ := strings.Cut(cause.Condition.Message, " Machine ")
	named := strings.Fields(strings.ReplaceAll(names, ",", " "))
	for _, machine := range a.Tree.Machines {
		if ref := machine.Spec.InfrastructureRef; slices.Contains(named, machine.Name) {
			kind, namespace := strings.ToLower(ref.Kind), operations.NamespaceFlag(machine.Namespace)
			inspect = append(inspect, run("kubectl describe %s %s%s", kind, ref.Name, namespace))
			skip = append(skip, run("kubectl annotate --overwrite %s %s%s %s=%s",
				kind, ref.Name, namespace, addons.ImagesAnnotation, a.Tree.ControlPlane.DesiredVersion()))
		}
	}
	return append(inspect, skip...)
}
