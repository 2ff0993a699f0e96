// SPDX-License-Identifier: Apache-2.0

// Package machineheal repairs single parts of a machine, and keeps the machine: it starts stopped services, puts deleted manifests back, and
// rebuilds a damaged etcd member from the others. It works through the agent, because the cluster's API may be down.
package machineheal

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
)

// Nodes reads the machines of built-in providers.
type Nodes interface {
	// Inspect returns healing.ErrUnsupported for other providers.
	Inspect(ctx context.Context, machine *clusterv1.Machine) (healing.Report, error)
	Kept(machine *clusterv1.Machine) (kept bool, retry time.Time)
}

// Controller returns the controller. It reconciles Clusters, so that one writer changes etcd's members. withHosts is false without that kind.
func Controller(nodes Nodes, withHosts bool) engine.Controller[Snapshot, Status] {
	inputs := []engine.Input{
		engine.For(&clusterv1.Cluster{}).WhenChanged(func(cluster client.Object) string {
			return fmt.Sprint(cluster.GetGeneration(), cluster.GetAnnotations(), unreachableSince(cluster.(*clusterv1.Cluster)).Unix())
		}),
		engine.Watches(&clusterv1.Machine{}, clusterOfMachine).WhenChanged(watchedMachineFields),
		// These are read only during the polls for a Machine with a problem.
		engine.Watches(&clusterv1.MachineHealthCheck{}, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }),
	}
	if withHosts {
		inputs = append(inputs, engine.Watches(&hostsv1.Host{}, engine.ClusterOfHost))
	}
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), Inputs: inputs,
		Outputs: []engine.Output{engine.Writes(machineKind, "patch", "patch status"), engine.Operates(healing.System)},
		Observe: observer{nodes, withHosts}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan:        Plan,
		Concurrency: 50,
	}
}

// matters leaves out workers in containers, for which a new machine is the cheapest repair, unless a user asks.
func matters(machine *clusterv1.Machine) bool {
	return machines.IsControlPlane(machine) || repair.OnHost(machine) || machine.Annotations[healing.RecordAnnotation] != ""
}

func clusterOfMachine(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	if machine := object.(*clusterv1.Machine); matters(machine) {
		return []engine.Key{{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}}
	}
	return nil
}

func watchedMachineFields(object client.Object) string {
	m := Machine{Machine: object.(*clusterv1.Machine)}
	switch {
	case m.record().Active() || m.has(healing.Condition):
		return fmt.Sprint(m.Generation, m.Annotations, m.Status.NodeRef, m.Status.Conditions)
	case !matters(m.Machine) || !hasJoined(m.Machine):
		return m.Annotations[healing.RecordAnnotation]
	}
	return fmt.Sprint(m.Generation, m.Annotations, failing(m.Machine) == nil, m.hasEtcd(), machines.ServesAPI(m.Machine),
		m.has(controlplanev1.APIServerPodHealthyCondition))
}
