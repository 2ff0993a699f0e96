// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"os"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

// Controller returns the controller for DockerMachines. networkImage is the image of the default pod network's agent,
// which is loaded into nodes whose image does not contain it.
func Controller(docker *containers.Connector, networkImage string) engine.Controller[Snapshot, infrav1.DockerMachineStatus] {
	return controller(docker, networkImage, conversion.Docker,
		func(machine *infrav1.DockerMachine) client.Object { return machine },
		func(status infrav1.DockerMachineStatus) infrav1.DockerMachineStatus { return status })
}

// DevController returns the controller for DevMachines with backend.docker.
func DevController(docker *containers.Connector, networkImage string) engine.Controller[Snapshot, infrav1.DevMachineStatus] {
	return controller(docker, networkImage, conversion.Dev,
		func(machine *infrav1.DockerMachine) client.Object { return conversion.ToDevMachine(machine) }, conversion.ToDevMachineStatus)
}

// controller returns the controller for these kinds; toObject and toStatus convert an object and its status back to
// them.
func controller[Status any](docker *containers.Connector, networkImage string, kinds conversion.Kinds,
	toObject func(*infrav1.DockerMachine) client.Object, toStatus func(infrav1.DockerMachineStatus) Status,
) engine.Controller[Snapshot, Status] {
	observer := &observer{connector: docker, waiter: &jobs.Waiter{}, networkImage: networkImage, own: selfmanaged.Read(os.Getenv), kinds: kinds}
	return engine.Controller[Snapshot, Status]{
		Name: controllerNames[kinds], Kind: kinds.MachineGVK(),
		Inputs: []engine.Input{
			kinds.For(kinds.NewMachine()),
			engine.Watches(&clusterv1.Machine{}, func(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
				return dockerMachinesForMachine(ctx, reader, kinds, machine.(*clusterv1.Machine))
			}),
			engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
				return listKeys(ctx, kinds.Reader(reader), client.InNamespace(cluster.GetNamespace()), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.GetName()}, indexes.ForCluster(cluster.GetName()))
			}),
			engine.Watches(kinds.NewCluster(), func(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
				return dockerMachinesForInfrastructure(ctx, kinds.Reader(reader), object)
			}),
			// Bootstrap data, read when the bootstrap starts.
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(operations.System, func(ctx context.Context, reader engine.Reader, enqueue func(engine.Key)) error {
				observer.waiter.Run(ctx, enqueue)
				for event := range docker.Events(ctx) {
					for _, key := range dockerMachinesForEvent(ctx, kinds.Reader(reader), event) {
						enqueue(key)
					}
				}
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kinds.MachineGVK(), "patch", "patch status"),
			engine.Writes(machineKind, "patch"),
			engine.Operates(operations.System),
		},
		Observe: observer.observe,
		Object: func(s Snapshot) client.Object {
			if s.DockerMachine == nil {
				return nil
			}
			return toObject(s.DockerMachine)
		},
		Plan: func(s Snapshot) plan.Plan[Status] {
			decided := Plan(s)
			return plan.New(plan.Decision{Outcome: decided.Outcome, Actions: decided.Actions, Recheck: decided.Recheck}, toStatus(decided.Status))
		},
		Complete:              withFinalizer(kinds.MachineFinalizer()),
		DebouncedStatusFields: []string{"addresses"},
		Invariants:            invariants[Status],
	}
}

// dockerMachinesForInfrastructure returns the DockerMachines of an infrastructure cluster's owner.
func dockerMachinesForInfrastructure(ctx context.Context, reader engine.Reader, object client.Object) (keys []engine.Key) {
	if dev, ok := object.(*infrav1.DevCluster); ok && dev.Spec.Backend.InMemory != nil {
		return nil
	}
	for _, cluster := range engine.OwnerKeys(object, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()) {
		labeled := client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}
		keys = append(keys, listKeys(ctx, reader, client.InNamespace(cluster.Namespace), labeled, indexes.ForCluster(cluster.Name))...)
	}
	return keys
}

// dockerMachinesForEvent returns the DockerMachines that an event of the container engine affects.
func dockerMachinesForEvent(ctx context.Context, reader engine.Reader, event containers.Event) []engine.Key {
	switch {
	case event.Action == containers.ActionResync:
		return listKeys(ctx, reader)
	case event.Action == containers.ActionImage:
		return listKeysWithoutContainer(ctx, reader)
	case event.Machine.Name == "":
		return nil
	}
	keys := []engine.Key{event.Machine}
	if event.Action == containers.ActionStart && event.Role == containers.RoleControlPlane { // workers may wait for it
		keys = append(keys, listKeysWithoutContainer(ctx, reader, client.InNamespace(event.Cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: event.Cluster.Name}, indexes.ForCluster(event.Cluster.Name))...)
	}
	return keys
}

// dockerMachinesForMachine returns the DockerMachine of a Machine. For a control plane with a node, it adds the
// DockerMachines in the cluster that wait for one: terminating control planes and workers of another version; see
// planHandover and copyAddonImages.
func dockerMachinesForMachine(ctx context.Context, reader engine.Reader, kinds conversion.Kinds, machine *clusterv1.Machine) []engine.Key {
	keys := infrastructureKeys(kinds, machine)
	if len(keys) > 0 && kinds == conversion.Dev && kinds.Reader(reader).Get(ctx, keys[0], &infrav1.DockerMachine{}) != nil {
		return nil // it has another backend or does not exist yet
	}
	isJoinedControlPlane := machines.IsControlPlane(machine) && machine.Status.NodeRef.IsDefined() && machine.DeletionTimestamp == nil
	if len(keys) == 0 || !isJoinedControlPlane {
		return keys
	}
	list, err := listClusterMachines(ctx, reader, machine)
	if err != nil {
		return keys
	}
	for i := range list {
		waits := !machines.IsControlPlane(&list[i]) && findAddonSource(kinds, []clusterv1.Machine{*machine}, &list[i]) != nil
		if machines.IsControlPlane(&list[i]) {
			waits = list[i].UID != machine.UID && machines.Deleting(&list[i])
		}
		if waits {
			keys = append(keys, infrastructureKeys(kinds, &list[i])...)
		}
	}
	return keys
}

func infrastructureKeys(kinds conversion.Kinds, machine *clusterv1.Machine) []engine.Key {
	ref, kind := machine.Spec.InfrastructureRef, kinds.MachineGVK()
	if ref.Kind != kind.Kind || ref.APIGroup != kind.Group {
		return nil
	}
	return []engine.Key{{Namespace: machine.Namespace, Name: ref.Name}}
}

func listKeys(ctx context.Context, reader engine.Reader, options ...client.ListOption) []engine.Key {
	return engine.KeysWhere(ctx, reader, &infrav1.DockerMachineList{}, func(*infrav1.DockerMachine) bool { return true }, options...)
}

// listKeysWithoutContainer returns the DockerMachines without a provider ID.
func listKeysWithoutContainer(ctx context.Context, reader engine.Reader, options ...client.ListOption) []engine.Key {
	return engine.KeysWhere(ctx, reader, &infrav1.DockerMachineList{}, func(machine *infrav1.DockerMachine) bool { return machine.Spec.ProviderID == "" }, options...)
}
