// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
)

// Ahead describes the binaries that a Machine gets ahead of its update. Without a Version, its staged binaries are removed.
type Ahead struct {
	Version, Image string
	// Staged is true if the node has all programs that its annotation names.
	Staged bool
}

// observeAhead takes the programs from the update of another Machine, so an owner has approved them.
func (o observer) observeAhead(ctx context.Context, reader engine.Reader, s Snapshot, machine *clusterv1.Machine) (Snapshot, error) {
	if !hasStaging(machine) && !(canReceive(machine) && (isOutdated(machine) || follows(ctx, reader, machine))) {
		return s, nil
	}
	l, err := readLine(ctx, reader, machine)
	if err != nil {
		return s, err
	}
	if l.hasUnusedStaging(machine) {
		s.Ahead = &Ahead{}
	} else if leader := l.leaderOf(machine); leader != nil && slices.Contains(l.next(), machine.Name) {
		secret, key := &corev1.Secret{}, engine.Key{Namespace: leader.Namespace, Name: route.SecretName(leader, inplace.RecordOf(leader))}
		if err := reader.APIReader().Get(ctx, key, secret); err != nil {
			return s, client.IgnoreNotFound(err)
		}
		if target, err := route.TargetIn(secret, leader); err == nil && metav1.IsControlledBy(secret, leader) {
			s.Ahead = &Ahead{Version: inplace.RecordOf(leader).Version, Image: target.Infrastructure.Image()}
		}
	}
	if s.Ahead == nil {
		return s, nil
	}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}, cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Machine, s.Cluster = machine, cluster
	s.Ahead.Staged = hold(s) == nil && s.Ahead.Version != "" && hasStaging(machine) && o.stager.HasStaged(ctx, machine)
	return s, nil
}

// readLine shares the content of the Machines with the cache.
func readLine(ctx context.Context, reader engine.Reader, of *clusterv1.Machine) (line, error) {
	list, known := &clusterv1.MachineList{}, map[string]bool{}
	err := reader.List(ctx, list, client.InNamespace(of.Namespace), indexes.ForCluster(of.Spec.ClusterName), client.UnsafeDisableDeepCopy)
	var all []*clusterv1.Machine
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == of.Spec.ClusterName {
			all = append(all, &list.Items[i])
		}
	}
	return newLine(all, func(machine *clusterv1.Machine) bool {
		name := machine.Labels[clusterv1.MachineDeploymentNameLabel]
		if _, found := known[name]; !found {
			known[name] = follows(ctx, reader, machine)
		}
		return known[name]
	}), err
}

func follows(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine) bool {
	deployment, key := &clusterv1.MachineDeployment{}, engine.Key{Namespace: machine.Namespace, Name: machine.Labels[clusterv1.MachineDeploymentNameLabel]}
	if key.Name == "" || reader.Get(ctx, key, deployment) != nil {
		return false
	}
	strategy, invalid := inplace.StrategyOf(deployment)
	return invalid == nil && strategy != inplace.Replace && deployment.Spec.Rollout.Strategy.Type != clusterv1.OnDeleteMachineDeploymentStrategyType
}
