// SPDX-License-Identifier: Apache-2.0

package gates

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// HostsInput reconciles the keys of a Cluster when one of its Hosts comes, goes or changes its permission for files. ofCluster is nil for
// controllers of Clusters.
func HostsInput(ofCluster func(context.Context, engine.Reader, client.Object) []engine.Key) engine.Input {
	return engine.Watches(&hostsv1.Host{}, func(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
		keys, cluster := engine.ClusterOfHost(ctx, reader, host), &clusterv1.Cluster{}
		if ofCluster == nil || len(keys) == 0 {
			return keys
		}
		if err := reader.Get(ctx, keys[0], cluster); err != nil {
			return nil
		}
		return ofCluster(ctx, reader, cluster)
	}).WhenChanged(func(object client.Object) string {
		spec := object.(*hostsv1.Host).Spec
		return fmt.Sprint(spec.AllowFiles, spec.Claim != nil && spec.Claim.Phase == hostsv1.ClaimActive)
	}).Optional()
}

// TemplatesInput lets a controller that does not watch bootstrap templates call NeedsFiles. A class replaces them, and edits none.
func TemplatesInput() engine.Input {
	return engine.WatchesContract(templateRole, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil })
}

// MachineTemplatesInput is the same for the templates of machines, which ForRollout reads.
func MachineTemplatesInput() engine.Input {
	return engine.WatchesContract(machineTemplateRole, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil })
}

const templateRole, machineTemplateRole = "BootstrapConfigTemplate", "InfraMachineTemplate"

// NeedsFiles reports whether the next Machine of a KubeadmControlPlane or a MachineDeployment needs a Host that allows files.
func NeedsFiles(ctx context.Context, reader engine.Reader, owner client.Object) (bool, error) {
	switch owner := owner.(type) {
	case *controlplanev1.KubeadmControlPlane:
		return owner.Spec.MachineTemplate.Spec.InfrastructureRef.Kind == hostsv1.HostMachineTemplateKind && nodefiles.Marked(owner.Spec.KubeadmConfigSpec.Files), nil
	case *clusterv1.MachineDeployment:
		spec := owner.Spec.Template.Spec
		ref := spec.Bootstrap.ConfigRef
		if spec.InfrastructureRef.Kind != hostsv1.HostMachineTemplateKind || ref.APIGroup != bootstrapv1.GroupVersion.Group || ref.Kind != "KubeadmConfigTemplate" {
			return false, nil
		}
		template, err := reader.Contract(ctx, templateRole, contract.RefFrom(ref), owner.Namespace)
		if apierrors.IsNotFound(err) || errors.Is(err, engine.ErrNoProvider) {
			return false, nil // no Machine is created or updated without it
		}
		return err == nil && nodefiles.Marked(nodefiles.In(template.Unstructured)), err
	}
	return false, nil
}

// Parts are the Hosts of a namespace and the Machines of a Cluster, which belong to the cache.
type Parts struct {
	Hosts []hostsv1.Host
	// Machines are listed by the name of the MachineDeployment in their labels. The empty name is the control plane.
	Machines map[string][]*clusterv1.Machine
}

// ReadParts returns nothing in an installation without Hosts.
func ReadParts(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (Parts, error) {
	if !engine.IsWatched(reader, hosts.HostKind.GroupKind()) {
		return Parts{}, nil
	}
	all, list := &hostsv1.HostList{}, &clusterv1.MachineList{}
	err := reader.List(ctx, all, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy)
	if err == nil {
		err = reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	}
	if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) { // as in Policies
		return Parts{}, fmt.Errorf("list Hosts and Machines: %w", err)
	}
	parts := map[string][]*clusterv1.Machine{}
	for i := range list.Items {
		machine := &list.Items[i]
		switch name := machine.Labels[clusterv1.MachineDeploymentNameLabel]; {
		case machine.Spec.ClusterName != cluster.Name:
		case machines.IsControlPlane(machine):
			parts[""] = append(parts[""], machine)
		case name != "":
			parts[name] = append(parts[name], machine)
		}
	}
	return Parts{Hosts: all.Items, Machines: parts}, nil
}

// sparesRecheck finds a changed spare Host, which belongs to no Cluster and so wakes none.
const sparesRecheck = 15 * time.Second

// withFiles closes the gate if an owner must start no replacement, because a successor would find only Hosts that refuse its files.
func withFiles(ctx context.Context, reader engine.Reader, gate windows.Gate, cluster *clusterv1.Cluster, owner client.Object) (windows.Gate, error) {
	if needed, err := NeedsFiles(ctx, reader, owner); !needed {
		return gate, err
	}
	parts, err := ReadParts(ctx, reader, cluster)
	if err != nil {
		return gate, err
	}
	group := groupOf(owner)
	if refusing := hosts.RefusingFiles(parts.Hosts, parts.Machines[group.part]); len(refusing) > 0 {
		return gate.Refusing(hosts.FilesRefusal(cluster.Namespace, refusing)), nil
	}
	object, err := reader.Contract(ctx, machineTemplateRole, contract.RefFrom(group.template), cluster.Namespace)
	if apierrors.IsNotFound(err) || errors.Is(err, engine.ErrNoProvider) {
		return gate, nil // the owner reports it
	}
	template := &hostsv1.HostMachineTemplate{}
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, template)
	}
	if err != nil {
		return gate, fmt.Errorf("read HostMachineTemplate %s: %w", group.template.Name, err)
	}
	need := hosts.Need{HostMachineSettings: template.Spec.Template.Spec, ControlPlane: group.part == "", FailureDomain: group.domain}
	if refusing := need.RefusingSuccessors(parts.Hosts, parts.Machines[group.part], int(ptr.Deref(group.replicas, 1))); len(refusing) > 0 {
		gate = gate.Refusing(hosts.FilesRefusal(cluster.Namespace, refusing))
		gate.OnlySuccessors, gate.Recheck = true, plan.Earliest(gate.Recheck, reader.Now().Add(sparesRecheck))
	}
	return gate, nil
}

// group has the fields that a KubeadmControlPlane and a MachineDeployment have in common. part is its key in Parts.
type group struct {
	part, domain string
	template     clusterv1.ContractVersionedObjectReference
	replicas     *int32
}

func groupOf(owner client.Object) group {
	switch owner := owner.(type) {
	case *controlplanev1.KubeadmControlPlane:
		return group{template: owner.Spec.MachineTemplate.Spec.InfrastructureRef, replicas: owner.Spec.Replicas}
	case *clusterv1.MachineDeployment:
		spec := owner.Spec.Template.Spec
		return group{part: machines.LabelValue(owner.Name), domain: spec.FailureDomain, template: spec.InfrastructureRef, replicas: owner.Spec.Replicas}
	}
	return group{}
}
