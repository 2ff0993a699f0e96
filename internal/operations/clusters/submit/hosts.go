// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ObjectsOnHosts returns the objects of a cluster without a class in the form that a class yields.
func ObjectsOnHosts(spec creation.Spec) topology.Objects {
	objects := creation.Manifests(spec)
	ofKind := func(kind string) *unstructured.Unstructured {
		return objects[slices.IndexFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })]
	}
	template := ofKind(hostsv1.HostMachineTemplateKind) // both are equal
	return topology.Objects{
		Infrastructure: ofKind(hostsv1.HostClusterKind), ControlPlane: ofKind(clustertree.KubeadmControlPlaneKind.Kind), ControlPlaneMachines: template,
		Workers: []topology.Workers{{Object: ofKind(clusterv1.MachineDeploymentKind), Infrastructure: template}},
	}
}

// ChooseRanges sets the ranges of Pods and Services for which the user passed no flag, and returns the Hosts. An existing cluster keeps its own.
func ChooseRanges(ctx context.Context, c client.Client, spec *creation.Spec, options Options) ([]hostsv1.Host, error) {
	all, err := inventory.List(ctx, c, spec.Namespace)
	if err != nil {
		return nil, err
	}
	if options.IsNew {
		spec.AvoidNetworks(all, options.PodsGiven, options.ServicesGiven)
		return all, nil
	}
	existing := &clusterv1.Cluster{}
	if err := c.Get(ctx, client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}, existing); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", spec.Name, err)
	}
	if blocks := existing.Spec.ClusterNetwork.Pods.CIDRBlocks; len(blocks) == 1 && !options.PodsGiven {
		spec.PodCIDR = blocks[0]
	}
	if blocks := existing.Spec.ClusterNetwork.Services.CIDRBlocks; len(blocks) == 1 && !options.ServicesGiven {
		spec.ServiceCIDR = blocks[0]
	}
	return all, nil
}
