// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/docker/origin"
)

// compareContainers compares all clusters of containers, including paused ones: an interrupted start may have
// paused them before it reported the difference.
func compareContainers(ctx context.Context, api client.Client, engine containers.Options) ([]Difference, error) {
	clusters := &clusterv1.ClusterList{}
	if err := api.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	// Without machines, no container engine is needed.
	machines := map[types.NamespacedName][]infrav1.DockerMachine{}
	for _, form := range []conversion.Kinds{conversion.Docker, conversion.Dev} {
		list := &infrav1.DockerMachineList{}
		if err := form.ClientReader(api).List(ctx, list); err != nil && !meta.IsNoMatchError(err) { // its provider may be disabled
			return nil, fmt.Errorf("list %ss: %w", form.MachineGVK().Kind, err)
		}
		for _, machine := range list.Items {
			cluster := types.NamespacedName{Namespace: machine.Namespace, Name: machine.Labels[clusterv1.ClusterNameLabel]}
			machines[cluster] = append(machines[cluster], machine)
		}
	}
	if len(machines) == 0 {
		return nil, nil
	}
	docker, problem := containers.New(ctx, engine)
	if problem == nil {
		defer docker.Close()
	}
	var changed []Difference
	for _, cluster := range clusters.Items {
		key := client.ObjectKeyFromObject(&cluster)
		if len(machines[key]) == 0 {
			continue
		}
		d, err := Difference{}, problem
		if err == nil {
			d, err = compareCluster(ctx, api, docker, &cluster, machines[key])
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			changed = append(changed, Difference{cluster: key, problem: err.Error()})
		} else if d.moved || len(d.machinesWithoutContainer)+len(d.unknownContainers) > 0 {
			d.cluster = key
			changed = append(changed, d)
		}
	}
	return changed, nil
}

// compareCluster compares one cluster with its containers, which another management cluster may have created.
func compareCluster(ctx context.Context, api client.Client, docker *containers.Client, cluster *clusterv1.Cluster, machines []infrav1.DockerMachine,
) (Difference, error) {
	key, ref, kinds := client.ObjectKeyFromObject(cluster), cluster.Spec.InfrastructureRef, conversion.Docker
	if ref.Kind == infrav1.DevClusterKind {
		kinds = conversion.Dev
	}
	infrastructure := &infrav1.DockerCluster{}
	if ref.Kind == kinds.ClusterGVK().Kind {
		err := kinds.ClientReader(api).Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: ref.Name}, infrastructure)
		if client.IgnoreNotFound(err) != nil {
			return Difference{}, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	var owners []*infrav1.DockerMachine
	for i := range machines {
		owners = append(owners, &machines[i])
	}
	found, err := docker.FindManagementID(ctx, origin.References(key, cluster, infrastructure, owners...))
	if err != nil {
		return Difference{}, err
	}
	annotated, _ := origin.Annotated(infrastructure)
	docker = docker.For(cmp.Or(found, annotated))
	existing, err := docker.Machines(ctx, key)
	if err != nil {
		return Difference{}, err
	}
	custody, err := docker.Custody(ctx, key)
	d := compareMachines(machines, existing)
	d.moved = custody.Elsewhere() && len(existing) > 0
	return d, err
}

// compareMachines finds machines without a container, and containers without a machine.
func compareMachines(machines []infrav1.DockerMachine, existing []containers.Machine) Difference {
	var d Difference
	for _, machine := range machines {
		made := slices.ContainsFunc(existing, func(c containers.Machine) bool { return c.Exists && isContainerOf(c, machine) })
		if machine.Spec.ProviderID != "" && !made {
			d.machinesWithoutContainer = append(d.machinesWithoutContainer, machine.Name)
		}
	}
	for _, container := range existing {
		known := slices.ContainsFunc(machines, func(m infrav1.DockerMachine) bool { return isContainerOf(container, m) })
		if container.Exists && !known {
			d.unknownContainers = append(d.unknownContainers, container.Name)
		}
	}
	return d
}

func isContainerOf(container containers.Machine, machine infrav1.DockerMachine) bool {
	// clusterctl move keeps no UID. A later container of the same name has the same provider ID too, but is younger than the object.
	moved := machine.Spec.ProviderID == containers.ProviderID(container.Name) && container.Created.Before(machine.CreationTimestamp.Time)
	return container.Key == client.ObjectKeyFromObject(&machine) && container.BelongsTo(string(lifecycle.FirstUID(&machine)), moved)
}
