// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// forOtherProvider returns nil unless the cloud refuses a request, or the provider reports nothing.
func (a Advisor) forOtherProvider(cause diagnosis.Problem) (steps []Suggestion) {
	const retries = "the provider tries again, after pauses that grow to several minutes"
	switch refusal, _ := diagnosis.RefusalIn(cause.Object, cause.Condition.Message); refusal {
	case foreign.BadCredentials:
		steps = a.newCredentials("export the provider's variables with valid credentials, and apply them:")
	case foreign.NoRights:
		steps = append([]Suggestion{advice("grant the right in the cloud; " + retries)},
			a.newCredentials("or export the provider's variables with other credentials, and apply them:")...)
	case foreign.NoImage:
		steps = a.editGroup(cause, "choose a Kubernetes version that has an image, the same for the control plane and the workers; "+
			"or copy the machine template under a new name, name an image in it, and refer to the copy")
	case foreign.OverQuota:
		steps = append([]Suggestion{advice("raise the quota or free resources in the cloud; " + retries)},
			a.editGroup(cause, "or ask for fewer machines, or refer to a new machine template with a smaller type")...)
	case foreign.NoCapacity:
		steps = append([]Suggestion{advice("wait; " + retries)},
			a.editGroup(cause, "or choose another failure domain, or refer to a new machine template with another type")...)
	default:
		if !a.awaitsSilentProvider(cause) {
			return nil
		}
		name := cmp.Or(a.Tree.Provider.Name, "infrastructure-"+a.providerName())
		steps = []Suggestion{
			advice("check that its provider runs:"), run("slipway provider list"),
			advice("a failed login may show only in its log: $SLIPWAY_HOME/logs/" + name + ".log beside slipway up, and otherwise that of its Pod"),
		}
	}
	if cause.Condition.Reason == clusterv1.TerminalFailureReason {
		steps = slices.DeleteFunc(steps, func(s Suggestion) bool { return strings.HasPrefix(s.Text, "wait; ") })
		steps[0].Text = strings.TrimSuffix(steps[0].Text, "; "+retries)
		steps = append(steps, a.forTerminalFailure(cause)...)
	}
	return append(steps, describe(cause))
}

func (a Advisor) awaitsSilentProvider(cause diagnosis.Problem) bool {
	if infra := a.Tree.InfraMachines[cause.GetName()]; infra != nil && cause.Kind == clusterv1.MachineKind {
		object := clustertree.Of(infra)
		return cause.Condition.Reason == clusterv1.InspectionFailedReason && infra.ProviderID() == "" && diagnosis.IsOfOtherProvider(object)
	}
	return cause.Condition.Reason == diagnosis.NotReportedReason && diagnosis.IsOfOtherProvider(cause.Object)
}

// providerName follows the convention of providers if the CRD was not read.
func (a Advisor) providerName() string {
	if name := a.Tree.Provider.Name; name != "" {
		return strings.TrimPrefix(name, "infrastructure-")
	}
	if a.Tree.Infrastructure == nil {
		return "NAME"
	}
	return strings.ToLower(strings.TrimSuffix(strings.TrimSuffix(a.Tree.Infrastructure.GetKind(), "Cluster"), "Managed"))
}

// newCredentials names the version, because the command would otherwise look for the newest one.
func (a Advisor) newCredentials(text string) []Suggestion {
	steps := []Suggestion{advice(text), run("slipway provider upgrade %s", a.providerName()+":"+cmp.Or(a.Tree.Provider.Version, "VERSION"))}
	if a.Tree.Infrastructure == nil {
		return steps
	}
	// The identity of AWS's controller uses these variables. Any other has a Secret or a role of its own.
	identity, _, _ := unstructured.NestedStringMap(a.Tree.Infrastructure.Object, "spec", "identityRef")
	if identity["name"] != "" && !strings.HasSuffix(identity["kind"], "ControllerIdentity") {
		own := advice(fmt.Sprintf("the cluster logs in with %s %s; correct that, or its Secret", cmp.Or(identity["kind"], "the identity"), identity["name"]))
		steps[0].Text = "if that builds on the provider's own credentials, export its variables with valid ones, and apply them:"
		return append([]Suggestion{own}, steps...)
	}
	return steps
}

