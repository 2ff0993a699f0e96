// SPDX-License-Identifier: Apache-2.0

// Package machineupdate carries out the update in place that the owner of a Machine has started. Package inplace describes the steps.
// The Machine's controller reports them.
package machineupdate

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

// Nodes reads the machines of built-in providers.
type Nodes interface {
	Progress(ctx context.Context, machine *clusterv1.Machine, id string) (inplace.Progress, error)
}

// Stager is a Nodes for which programs take time to arrive, so that machines get them before their turn.
type Stager interface {
	HasStaged(ctx context.Context, machine *clusterv1.Machine) bool
}

// Controller returns the controller. Nodes send no events, so it polls during an update, and other Machines cost it nothing.
func Controller(nodes Nodes) engine.Controller[Snapshot, Status] {
	polled := func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }
	own, workers := engine.For(&clusterv1.Machine{}).WhenChanged(watchedFields), polled
	stager, stages := nodes.(Stager)
	if stages {
		own, workers = engine.Watches(&clusterv1.Machine{}, withNextInLine).WhenChanged(stagingFields), stagedWorkers
	}
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			own,
			engine.Watches(&clusterv1.MachineDeployment{}, workers).WhenChanged(strategyField),
			engine.Watches(&clusterv1.Cluster{}, polled),
			engine.WatchesContract("BootstrapConfig", polled),
			engine.WatchesContract("InfraMachine", polled),
			engine.ReadsUncached(&corev1.Secret{}),
			extensions.Input(),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch"),
			engine.Writes(secretKind, "delete"),
			engine.WritesContract("BootstrapConfig", "patch"),
			engine.WritesContract("InfraMachine", "patch"),
			engine.Operates(inplace.System),
			extensions.Output(),
		},
		Observe: observer{nodes, stager}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Machine == nil {
				return nil
			}
			return s.Machine
		},
		Plan:        Plan,
		Concurrency: 50,
	}
}

func watchedFields(machine client.Object) string {
	if inplace.RecordOf(machine).Step == "" {
		return ""
	}
	return fmt.Sprint(machine.GetAnnotations(), machine.GetGeneration(), machine.GetDeletionTimestamp() != nil)
}

// stagingFields leaves out Machines that merely become available. The next step of a running update finds them.
func stagingFields(object client.Object) string {
	machine := object.(*clusterv1.Machine)
	if !hasStaging(machine) && !isOutdated(machine) {
		return watchedFields(machine)
	}
	return fmt.Sprint(watchedFields(machine), machine.Annotations, machine.Spec.Version, canReceive(machine), isOutdated(machine))
}

// withNextInLine adds the Machines that get or lose programs after a change of this one.
func withNextInLine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine, keys := object.(*clusterv1.Machine), []engine.Key{client.ObjectKeyFromObject(object)}
	if !leads(machine) && !hasStaging(machine) && machine.Annotations[inplace.EndedAnnotation] == "" {
		return keys
	}
	l, _ := readLine(ctx, reader, machine) // the next event repeats it
	names := l.next()
	for _, worker := range l.workers {
		if machines.IsControlPlane(machine) && l.hasUnusedStaging(worker) {
			names = append(names, worker.Name)
		}
	}
	for _, name := range names {
		keys = append(keys, engine.Key{Namespace: machine.Namespace, Name: name})
	}
	return keys
}

func stagedWorkers(ctx context.Context, reader engine.Reader, deployment client.Object) []engine.Key {
	cluster := indexes.ForCluster(deployment.(*clusterv1.MachineDeployment).Spec.ClusterName)
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineList{}, hasStaging, client.InNamespace(deployment.GetNamespace()), cluster)
}

func strategyField(deployment client.Object) string {
	return effective.Of(deployment).UpdateStrategy.Value
}
