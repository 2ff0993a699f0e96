// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// blockOnTemplate blocks while the infrastructure template cannot be read. It rechecks, because a provider may be installed
// later.
func blockOnTemplate(s *state) plan.Decision {
	ref := s.ControlPlane.Spec.MachineTemplate.Spec.InfrastructureRef
	return plan.Block("TemplateNotAvailable", s.Template.Err+"; create it, or correct spec.machineTemplate.spec.infrastructureRef of KubeadmControlPlane "+s.ControlPlane.Name).
		For(ref.Kind, ref.Name).RecheckAt(s.Now.Add(recheckHealthy))
}

// createsMachinesNext reports whether the next plan creates a Machine or its objects. It must not wait for the key of a
// kubeconfig, which has no use yet.
func createsMachinesNext(s Snapshot) bool {
	incomplete := slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool {
		return !machines.Deleting(machine) && isIncomplete(machine, s.Objects[machine.Name])
	})
	return s.Template.OK() && (incomplete || infrastructureProvisioned(s.Cluster) && len(s.Machines) == 0)
}

func lacksConfig(machine *clusterv1.Machine, objects MachineObjects) bool {
	return objects.Config == nil && !hasBootstrapData(machine)
}

func lacksInfrastructure(machine *clusterv1.Machine, objects MachineObjects) bool {
	return objects.Infrastructure == nil && !hasHost(machine)
}

// isIncomplete reports whether a Machine refers to an object that has never existed.
func isIncomplete(machine *clusterv1.Machine, objects MachineObjects) bool {
	return lacksConfig(machine, objects) || lacksInfrastructure(machine, objects)
}

// hasBootstrapData reports whether the Machine had a KubeadmConfig. If that is deleted later, a new one would not give the
// host its data back. The spec shows it too, and survives a lost status.
func hasBootstrapData(machine *clusterv1.Machine) bool {
	secret := machine.Spec.Bootstrap.DataSecretName
	return ptr.Deref(machine.Status.Initialization.BootstrapDataSecretCreated, false) || secret != nil && *secret != ""
}

// hasHost reports whether the Machine had an infrastructure machine. A new one would not bring the host back.
func hasHost(machine *clusterv1.Machine) bool {
	return ptr.Deref(machine.Status.Initialization.InfrastructureProvisioned, false) || machine.Spec.ProviderID != ""
}

// missingObjects create the objects that Machines refer to and that do not exist.
func missingObjects(s *state) ([]plan.Action, error) {
	var actions []plan.Action
	for _, machine := range s.active {
		reason := "Machine " + machine.Name + " refers to it"
		if lacksConfig(machine.Machine, machine.MachineObjects) {
			actions = append(actions, plan.Create{Object: newConfig(s.Snapshot, machine.Machine), Reason: reason})
		}
		if lacksInfrastructure(machine.Machine, machine.MachineObjects) {
			created, err := newInfrastructure(s.Snapshot, machine.Machine)
			if err != nil {
				return nil, err
			}
			if ref := machine.Spec.InfrastructureRef; created.GetKind() != ref.Kind || created.GroupVersionKind().Group != ref.APIGroup {
				return nil, fmt.Errorf("Machine %s refers to %s.%s, and the template creates %s; set spec.machineTemplate.spec.infrastructureRef of KubeadmControlPlane %s back, or delete the Machine",
					machine.Name, ref.Kind, ref.APIGroup, created.GroupVersionKind().GroupKind(), s.ControlPlane.Name)
			}
			actions = append(actions, plan.Create{Object: created, Reason: reason})
		}
	}
	return actions, nil
}

// newInfrastructure returns the infrastructure machine that the template makes for a Machine.
func newInfrastructure(s Snapshot, machine *clusterv1.Machine) (*unstructured.Unstructured, error) {
	return contract.FromTemplate(s.Template.Value, contract.CloneOptions{
		Namespace: machine.Namespace, Name: machine.Spec.InfrastructureRef.Name,
		Labels: machineLabels(s), Annotations: s.ControlPlane.Spec.MachineTemplate.ObjectMeta.Annotations,
		Owner: *plan.OwnerReference(machineKind, machine, true), TemplateRevision: contract.TemplateRevision(s.Template.Value),
	})
}

