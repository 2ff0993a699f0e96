// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
)

func observeOwners(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	owner := metav1.GetControllerOf(snapshot.DockerMachine)
	if owner == nil || owner.Kind != machineKind.Kind {
		return nil
	}
	namespace := snapshot.DockerMachine.Namespace
	machine := &clusterv1.Machine{}
	switch err := reader.Get(ctx, engine.Key{Namespace: namespace, Name: owner.Name}, machine); {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("read Machine: %w", err)
	case machine.UID != owner.UID:
		return nil
	}
	snapshot.Machine = machine
	cluster := &clusterv1.Cluster{}
	switch err := reader.Get(ctx, engine.Key{Namespace: namespace, Name: machine.Spec.ClusterName}, cluster); {
	case err == nil:
		snapshot.Cluster = cluster
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("read Cluster: %w", err)
	}
	return observeOtherControlPlanes(ctx, reader, snapshot)
}

// observeOtherControlPlanes counts the control planes that can take over a terminating machine's clients.
func observeOtherControlPlanes(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	if snapshot.Machine.DeletionTimestamp == nil || !machines.IsControlPlane(snapshot.Machine) {
		return nil
	}
	list, err := listClusterMachines(ctx, reader, snapshot.Machine)
	if err != nil {
		return err
	}
	snapshot.OtherControlPlanes = machines.OtherServingControlPlanes(list, snapshot.Machine)
	return nil
}

// needsHandover reports whether another control plane can take over the machine's clients.
func needsHandover(s Snapshot) bool {
	return handoverHook.On(s.Machine) && s.Machine.DeletionTimestamp != nil && s.OtherControlPlanes > 0
}

// observeRouting reads whether the load balancer still sends connections to the machine, and if so, the objects that
// explain it.
func observeRouting(ctx context.Context, reader engine.Reader, docker *containers.Client, snapshot *Snapshot) error {
	cluster := engine.Key{Namespace: snapshot.Machine.Namespace, Name: snapshot.Machine.Spec.ClusterName}
	routes, err := docker.RoutesTo(ctx, cluster, snapshot.Container.Value.Address)
	snapshot.RemovedFromLoadBalancer = plan.Observed(!routes, err, snapshot.Now)
	if err == nil && !routes {
		return nil
	}
	if snapshot.DockerCluster, err = readDockerCluster(ctx, reader, snapshot); err != nil {
		return err
	}
	snapshot.Successors, err = listSuccessors(ctx, reader, snapshot)
	return err
}

// listSuccessors returns the DockerMachines of the other active control planes, sorted by name.
func listSuccessors(ctx context.Context, reader engine.Reader, snapshot *Snapshot) ([]*infrav1.DockerMachine, error) {
	list, err := listClusterMachines(ctx, reader, snapshot.Machine)
	if err != nil {
		return nil, err
	}
	var successors []*infrav1.DockerMachine
	for i := range list {
		if list[i].UID == snapshot.Machine.UID || machines.Deleting(&list[i]) || !machines.IsControlPlane(&list[i]) {
			continue
		}
		for _, key := range infrastructureKeys(snapshot.Kinds, &list[i]) {
			successor := &infrav1.DockerMachine{}
			switch err := reader.Get(ctx, key, successor); {
			case err == nil:
				successors = append(successors, successor)
			case !apierrors.IsNotFound(err):
				return nil, fmt.Errorf("read %s: %w", snapshot.Kinds.MachineGVK().Kind, err)
			}
		}
	}
	slices.SortFunc(successors, func(a, b *infrav1.DockerMachine) int { return strings.Compare(a.Name, b.Name) })
	return successors, nil
}

// observeAddonSource finds a control plane of another version and compares its images with the node's. It stops once
// the machine's annotation records that they were copied. Joined control planes of an older version are skipped: they
// are about to be replaced.
func observeAddonSource(ctx context.Context, reader engine.Reader, docker *containers.Client, snapshot *Snapshot) error {
	if machines.IsControlPlane(snapshot.Machine) && bootstrapped(snapshot.DockerMachine) {
		return nil
	}
	list, err := listClusterMachines(ctx, reader, snapshot.Machine)
	if err != nil {
		return err
	}
	machine := findAddonSource(snapshot.Kinds, list, snapshot.Machine)
	if machine == nil || addons.HasImages(snapshot.DockerMachine, machine.Spec.Version) {
		return nil
	}
	source := &AddonSource{Machine: types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.InfrastructureRef.Name}, Version: machine.Spec.Version}
	images, err := docker.NodeImages(ctx, source.Machine)
	var present []string
	if err == nil {
		present, err = docker.NodeImages(ctx, keyOf(snapshot.DockerMachine))
	}
	missing := slices.DeleteFunc(images, func(image string) bool { return !isAddonImage(image) || slices.Contains(present, image) })
	source.MissingImages = plan.Observed(missing, err, snapshot.Now)
	snapshot.AddonSource = source
	return nil
}

// findAddonSource returns the control plane from which to copy add-on images: the newest of another version that has
// a node, and the first by name among equals.
func findAddonSource(kinds conversion.Kinds, list []clusterv1.Machine, machine *clusterv1.Machine) *clusterv1.Machine {
	var best *clusterv1.Machine
	var newest *version.Version
	kind := kinds.MachineGVK()
	for i := range list {
		other := &list[i]
		at, err := version.ParseSemantic(other.Spec.Version)
		ref := other.Spec.InfrastructureRef
		hasOtherVersion := err == nil && other.Spec.Version != machine.Spec.Version
		isJoinedControlPlane := machines.IsControlPlane(other) && other.DeletionTimestamp == nil && other.Status.NodeRef.IsDefined()
		hasSameKind := ref.Kind == kind.Kind && ref.APIGroup == kind.Group
		if !hasOtherVersion || !isJoinedControlPlane || !hasSameKind {
			continue
		}
		if best == nil || newest.LessThan(at) || (!at.LessThan(newest) && other.Name < best.Name) {
			best, newest = other, at
		}
	}
	return best
}

// listClusterMachines returns all Machines of a Machine's cluster.
func listClusterMachines(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine) ([]clusterv1.Machine, error) {
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(machine.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: machine.Spec.ClusterName}, indexes.ForCluster(machine.Spec.ClusterName)); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	return list.Items, nil
}
