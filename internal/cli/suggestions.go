// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// suggestion is a command to run next, or an explanation of the commands after it.
type suggestion struct {
	text    string
	command bool
}

// MarshalJSON returns the text only.
func (s suggestion) MarshalJSON() ([]byte, error) { return json.Marshal(s.text) }

func advice(text string) suggestion { return suggestion{text: text} }

// run returns a command. It quotes string values like shellCommand.
func run(format string, values ...any) suggestion {
	return suggestion{text: shellCommand(format, values...), command: true}
}

// advisor suggests next steps for root causes.
type advisor struct {
	tree clustertree.Tree
	// managementID is a part of container names; empty if unknown.
	managementID string
	// readTemplate reads referenced objects; nil without access to the management cluster.
	readTemplate templateReader
}

// adviser returns the next steps for a root cause.
type adviser = func(advisor, diagnosis.Problem) []suggestion

// advisersByReason handle condition reasons that mean the same for all kinds.
var advisersByReason = map[string]adviser{
	clusterv1.PausedReason:                advisor.forPause,
	clusterv1.ObjectDoesNotExistReason:    advisor.forMissingReference,
	clusterv1.ObjectDeletedReason:         advisor.forDeletedReference,
	clusterv1.WaitingForReplicasSetReason: advisor.forMissingReplicas,
	clusterv1.ConnectionDownReason:        advisor.forConnection,
	clusterv1.InspectionFailedReason:      advisor.forConnection,
	clusterv1.ProbeFailedReason:           advisor.forConnection,
	clusterv1.InPlaceUpdateFailedReason:   advisor.forFailedUpdate,
	clusterv1.ProviderUnavailableReason:   advisor.forProvider,
	clusterv1.WebhookUnavailableReason:    advisor.forProvider,
	clusterv1.TerminalFailureReason:       advisor.forTerminalFailure,
	"NotReported":                         advisor.forSilentProvider,
	machines.TemplateChangedReason:        advisor.forChangedTemplate,
	"ContainerEngineUnavailable":          advisor.forContainerEngine,
	"ImageNotAvailable":                   advisor.forMissingImage,
	"ContainerPaused":                     advisor.forPausedContainer,
	"NotAllowedByPolicy":                  advisor.forDockerPolicy,
	"InvalidPolicy":                       advisor.forDockerPolicy,
}

// advisersByKind handle all other reasons.
var advisersByKind = map[string]adviser{
	clustertree.MachineKind.Kind:            advisor.forMachine,
	clustertree.DockerMachineKind.Kind:      advisor.forContainer,
	clustertree.DevMachineKind.Kind:         advisor.forContainer,
	clustertree.DockerClusterKind.Kind:      advisor.forLoadBalancer,
	clustertree.DevClusterKind.Kind:         advisor.forLoadBalancer,
	clustertree.MachineHealthCheckKind.Kind: advisor.forHealthCheck,
}

// advisersByEvent handle the reasons of blocked objects in the events of their controllers.
var advisersByEvent = map[string]adviser{
	"TemplateNotAvailable": advisor.forMissingReference,
	"InvalidConfiguration": advisor.forBootstrapConfig,
	"InvalidSpec":          advisor.forWrongField, "InvalidTemplate": advisor.forWrongField, "InvalidMachineNaming": advisor.forWrongField,
	"InvalidStrategy": advisor.forWrongField, "InvalidVersion": advisor.forWrongField, "InvalidStartupJitter": advisor.forWrongField,
	"InvalidEndpoint": advisor.forWrongField, "EndpointDiffers": advisor.forWrongField, "SelectorChanged": advisor.forWrongField,
	"KubernetesVersionSkew": advisor.forWrongField, "KubeadmVersionSkew": advisor.forWrongField, "VersionDowngrade": advisor.forWrongField,
	"VersionSkipped": advisor.forWrongField, "SurgeNeeded": advisor.forWrongField, "TooManyReplicas": advisor.forWrongField,
	"CertificateMissing": advisor.forSecret, "InvalidCertificate": advisor.forSecret, "KubeconfigMissing": advisor.forSecret,
	"InvalidKubeconfig": advisor.forSecret, "KubeconfigNotRenewable": advisor.forSecret,
}