// newConfig returns the KubeadmConfig of a Machine. In an initialized control plane it holds the join: Machines boot at the
// same time and join one by one.
func newConfig(s Snapshot, machine *clusterv1.Machine) *unstructured.Unstructured {
	joins := isInitialized(s)
	annotations := maps.Clone(s.ControlPlane.Spec.MachineTemplate.ObjectMeta.Annotations)
	if joins {
		annotations = withAnnotation(annotations, bootstrapv1.HoldJoinAnnotation, "")
	}
	if id := machine.Annotations[clusterv1.RestoredEtcdAnnotation]; id != "" {
		// The restore ends the hold when the old members are fenced.
		annotations = withAnnotation(annotations, clusterv1.RestoredEtcdAnnotation, id)
		joins = false
	}
	config := &bootstrapv1.KubeadmConfig{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: machine.Namespace, Name: machine.Spec.Bootstrap.ConfigRef.Name,
			Labels: machineLabels(s), Annotations: annotations,
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(machineKind, machine, true)},
		},
		Spec: configSpec(s.ControlPlane, joins),
	}
	intent := plan.Intent(configKind, config)
	if joinsAsControlPlane(config) && *config.Spec.JoinConfiguration.ControlPlane == (bootstrapv1.JoinControlPlane{}) {
		// An empty controlPlane means "join as a control plane". Intents leave out empty maps.
		join, _, _ := unstructured.NestedMap(intent.Object, "spec", "joinConfiguration")
		if join == nil {
			join = map[string]any{}
		}
		join["controlPlane"] = map[string]any{}
		spec, _ := intent.Object["spec"].(map[string]any)
		if spec == nil {
			spec = map[string]any{}
		}
		spec["joinConfiguration"] = join
		intent.Object["spec"] = spec
	}
	return intent
}

func joinsAsControlPlane(config *bootstrapv1.KubeadmConfig) bool {
	return config.Spec.JoinConfiguration.ControlPlane != nil
}

// configSpec returns the configuration of a Machine that joins, or of the one that initializes. Both have the
// clusterConfiguration, which holds the folder of the certificates. The result shares its pointers with the control plane.
func configSpec(controlPlane *controlplanev1.KubeadmControlPlane, joins bool) bootstrapv1.KubeadmConfigSpec {
	spec := controlPlane.Spec.KubeadmConfigSpec
	if !joins {
		spec.JoinConfiguration = bootstrapv1.JoinConfiguration{}
		return spec
	}
	spec.InitConfiguration = bootstrapv1.InitConfiguration{}
	if spec.JoinConfiguration.ControlPlane == nil {
		spec.JoinConfiguration.ControlPlane = &bootstrapv1.JoinControlPlane{}
	}
	return spec
}

func machineLabels(s Snapshot) map[string]string {
	labels := maps.Clone(s.ControlPlane.Spec.MachineTemplate.ObjectMeta.Labels)
	if labels == nil {
		labels = map[string]string{}
	}
	labels[clusterv1.ClusterNameLabel] = s.Cluster.Name
	labels[clusterv1.MachineControlPlaneLabel] = ""
	labels[clusterv1.MachineControlPlaneNameLabel] = machines.LabelValue(s.ControlPlane.Name)
	return labels
}

func nameGenerator(s Snapshot) machines.NameGenerator {
	template := s.ControlPlane.Spec.MachineNaming.Template
	if template == "" {
		template = "{{ .kubeadmControlPlane.name }}-{{ .random }}"
	}
	return machines.NameGenerator{
		Template: template, Owner: s.ControlPlane, Existing: append(machines.Names(s.Machines), namesBeforeRestore(s)...),
		Values: map[string]any{
			"kubeadmControlPlane": map[string]any{"name": s.ControlPlane.Name},
			"cluster":             map[string]any{"name": s.Cluster.Name},
		},
	}
}

// recordOrdinal records the next ordinal of Machine names before a Machine is gone, so that its name is not used again.
func recordOrdinal(s *state) []plan.Action {
	if len(s.active) == len(s.all) && !restore.InProgress(s.Cluster) {
		return nil
	}
	deleting := slices.DeleteFunc(slices.Clone(s.Machines), func(m *clusterv1.Machine) bool { return !machines.Deleting(m) })
	value, needed := nameGenerator(s.Snapshot).OrdinalToRecord(append(machines.Names(deleting), namesBeforeRestore(s.Snapshot)...))
	if !needed {
		return nil
	}
	intent := plan.IntentFor(kind, s.ControlPlane)
	intent.SetAnnotations(map[string]string{machines.NextOrdinalAnnotation: value})
	return []plan.Action{plan.Apply{Object: intent, Aspect: "ordinal", Reason: "no name may be used twice"}}
}

