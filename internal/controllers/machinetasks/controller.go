// SPDX-License-Identifier: Apache-2.0

// Package machinetasks installs the failover service on the control planes of containers and hosts, and reinstalls CoreDNS or kube-proxy
// from one of them on request. No other controller waits for it.
package machinetasks

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodetasks"
)

var kind = clusterv1.GroupVersion.WithKind("Machine")

// Controller returns the controller for the Machines whose infrastructure has one of these kinds.
func Controller(infrastructure []string, agentVersion func() string) engine.Controller[Snapshot, Status] {
	o := observer{infrastructure, agentVersion}
	return engine.Controller[Snapshot, Status]{
		Name: "machinetasks", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Machine{}).WhenChanged(o.machineFields),
			engine.Watches(&clusterv1.Cluster{}, o.machinesOf).WhenChanged(clusterFields),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch"), engine.Operates(nodetasks.System)},
		Observe: o.observe,
		Object: func(s Snapshot) client.Object {
			if s.Machine == nil {
				return nil
			}
			return s.Machine
		},
		Plan: Plan,
	}
}

type observer struct {
	infrastructure []string
	agentVersion   func() string
}

func (o observer) isConcerned(machine *clusterv1.Machine) bool {
	spec := &machine.Spec
	return machines.IsControlPlane(machine) && addons.RunsPods(spec.ProviderID) && spec.Bootstrap.ConfigRef.Kind == "KubeadmConfig" &&
		slices.Contains(o.infrastructure, spec.InfrastructureRef.Kind)
}

func (o observer) machineFields(object client.Object) string {
	if machine := object.(*clusterv1.Machine); o.isConcerned(machine) {
		return fmt.Sprint(machine.Annotations, machine.DeletionTimestamp != nil, hasJoined(machine), nodeIsSilent(machine))
	}
	return ""
}

func clusterFields(object client.Object) string {
	cluster := object.(*clusterv1.Cluster)
	return fmt.Sprint(cluster.Generation, restore.InProgress(cluster), hasPeers(cluster))
}

func (o observer) machinesOf(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineList{}, func(machine *clusterv1.Machine) bool {
		return machine.Spec.ClusterName == cluster.GetName() && o.isConcerned(machine)
	}, client.InNamespace(cluster.GetNamespace()), indexes.ForCluster(cluster.GetName()))
}

// observe treats other Machines as missing, so that they cost neither memory nor log lines.
func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	machine, cluster := &clusterv1.Machine{}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, machine); err != nil || !o.isConcerned(machine) {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	if err := reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: machine.Spec.ClusterName}, cluster); err != nil {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	return Snapshot{Now: reader.Now(), Machine: machine, Cluster: cluster, Agent: fmt.Sprintf("%.12s", o.agentVersion()), LastFailure: reader.LastFailure()}, nil
}
