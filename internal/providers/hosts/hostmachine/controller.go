// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"context"
	"fmt"
	"os"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

const controllerName = "hostmachine"

// Controller returns the controller for HostMachines.
func Controller(remote operations.Reader) engine.Controller[Snapshot, hostsv1.HostMachineStatus] {
	observer := &observer{remote: remote, waiter: &jobs.Waiter{}, own: selfmanaged.Read(os.Getenv)}
	return engine.Controller[Snapshot, hostsv1.HostMachineStatus]{
		Name: controllerName, Kind: hosts.MachineKind,
		Inputs: append([]engine.Input{
			engine.For(&hostsv1.HostMachine{}),
			engine.Watches(&hostsv1.HostMachine{}, forControlPlane).WhenChanged(func(object client.Object) string {
				return fmt.Sprint(startedControlPlane(*object.(*hostsv1.HostMachine)))
			}),
			engine.Watches(&hostsv1.Host{}, forHost),
			engine.Watches(&clusterv1.Machine{}, forMachine).WhenChanged(machineFingerprint),
			engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
				return ofCluster(ctx, reader, cluster.GetNamespace(), cluster.GetName())
			}).WhenChanged(func(object client.Object) string {
				cluster := object.(*clusterv1.Cluster)
				return fmt.Sprint(cluster.Generation, infrastructureProvisioned(cluster), controlPlaneInitialized(cluster), restore.InProgress(cluster))
			}),
			engine.Watches(&hostsv1.HostCluster{}, func(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
				return engine.KeysWhere(ctx, reader, &hostsv1.HostMachineList{}, func(*hostsv1.HostMachine) bool { return true },
					client.InNamespace(object.GetNamespace()))
			}),
			engine.WatchesWorkloadNodes(forNode),
			// Keys and bootstrap data, which the operations read.
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(operations.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				observer.waiter.Run(ctx, enqueue)
				<-ctx.Done()
				return nil
			}),
		}, filesInputs()...),
		Outputs: []engine.Output{
			engine.Writes(hosts.MachineKind, "patch", "patch status"), engine.Writes(hosts.HostKind, "patch"), engine.Writes(machineKind, "patch", "patch status"),
			engine.Operates(operations.System), engine.Operates(hostcare.System), engine.WritesWorkload(hosts.NodeKind, "delete"),
		},
		Observe: observer.observe,
		Object: func(s Snapshot) client.Object {
			if s.HostMachine == nil {
				return nil
			}
			return s.HostMachine
		},
		Plan: Plan, Invariants: invariants,
		Complete: func(o *unstructured.Unstructured) {
			o.SetFinalizers(append(o.GetFinalizers(), hostsv1.MachineFinalizer))
		},
		DebouncedStatusFields: []string{"addresses"},
		// A worker mostly waits for an upload or an installation.
		Concurrency: 100,
	}
}

// forHost returns the machines that have chosen a Host, and the machines without one.
func forHost(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &hostsv1.HostMachineList{}, func(machine *hostsv1.HostMachine) bool {
		return machine.Spec.Claim == nil || machine.Spec.Claim.Host == host.GetName()
	}, client.InNamespace(host.GetNamespace()))
}

// forControlPlane returns the machines that may be waiting for the installation of a control plane.
func forControlPlane(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	if !startedControlPlane(*object.(*hostsv1.HostMachine)) {
		return nil
	}
	return ofCluster(ctx, reader, object.GetNamespace(), object.GetLabels()[clusterv1.ClusterNameLabel])
}

// forMachine returns the HostMachine of a Machine. For a control plane it returns all of the cluster: they need the images of its
// version, or wait for it to take their clients.
func forMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine := object.(*clusterv1.Machine)
	ref := machine.Spec.InfrastructureRef
	if !isOnHost(machine) {
		return nil
	}
	keys := []engine.Key{{Namespace: machine.Namespace, Name: ref.Name}}
	if machines.IsControlPlane(machine) {
		keys = append(keys, ofCluster(ctx, reader, machine.Namespace, machine.Spec.ClusterName)...)
	}
	return keys
}

func isOnHost(machine *clusterv1.Machine) bool {
	ref := machine.Spec.InfrastructureRef
	return ref.Kind == hosts.MachineKind.Kind && ref.APIGroup == hosts.MachineKind.Group
}

// machineFingerprint leaves out the conditions that mirror the HostMachine, whose every change would else ask the host again.
func machineFingerprint(object client.Object) string {
	machine := object.(*clusterv1.Machine)
	return fmt.Sprint(machine.Generation, machine.Labels, machine.Annotations, machine.Status.NodeRef, machines.ServesAPI(machine), quorum.AwaitsHooks(machine),
		repair.Asked(machine), conditions.Find(machine.Status.Conditions, repair.Condition), mayRecover(machine))
}

func ofCluster(ctx context.Context, reader engine.Reader, namespace, cluster string) []engine.Key {
	return engine.KeysWhere(ctx, reader, &hostsv1.HostMachineList{}, func(*hostsv1.HostMachine) bool { return true }, inCluster(namespace, cluster)...)
}

func inCluster(namespace, cluster string) []client.ListOption {
	return []client.ListOption{client.InNamespace(namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster}, indexes.ForCluster(cluster)}
}

// invariants returns the rules that a plan violates.
func invariants(s Snapshot, decided plan.Plan[hostsv1.HostMachineStatus]) []string {
	var violations []string
	for _, action := range decided.Actions {
		if action.Verb() == "operate" && !holdsActiveClaim(s) {
			violations = append(violations, fmt.Sprintf("%s: change only a host whose Host is actively assigned to this machine", action))
		}
	}
	return violations
}