// suggest returns the next steps for a root cause.
func (a advisor) suggest(cause diagnosis.Problem) []suggestion {
	if cause.Condition.Type == clusterv1.SetAsideCondition {
		return []suggestion{advice("a crash is a defect in Slipway: please report it, with the object and the end of the log before the crash"), a.edit(cause.Object)}
	}
	if missing := a.missingReference(cause.Object); missing != nil && cause.Condition.Type != clusterv1.PausedCondition {
		return append(missing.suggestCreation(), a.edit(cause.Object))
	}
	if diagnosis.TopologyFailed(cause.Condition) {
		return []suggestion{advice("correct spec.topology, or refer to your own objects in spec.infrastructureRef and spec.controlPlaneRef:"), a.edit(cause.Object)}
	}
	var steps []suggestion
	if event := diagnosis.BlockedEvent(a.tree, cause.GetUID(), cause.Condition); event != nil && advisersByEvent[event.Reason] != nil {
		steps = advisersByEvent[event.Reason](a, cause) // more specific than the condition
	} else if event := diagnosis.FailureEvent(a.tree, cause.GetUID(), cause.Condition); event != nil && event.Reason == clusterv1.WebhookUnavailableReason {
		steps = a.forProvider(cause)
	} else if known := advisersByReason[cause.Condition.Reason]; known != nil {
		steps = known(a, cause)
	} else if cause.GetDeletionTimestamp() != nil {
		steps = a.forDeletion(cause)
	} else if known := advisersByKind[cause.Kind]; known != nil {
		steps = known(a, cause)
	}
	return append(steps, run("kubectl describe %s %s%s", kubectlResource(cause.Object), cause.GetName(), namespaceFlag(cause.GetNamespace())))
}

// kubectlResource returns the kind for kubectl, with its API group if other groups have the same kind.
func kubectlResource(object clustertree.Object) string {
	kind := strings.ToLower(object.Kind)
	if object.Kind == clustertree.ClusterKind.Kind || object.Kind == clustertree.MachineKind.Kind {
		return kind + "." + clusterv1.GroupVersion.Group
	}
	return kind
}

// userManagedObject returns the object that a user edits: for a MachineSet its MachineDeployment.
func (a advisor) userManagedObject(object clustertree.Object) clustertree.Object {
	if owner := a.tree.ControllerOf(object); owner != nil && object.Kind == clustertree.MachineSetKind.Kind {
		return *owner
	}
	return object
}

func (a advisor) edit(object clustertree.Object) suggestion {
	managed := a.userManagedObject(object)
	return run("kubectl edit %s %s%s", kubectlResource(managed), managed.GetName(), namespaceFlag(managed.GetNamespace()))
}

func (a advisor) forMissingReference(cause diagnosis.Problem) []suggestion {
	return []suggestion{advice("create the missing object, or correct the reference:"), a.edit(cause.Object)}
}

func (a advisor) forWrongField(cause diagnosis.Problem) []suggestion {
	return []suggestion{advice("correct the field that the root cause names:"), a.edit(cause.Object)}
}

func (a advisor) forDeletedReference(cause diagnosis.Problem) []suggestion {
	if cause.Kind == clustertree.MachineKind.Kind {
		return []suggestion{advice("the infrastructure of the Machine was deleted; replace the Machine:"), deleteMachine(cause.GetNamespace(), cause.GetName())}
	}
	return []suggestion{advice("restore the deleted object that it refers to, or delete the Cluster")}
}

func (a advisor) forFailedUpdate(cause diagnosis.Problem) []suggestion {
	return []suggestion{advice("the update in place failed; replace the Machine:"), deleteMachine(cause.GetNamespace(), cause.GetName())}
}

func (advisor) forProvider(diagnosis.Problem) []suggestion {
	return []suggestion{advice("check the providers:"), run("slipway provider list")}
}

func (advisor) forSilentProvider(diagnosis.Problem) []suggestion {
	return []suggestion{advice("if this lasts, check that its provider runs and is not switched off with --disable:"), run("slipway provider list"), run("slipway status")}
}

func (a advisor) forTerminalFailure(cause diagnosis.Problem) []suggestion {
	machine := &cause.Object
	if cause.Kind != clustertree.MachineKind.Kind {
		machine = a.tree.ControllerOf(cause.Object)
	}
	if machine == nil || machine.Kind != clustertree.MachineKind.Kind {
		return []suggestion{advice("the provider does not retry; correct the cause, then delete the object and create it again")}
	}
	return []suggestion{advice("the provider does not retry; correct the cause, then replace the Machine:"), deleteMachine(machine.GetNamespace(), machine.GetName())}
}

func deleteMachine(namespace, name string) suggestion {
	return run("kubectl delete machine.%s %s%s", clusterv1.GroupVersion.Group, name, namespaceFlag(namespace))
}

