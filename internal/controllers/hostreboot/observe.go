// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster  *clusterv1.Cluster
	Machines []*clusterv1.Machine
	// Hosts have an active claim of the Cluster.
	Hosts []*hostsv1.Host
	// Observed has the Machines with a record, and MaxUnavailable the MachineDeployments, by their label.
	Observed       map[string]Observed
	MaxUnavailable map[string]int
	// Policy is the first by name that asks for reboots; may be nil.
	Policy *Policy
	// Closed explains why no reboot may begin now; empty in a window. Opens is the time at which that may change.
	Closed string
	Opens  time.Time
	// Patch is the Secret of the Run, and Command its content.
	Patch   plan.Known[plan.Ref]
	Command string `json:"-"`
	// Watching is when this process first tried to reach the workload cluster.
	Watching    time.Time
	LastFailure *plan.Failure
}

// Observed is the state of a machine outside the management cluster.
type Observed struct {
	Report plan.Known[hostcare.Report]
	// Node is nil if it does not exist.
	Node plan.Known[*corev1.Node]
}

// Policy is the part of a MaintenancePolicy that a Run needs.
type Policy struct {
	Name, Secret string
	AllowOutage  bool
}

type observer struct{ nodes Nodes }

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || cluster.DeletionTimestamp != nil {
		return s, client.IgnoreNotFound(err)
	}
	if err := readMachines(ctx, reader, &s, cluster); err != nil || !hasWork(s, cluster) {
		return s, err
	}
	s.Cluster = cluster.DeepCopy()
	if hold(cluster) != nil {
		return s, nil
	}
	if run := hostcare.RunOf(cluster); run.Active() && run.Stopped == "" && run.Secret != "" {
		readCommand(ctx, reader, &s, run.Secret)
	}
	s.Observed = map[string]Observed{}
	for _, machine := range s.Machines {
		if hostcare.RecordOf(machine).Step != "" && !machines.Deleting(machine) {
			s.Observed[machine.Name] = o.readMachine(ctx, reader, s, machine)
		}
	}
	if workloads := reader.Workloads(); workloads != nil {
		s.Watching = workloads.Probe(key).Since
	}
	s.Now = reader.Now() // a silent host takes time, in which a window or a permission can end
	err := errors.Join(readPolicies(ctx, reader, &s), readBudgets(ctx, reader, &s))
	return s, err
}

func hasWork(s Snapshot, cluster *clusterv1.Cluster) bool {
	return hostcare.RunOf(cluster).Active() || slices.ContainsFunc(s.Hosts, hostHasWork) || slices.ContainsFunc(s.Machines, machineHasWork)
}

// readMachines shares the content of the objects with the cache.
func readMachines(ctx context.Context, reader engine.Reader, s *Snapshot, cluster *clusterv1.Cluster) error {
	all, list := &hostsv1.HostList{}, &clusterv1.MachineList{}
	err := reader.List(ctx, all, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy)
	for i := range all.Items {
		if claim := all.Items[i].Spec.Claim; claim != nil && claim.Cluster == cluster.Name && claim.Phase == hostsv1.ClaimActive {
			s.Hosts = append(s.Hosts, &all.Items[i])
		}
	}
	if err != nil || len(s.Hosts) == 0 && !hostcare.RunOf(cluster).Active() {
		return err
	}
	err = reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == cluster.Name {
			s.Machines = append(s.Machines, &list.Items[i])
		}
	}
	return err
}

func readPolicies(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	policies, err := gates.Policies(ctx, reader, s.Cluster.Namespace)
	gate := windows.Of(policies, s.Cluster, s.Now)
	s.Opens = gate.Recheck
	if gate.Closed {
		s.Closed = gate.Message
	}
	for _, policy := range windows.Selecting(policies, s.Cluster) {
		if reboots := policy.Spec.Reboots; reboots != nil && s.Policy == nil {
			s.Policy = &Policy{policy.Name, reboots.PatchCommandSecret, reboots.AllowOutage}
		}
	}
	return err
}

func readBudgets(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	list := &clusterv1.MachineDeploymentList{}
	err := reader.List(ctx, list, client.InNamespace(s.Cluster.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy)
	s.MaxUnavailable = map[string]int{}
	for _, deployment := range list.Items {
		_, limit, _ := machines.RolloutLimits(deployment.Spec.Rollout.Strategy, int(ptr.Deref(deployment.Spec.Replicas, 1)))
		s.MaxUnavailable[machines.LabelValue(deployment.Name)] = limit
	}
	return err
}

// readCommand checks the type, or the right to edit a Cluster or a policy would run the content of any Secret as root.
func readCommand(ctx context.Context, reader engine.Reader, s *Snapshot, name string) {
	secret := &corev1.Secret{}
	err := reader.APIReader().Get(ctx, engine.Key{Namespace: s.Cluster.Namespace, Name: name}, secret)
	switch command := secret.Data[hostcare.PatchKey]; {
	case err != nil:
		err = fmt.Errorf("read the patch command: %w", err)
	case secret.Type != hostcare.PatchSecretType || len(command) == 0 || len(command) > hostcare.MaxPatchSize:
		err = fmt.Errorf("Secret %s needs the type %s, and the entry %s with up to %d bytes",
			name, hostcare.PatchSecretType, hostcare.PatchKey, hostcare.MaxPatchSize)
	default:
		s.Command = string(command)
	}
	s.Patch = plan.Observed(plan.RefTo(secretKind, secret), err, s.Now)
}

// readMachine does not connect to a host that may be off for days.
func (o observer) readMachine(ctx context.Context, reader engine.Reader, s Snapshot, machine *clusterv1.Machine) Observed {
	record, observed := hostcare.RecordOf(machine), Observed{Report: plan.Known[hostcare.Report]{Err: "its host was not asked"}}
	asks, id := record.In(hostcare.Stopping, hostcare.Verifying, hostcare.Failed), ""
	if !record.Maintenance {
		retries := record.Step == hostcare.Failed && hostcare.RunOf(s.Cluster).Stopped == ""
		asks, id = retries || record.In(hostcare.Drained, hostcare.Stopping, hostcare.Away, hostcare.Verifying, hostcare.Returning), record.PatchID()
	}
	if asks {
		report, err := o.nodes.Report(ctx, machine, id)
		observed.Report = plan.Observed(report, err, s.Now)
	}
	node, err := readNode(ctx, reader, machine)
	observed.Node = plan.Observed(node, err, s.Now)
	return observed
}

func readNode(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine) (*corev1.Node, error) {
	if reader.Workloads() == nil || !machine.Status.NodeRef.IsDefined() {
		return nil, engine.ErrNotConnected
	}
	workload, err := reader.Workloads().Reader(ctx, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.ClusterName})
	if err != nil {
		return nil, err
	}
	node := &corev1.Node{}
	if err := workload.Get(ctx, client.ObjectKey{Name: machine.Status.NodeRef.Name}, node); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return node, nil
}
