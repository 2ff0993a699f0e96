// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/operations/equipment"
	"github.com/slipway-project/slipway/internal/operations/inventory"
)

// createClusterOnHosts checks the Hosts and builds their bundles before it writes anything.
func (t *tool) createClusterOnHosts(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags) error {
	all, err := m.chooseRanges(ctx, &spec, flags)
	if err != nil {
		return err
	}
	objects := creation.Manifests(spec)
	ofKind := func(kind string) *unstructured.Unstructured {
		return objects[slices.IndexFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })]
	}
	template := ofKind(hostsv1.HostMachineTemplateKind) // both are equal
	cluster := creation.ClusterManifest(spec)
	if err := t.prepareHosts(ctx, m, flags, cluster, spec.Version, all, topology.Objects{
		Infrastructure: ofKind(hostsv1.HostClusterKind), ControlPlane: ofKind(clustertree.KubeadmControlPlaneKind.Kind), ControlPlaneMachines: template,
		Workers: []topology.Workers{{Object: ofKind(clusterv1.MachineDeploymentKind), Infrastructure: template}},
	}, func() error {
		_, err := m.checkObjects(ctx, &spec)
		return err
	}); err != nil {
		return err
	}
	spec.AddressSubnet = cluster.Annotations[addons.SubnetAnnotation]
	return t.applyCluster(ctx, m, spec, flags)
}

// chooseRanges sets the ranges of Pods and Services for which the user passed no flag, and returns the Hosts. An existing cluster keeps its own.
func (m *managementCluster) chooseRanges(ctx context.Context, spec *creation.Spec, flags createFlags) ([]hostsv1.Host, error) {
	all, err := inventory.List(ctx, m.client, spec.Namespace)
	if err != nil {
		return nil, err
	}
	if flags.isNew {
		spec.AvoidNetworks(all, flags.podsGiven, flags.servicesGiven)
		return all, nil
	}
	existing := &clusterv1.Cluster{}
	if err := m.client.Get(ctx, client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}, existing); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", spec.Name, err)
	}
	if blocks := existing.Spec.ClusterNetwork.Pods.CIDRBlocks; len(blocks) == 1 && !flags.podsGiven {
		spec.PodCIDR = blocks[0]
	}
	if blocks := existing.Spec.ClusterNetwork.Services.CIDRBlocks; len(blocks) == 1 && !flags.servicesGiven {
		spec.ServiceCIDR = blocks[0]
	}
	return all, nil
}

// prepareHosts refuses a new cluster that cannot run on the Hosts, annotates it with the subnet of its load balancer, and provides its bundles.
func (t *tool) prepareHosts(ctx context.Context, m *managementCluster, flags createFlags, cluster *clusterv1.Cluster, version string, all []hostsv1.Host,
	objects topology.Objects, validate func() error,
) error {
	layout, err := inventory.LayoutOf(cluster, objects)
	if err != nil {
		return err
	}
	if flags.isNew {
		subnet, err := equipment.CheckAddresses(ctx, m.client, cluster, layout.Infrastructure.ControlPlaneEndpoint.Host)
		if subnet != "" {
			cluster.Annotations[addons.SubnetAnnotation] = subnet
		}
		if err == nil {
			t.noteSubnet(flags.request.Addresses, subnet)
			err = layout.CheckNew(ctx, m.client, all)
		}
		if err != nil && flags.dryRun {
			t.printNote("%s", err)
		} else if err != nil {
			return withHint(err, "Nothing was written to the management cluster")
		}
		t.noteEndpoint(layout.Infrastructure)
	}
	need := bundleNeed{target: flags.target, from: flags.from, versions: []string{version}, architectures: layout.Architectures(all), dryRun: flags.dryRun}
	return t.provideBundles(ctx, m, need, validate, newProgress(t.err, t.now))
}

func (t *tool) noteEndpoint(infrastructure hostsv1.HostClusterSpec) {
	if note := inventory.EndpointNote(infrastructure); note != "" {
		t.printNote("%s", note)
	}
}