func (a advisor) forMissingReplicas(cause diagnosis.Problem) []suggestion {
	return []suggestion{
		advice("set the number of machines:"),
		run("kubectl scale %s %s%s --replicas=1", kubectlResource(cause.Object), cause.GetName(), namespaceFlag(cause.GetNamespace())),
	}
}

// forChangedTemplate suggests to replace the Machines that were created before a template changed.
func (a advisor) forChangedTemplate(cause diagnosis.Problem) []suggestion {
	managed := a.userManagedObject(cause.Object)
	name, namespace := managed.GetName(), namespaceFlag(managed.GetNamespace())
	if managed.Kind == clustertree.MachineSetKind.Kind {
		return []suggestion{
			advice("revert the template, or delete the older Machines one by one; the MachineSet replaces each:"),
			run("kubectl get machine.%s%s -l %s", clusterv1.GroupVersion.Group, namespace, clusterv1.MachineSetNameLabel+"="+machines.LabelValue(name)),
		}
	}
	return []suggestion{advice("revert the template, or replace the older Machines:"), run("slipway rollout restart %s/%s%s", strings.ToLower(managed.Kind), name, namespace)}
}

func (a advisor) forPause(cause diagnosis.Problem) []suggestion {
	object := &unstructured.Unstructured{Object: cause.Content()}
	if _, resume := pausedBy(object, a.tree.Cluster); resume != "" {
		return []suggestion{advice("resume it:"), {text: resume, command: true}}
	}
	return []suggestion{
		advice("resume it:"),
		run("kubectl annotate %s %s%s %s-", kubectlResource(cause.Object), cause.GetName(), namespaceFlag(cause.GetNamespace()), clusterv1.PausedAnnotation),
	}
}

// healthCheckAdvice explains why a MachineHealthCheck does not remediate.
var healthCheckAdvice = map[string]string{
	clusterv1.TooManyUnhealthyReason:            "too many machines are unhealthy for remediation; look for a common cause, or raise spec.remediation.triggerIf:",
	clusterv1.TooFewUnhealthyReason:             "fewer machines are unhealthy than spec.remediation.triggerIf.unhealthyInRange requires; lower it, or delete the machine yourself:",
	clusterv1.RemediationTemplateNotFoundReason: "create the missing template, or correct spec.remediation.templateRef:",
}

func (a advisor) forHealthCheck(cause diagnosis.Problem) []suggestion {
	if text := healthCheckAdvice[cause.Condition.Reason]; text != "" {
		return []suggestion{advice(text), a.edit(cause.Object)}
	}
	return nil
}

func (a advisor) forSecret(cause diagnosis.Problem) []suggestion {
	selector := shellWords("")
	if a.tree.Cluster != nil {
		selector = shellWords(shellCommand(" -l %s", clusterv1.ClusterNameLabel+"="+a.tree.Cluster.Name))
	}
	return []suggestion{
		advice("restore or correct the Secret that the root cause names; the cluster has these:"),
		run("kubectl get secrets%s%s", namespaceFlag(cause.GetNamespace()), selector),
	}
}

// forBootstrapConfig suggests to edit the source of a bootstrap configuration: the control plane, the template of the
// MachineDeployment, or else the object itself.
func (a advisor) forBootstrapConfig(cause diagnosis.Problem) []suggestion {
	edit := a.edit(cause.Object)
	var then []suggestion
	if machine := a.tree.MachineOfBootstrapConfig(cause.Object); machine != nil {
		if a.tree.ControlPlane != nil && machines.IsControlPlane(machine) {
			edit = a.edit(clustertree.Of(a.tree.ControlPlane))
		} else if template := a.bootstrapTemplate(machine); template.IsDefined() {
			edit = run("kubectl edit %s %s%s", strings.ToLower(template.Kind), template.Name, namespaceFlag(machine.Namespace))
			then = []suggestion{advice("then replace the Machine, which keeps its copy of the template:"), deleteMachine(machine.Namespace, machine.Name)}
		}
	}
	return append([]suggestion{advice("correct the field that the root cause names:"), edit}, then...)
}

// bootstrapTemplate returns the reference to the template of a worker Machine; empty for a Machine without a MachineDeployment.
func (a advisor) bootstrapTemplate(machine *clusterv1.Machine) clusterv1.ContractVersionedObjectReference {
	for _, deployment := range a.tree.MachineDeployments {
		for _, other := range a.tree.MachinesOfDeployment(&deployment) {
			if other.Name == machine.Name {
				return deployment.Spec.Template.Spec.Bootstrap.ConfigRef
			}
		}
	}
	return clusterv1.ContractVersionedObjectReference{}
}