// newMachines are Machines to create, each in a failure domain. The first one replaces the failed Machine of a remediation
// in progress.
func newMachines(s *state, count int) ([]*unstructured.Unstructured, error) {
	names, err := nameGenerator(s.Snapshot).Next(count)
	if err != nil {
		return nil, err
	}
	record := remediationInProgress(s.ControlPlane)
	var created []*unstructured.Unstructured
	var domains []string
	for _, machineName := range names {
		domain := failureDomain(s, domains...)
		domains = append(domains, domain)
		machine := newMachine(s.Snapshot, machineName, domain)
		if record != nil {
			machine.Annotations = withAnnotation(machine.Annotations, controlplanev1.RemediationForAnnotation, record.json())
			record = nil
		}
		created = append(created, plan.Intent(machineKind, machine))
	}
	return created, nil
}

func newMachine(s Snapshot, machineName, domain string) *clusterv1.Machine {
	template := s.ControlPlane.Spec.MachineTemplate
	infrastructure := template.Spec.InfrastructureRef
	infrastructureKind := contract.ClonedKind(schema.GroupVersionKind{Group: infrastructure.APIGroup, Kind: infrastructure.Kind})
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.ControlPlane.Namespace, Name: machineName,
			Labels: machineLabels(s), Annotations: withAnnotation(template.ObjectMeta.Annotations, preTerminateHook, ""),
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.ControlPlane, true)},
			Finalizers:      []string{clusterv1.MachineFinalizer},
		},
		Spec: clusterv1.MachineSpec{
			ClusterName: s.Cluster.Name, Version: s.ControlPlane.Spec.Version, FailureDomain: domain,
			Bootstrap: clusterv1.Bootstrap{ConfigRef: clusterv1.ContractVersionedObjectReference{
				APIGroup: configKind.Group, Kind: configKind.Kind, Name: machineName,
			}},
			InfrastructureRef: clusterv1.ContractVersionedObjectReference{
				APIGroup: infrastructure.APIGroup, Kind: infrastructureKind.Kind, Name: machineName,
			},
		},
	}
	setInPlaceFields(s.ControlPlane, &machine.Spec)
	return machine
}

// isFromTemplate reports whether an infrastructure machine was made from the template that the spec names now.
func isFromTemplate(controlPlane *controlplanev1.KubeadmControlPlane, infrastructure *Infrastructure) bool {
	ref := controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef
	return infrastructure.ClonedFromName == ref.Name && infrastructure.ClonedFromGroupKind == schema.GroupKind{Group: ref.APIGroup, Kind: ref.Kind}.String()
}

// failureDomain chooses the domain of a new Machine: the one with the fewest up-to-date Machines, then with the fewest
// Machines, then the first by name. taken are the domains of Machines that the same plan creates. It is empty when the
// Cluster has no domains for control planes; the infrastructure provider then chooses.
func failureDomain(s *state, taken ...string) string {
	all, current := map[string]int{}, map[string]int{}
	for _, machine := range s.active {
		all[failureDomainOf(machine)]++
		if len(machine.outdated) == 0 {
			current[failureDomainOf(machine)]++
		}
	}
	for _, domain := range taken {
		all[domain]++
		current[domain]++
	}
	domains := slices.DeleteFunc(slices.Clone(s.Cluster.Status.FailureDomains), func(domain clusterv1.FailureDomain) bool { return !ptr.Deref(domain.ControlPlane, false) })
	if len(domains) == 0 {
		return ""
	}
	return slices.MinFunc(domains, func(a, b clusterv1.FailureDomain) int {
		return cmp.Or(cmp.Compare(current[a.Name], current[b.Name]), cmp.Compare(all[a.Name], all[b.Name]), cmp.Compare(a.Name, b.Name))
	}).Name
}

func failureDomainOf(machine *machineState) string {
	return cmp.Or(machine.Status.FailureDomain, machine.Spec.FailureDomain)
}
