// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now time.Time
	// Machine is nil without work, and Cluster if it does not exist.
	Machine *clusterv1.Machine
	Cluster *clusterv1.Cluster
	// Ahead is set for a Machine without an update in progress.
	Ahead *Ahead
	// Secret holds the target; zero if it does not exist.
	Secret  plan.Ref
	Objects plan.Known[Objects]
	// Progress is the report of the built-in updater, and Hook that of an extension.
	Progress plan.Known[inplace.Progress]
	Hook     hooks.Progress
	// Workload is read while the machine restarts.
	Workload plan.Known[Workload]
	// Watching is when this process first tried to reach the workload cluster.
	Watching    time.Time
	LastFailure *plan.Failure
}

// Objects are the approved change and the objects that get it. Bootstrap may be nil.
type Objects struct {
	Target                    route.Target
	Bootstrap, Infrastructure *contract.Object
}

// Workload is the machine as its cluster shows it.
type Workload struct {
	// Node is nil if it does not exist.
	Node *corev1.Node
	// Pods are the mirror Pods of a control plane.
	Pods []corev1.Pod
}

type observer struct {
	nodes Nodes
	// stager may be nil.
	stager Stager
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, machine := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &clusterv1.Machine{}
	if err := reader.Get(ctx, key, machine); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	record := inplace.RecordOf(machine)
	switch {
	case machines.Deleting(machine), !record.Active() && o.stager == nil:
		return s, nil
	case !record.Active():
		return o.observeAhead(ctx, reader, s, machine)
	}
	s.Machine = machine
	cluster, clusterKey := &clusterv1.Cluster{}, engine.Key{Namespace: key.Namespace, Name: machine.Spec.ClusterName}
	if err := reader.Get(ctx, clusterKey, cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if hold(s) != nil || record.Step == inplace.Starting || record.Step == inplace.Unknown {
		return s, nil
	}
	secret := &corev1.Secret{}
	err := reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: route.SecretName(machine, record)}, secret)
	if client.IgnoreNotFound(err) != nil {
		return s, fmt.Errorf("read the Secret of the update: %w", err)
	}
	var objects Objects
	if err == nil && !metav1.IsControlledBy(secret, machine) {
		err = fmt.Errorf("Secret %s does not belong to the Machine", secret.Name)
	}
	if err == nil {
		s.Secret = plan.RefTo(secretKind, secret)
		objects, err = readObjects(ctx, reader, machine, secret)
	}
	s.Objects = plan.Observed(objects, err, s.Now)
	switch {
	case record.Extension && record.Step == inplace.Updating:
		s.Hook = extensions.Progress(ctx, reader, hooks.UpdateMachine, machine)
	case !record.Extension && (record.Step == inplace.Preparing || record.Step == inplace.Updating || record.Step == inplace.RollingBack):
		progress, err := o.nodes.Progress(ctx, machine, record.ID)
		s.Progress = plan.Observed(progress, err, s.Now)
	}
	if record.Restarts() || awaitsRecovery(record) {
		workload, err := readWorkload(ctx, reader, clusterKey, machine, record.Step == inplace.Verifying)
		s.Workload = plan.Observed(workload, err, s.Now)
	}
	if workloads := reader.Workloads(); workloads != nil {
		s.Watching = workloads.Probe(clusterKey).Since
	}
	return s, nil
}

func readObjects(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine, secret *corev1.Secret) (objects Objects, err error) {
	if objects.Target, err = route.TargetIn(secret, machine); err != nil {
		return objects, err
	}
	read := func(role string, ref clusterv1.ContractVersionedObjectReference) *contract.Object {
		if err != nil || !ref.IsDefined() {
			return nil
		}
		var object *contract.Object
		if object, err = reader.Contract(ctx, role, contract.RefFrom(ref), machine.Namespace); err == nil && !metav1.IsControlledBy(object, machine) {
			err = fmt.Errorf("%s %s does not belong to the Machine", ref.Kind, ref.Name)
		}
		return object
	}
	objects.Bootstrap, objects.Infrastructure = read("BootstrapConfig", machine.Spec.Bootstrap.ConfigRef), read("InfraMachine", machine.Spec.InfrastructureRef)
	return objects, err
}

func readWorkload(ctx context.Context, reader engine.Reader, cluster engine.Key, machine *clusterv1.Machine, withPods bool) (Workload, error) {
	if reader.Workloads() == nil {
		return Workload{}, engine.ErrNotConnected
	}
	if !machine.Status.NodeRef.IsDefined() {
		return Workload{}, errors.New("the Machine does not name its Node")
	}
	workload, err := reader.Workloads().Reader(ctx, cluster)
	if err != nil {
		return Workload{}, err
	}
	node, pods := &corev1.Node{}, &corev1.PodList{}
	if err := workload.Get(ctx, client.ObjectKey{Name: machine.Status.NodeRef.Name}, node); err != nil {
		return Workload{}, client.IgnoreNotFound(err)
	}
	if withPods && machines.IsControlPlane(machine) {
		err = workload.List(ctx, pods, client.InNamespace(metav1.NamespaceSystem), client.MatchingFields{"spec.nodeName": node.Name})
	}
	return Workload{Node: node, Pods: pods.Items}, err
}
