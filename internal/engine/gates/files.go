// SPDX-License-Identifier: Apache-2.0

package gates

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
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
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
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

const templateRole = "BootstrapConfigTemplate"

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

// RefusingHosts returns the Hosts that do not allow files, by the name of the MachineDeployment in the labels of their Machines. The empty
// name is the control plane.
func RefusingHosts(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (map[string][]string, error) {
	if !engine.IsWatched(reader, hosts.HostKind.GroupKind()) {
		return nil, nil
	}
	all, list := &hostsv1.HostList{}, &clusterv1.MachineList{}
	err := reader.List(ctx, all, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy)
	if err == nil {
		err = reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	}
	if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) { // as in Policies
		return nil, fmt.Errorf("list Hosts and Machines: %w", err)
	}
	parts, refusing := map[string][]*clusterv1.Machine{}, map[string][]string{}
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
	for name, members := range parts {
		refusing[name] = hosts.RefusingFiles(all.Items, members)
	}
	return refusing, nil
}

// filesRefusal explains why an owner must start no replacement: the successor of one of its Machines could not have that Machine's Host.
func filesRefusal(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, owner client.Object) (string, error) {
	if needed, err := NeedsFiles(ctx, reader, owner); !needed {
		return "", err
	}
	part := ""
	if _, isDeployment := owner.(*clusterv1.MachineDeployment); isDeployment {
		part = machines.LabelValue(owner.GetName())
	}
	refusing, err := RefusingHosts(ctx, reader, cluster)
	if len(refusing[part]) == 0 {
		return "", err
	}
	return hosts.FilesRefusal(cluster.Namespace, refusing[part]), nil
}