// editGroup edits the control plane, MachineDeployment or MachinePool of an object. It returns nothing for an object of the whole cluster.
func (a Advisor) editGroup(cause diagnosis.Problem, text string) []Suggestion {
	var group *clustertree.Object
	const deepest = 3 // from an infrastructure machine to its MachineDeployment
	for i, owner := 0, a.Tree.ControllerOf(cause); i < deepest && owner != nil && owner.Kind != clusterv1.ClusterKind; i++ {
		group, owner = owner, a.Tree.ControllerOf(owner)
	}
	if group == nil {
		return nil
	}
	return []Suggestion{advice(text + ":"), a.editSpec(*group)}
}

// forNodeStart returns nil unless a Node waits for a cloud controller or a Pod network.
func (a Advisor) forNodeStart(cause diagnosis.Problem) (steps []Suggestion) {
	if a.Tree.Cluster == nil {
		return nil
	}
	var missing []string
	for _, wait := range cause.StartWaits() {
		switch {
		case wait.Pod != "":
			steps = append(steps, a.forStartPod(wait)...)
		case wait.Part == nodestart.CloudController:
			missing = append(missing, "your cloud's controller, whose Pod must use the host's network and tolerate that taint")
		default:
			missing = append(missing, "a Pod network such as Calico or Cilium")
		}
	}
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	if len(missing) > 0 {
		text := "unless a chart is still being installed, apply a HelmChartProxy for "
		steps = append(steps, advice(text+strings.Join(missing, ", and one for ")+"; see docs/guides/charts.md#pod-network-and-cloud-controller:"),
			run("slipway apply -f FILE%s", namespace),
			advice("if it exists, check that it selects the Cluster:"), run("kubectl get helmchartproxies,helmreleaseproxies%s", namespace))
		for _, release := range a.Tree.Releases {
			if ready, _ := release.Condition(clusterv1.ReadyCondition); ready != nil && ready.Reason == helmv1.WaitingForDependencyReason {
				steps = append(steps, advice("if HelmChartProxy "+charts.ChartOf(release)+" is needed for that, remove its dependsOn: the other chart waits for Nodes"))
			}
		}
	}
	if at := slices.IndexFunc(steps, func(s Suggestion) bool { return s == a.runInWorkload("")[0] }); at >= 0 {
		// Two Pods need one kubeconfig.
		steps = append(steps[:at+1:at+1], slices.DeleteFunc(slices.Clone(steps[at+1:]), func(s Suggestion) bool { return s == steps[at] })...)
	}
	return steps
}

// forStartPod does not suggest kubectl logs for a Node without a cloud controller, to which the API server has no address.
func (a Advisor) forStartPod(wait nodestart.Wait) []Suggestion {
	if strings.HasPrefix(wait.Pod, addons.Network) && wait.Fault.LacksImage() {
		return append(a.adviseInWorkload("the image of Slipway's Pod network is in no registry; remove the label cni from the Cluster, and that network:",
			"-n %s delete daemonset %s", wait.Namespace, addons.Network),
			advice("then apply a HelmChartProxy for a Pod network such as Calico or Cilium; see docs/guides/charts.md#pod-network-and-cloud-controller"))
	}
	steps := a.adviseInWorkload("read the events of the Pod:", "-n %s describe pod %s", wait.Namespace, wait.Pod)
	const log = "read its log in /var/log/pods on its node, and "
	switch {
	case wait.Fault == nodestart.Starting:
		return steps
	case wait.Fault.LacksImage():
		return append(steps, advice("correct the image in the values of its chart or in its manifest, or let the nodes reach its registry"))
	case wait.Fault == addons.Unschedulable:
		return append(steps, advice("let it tolerate the taints of a new Node: "+nodestart.Taint+", "+corev1.TaintNodeNotReady+" and that of the control plane"))
	case wait.Part == nodestart.CloudController:
		return append(steps, advice(log+"correct its settings, or the rights of its machine in the cloud"))
	}
	return append(steps, advice(log+"correct its settings, such as the range of the Pods"))
}
