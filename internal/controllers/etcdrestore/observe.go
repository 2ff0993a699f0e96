// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of Plan. Most fields are read only for the task that needs them.
type Snapshot struct {
	Now time.Time
	// Cluster is nil if it does not exist, or there is nothing to do or to report.
	Cluster *clusterv1.Cluster
	// ControlPlane is nil if the Cluster has no KubeadmControlPlane.
	ControlPlane *controlplanev1.KubeadmControlPlane
	// OwnCluster is true if the controllers run in this cluster.
	OwnCluster bool
	// Machines are sorted by name.
	Machines []*clusterv1.Machine
	// Members are by name of the Machine.
	Members map[string]restore.Member
	// TargetConfig is the KubeadmConfig of the Machine that gets the data.
	TargetConfig *bootstrapv1.KubeadmConfig
	// Source is the snapshot for a proposal.
	Source plan.Known[restore.Snapshot]
	// NeedsNewMachine is true if the Source does not match the best survivor.
	NeedsNewMachine bool
	// Unattended is true if a policy allows the restore, and the provider proves the loss.
	Unattended bool
	Workload   plan.Known[Workload]
	// KeySecret is nil unless the user's Secret has keys of snapshots.
	KeySecret   *plan.Ref
	LastFailure *plan.Failure
}

type observer struct {
	systems Systems
	own     engine.Key
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure(), OwnCluster: key == o.own}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || !isConcerned(cluster) {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster.DeepCopy()
	if err := observeControlPlane(ctx, reader, &s); err != nil || obstacle(s) != "" {
		return s, err
	}
	var err error
	switch current := newState(s); {
	case current.awaitsAnswer():
		err = o.observeProposal(ctx, reader, &s, *current.request)
	case current.running != nil:
		err = o.observeRestore(ctx, reader, &s, *current.running)
	case isUnreachable(cluster):
		err = o.observeQuorum(ctx, reader, &s)
	}
	if err != nil || !s.Unattended && !hasRequest(cluster) && !restore.InProgress(cluster) {
		return s, err
	}
	if err := observeKeySecret(ctx, reader, &s); err != nil {
		return s, err
	}
	err = confirmRecord(ctx, reader, &s)
	return s, err
}

// confirmRecord drops the observations if the cache shows an earlier step, whose plan would delete the new Machines of the control plane.
// It is the last read.
func confirmRecord(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	live := &clusterv1.Cluster{}
	if err := reader.APIReader().Get(ctx, client.ObjectKeyFromObject(s.Cluster), live); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read Cluster: %w", err)
	}
	const key = clusterv1.EtcdRestoreAnnotation
	if live.UID != s.Cluster.UID || live.Annotations[key] != s.Cluster.Annotations[key] {
		*s = Snapshot{Now: s.Now} // an event follows when the cache has caught up
	}
	return nil
}

// get reads from the API server, and returns nil for an object that does not exist. Its option bypasses the engine's cache of Secrets.
func get[T any, Pointer interface {
	*T
	client.Object
}](ctx context.Context, reader engine.Reader, namespace, name string) (*T, error) {
	object := new(T)
	switch err := reader.APIReader().Get(ctx, engine.Key{Namespace: namespace, Name: name}, Pointer(object), &client.GetOptions{}); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return object, nil
}

func observeControlPlane(ctx context.Context, reader engine.Reader, s *Snapshot) (err error) {
	if hasKubeadmControlPlane(s.Cluster) {
		s.ControlPlane, err = get[controlplanev1.KubeadmControlPlane](ctx, reader, s.Cluster.Namespace, s.Cluster.Spec.ControlPlaneRef.Name)
	}
	return err
}

func observeKeySecret(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	secret, err := get[corev1.Secret](ctx, reader, s.Cluster.Namespace, restore.KeySecretName(s.Cluster.Name))
	if secret != nil && secret.Type == restore.KeySecretType && len(secret.Data) > 0 {
		s.KeySecret = new(plan.RefTo(secretKind, secret))
	}
	return err
}

func observeTargetConfig(ctx context.Context, reader engine.Reader, s *Snapshot, target *clusterv1.Machine) (err error) {
	if target != nil && target.Spec.Bootstrap.ConfigRef.IsDefined() {
		s.TargetConfig, err = get[bootstrapv1.KubeadmConfig](ctx, reader, target.Namespace, target.Spec.Bootstrap.ConfigRef.Name)
	}
	return err
}

func observeMachines(ctx context.Context, reader client.Reader, s *Snapshot, options ...client.ListOption) error {
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, append(options, client.InNamespace(s.Cluster.Namespace))...); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	s.Machines = nil
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == s.Cluster.Name {
			s.Machines = append(s.Machines, &list.Items[i])
		}
	}
	slices.SortFunc(s.Machines, func(a, b *clusterv1.Machine) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

func (o observer) observeQuorum(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if err := observeMachines(ctx, reader, s, indexes.ForCluster(s.Cluster.Name)); err != nil {
		return err
	}
	s.Members = o.systems.Inspect(ctx, newState(*s).controlPlanes)
	s.Unattended = isLossProven(newState(*s)) && o.systems.Unattended(ctx, s.Cluster)
	if !s.Unattended {
		return nil
	}
	return o.observeProposal(ctx, reader, s, restore.Request{})
}

// observeProposal reads past the cache, because a Machine that the proposal misses would not be fenced.
func (o observer) observeProposal(ctx context.Context, reader engine.Reader, s *Snapshot, request restore.Request) error {
	if err := observeMachines(ctx, reader.APIReader(), s); err != nil {
		return err
	}
	s.Members = o.systems.Inspect(ctx, newState(*s).controlPlanes)
	s.Workload = plan.Observed(Workload{}, readThroughQuorum(ctx, reader, s.Cluster), s.Now)
	s.OwnCluster = s.Workload.OK() && storesItself(ctx, reader, s.Cluster)
	current := newState(*s)
	proposal := assignRoles(current, request)
	if systems, reaches := o.systems.(Workers); reaches && isTotalLoss(proposal, request) {
		maps.Copy(s.Members, systems.Reach(ctx, placedWorkers(current)))
	}
	if !needsSnapshot(proposal, request) {
		return nil
	}
	version, spec, target := s.ControlPlane.Spec.Version, s.ControlPlane.Spec.KubeadmConfigSpec, current.machine(proposal.Target)
	if err := observeTargetConfig(ctx, reader, s, target); err != nil {
		return err
	}
	if target != nil {
		version = target.Spec.Version
	}
	if s.TargetConfig != nil {
		spec = s.TargetConfig.Spec
	}
	source, err := o.systems.FindSnapshot(ctx, s.Cluster, request.Snapshot, version, spec)
	if wanted := s.ControlPlane.Spec; err != nil && (version != wanted.Version || s.TargetConfig != nil && isOutdated(spec, wanted.KubeadmConfigSpec)) {
		// The user may have corrected the spec, which no rollout can apply without a quorum.
		source, err = o.systems.FindSnapshot(ctx, s.Cluster, request.Snapshot, wanted.Version, wanted.KubeadmConfigSpec)
		s.NeedsNewMachine = true
	}
	s.Source = plan.Observed(source, err, s.Now)
	return nil
}

// isOutdated compares the settings that a snapshot has to match.
func isOutdated(made, wanted bootstrapv1.KubeadmConfigSpec) bool {
	return !reflect.DeepEqual(made.ClusterConfiguration, wanted.ClusterConfiguration) || !reflect.DeepEqual(made.Files, wanted.Files)
}

func (o observer) observeRestore(ctx context.Context, reader engine.Reader, s *Snapshot, record restore.Record) error {
	if err := observeMachines(ctx, reader, s, indexes.ForCluster(s.Cluster.Name)); err != nil {
		return err
	}
	if current := newState(*s); len(lostMachines(current)) == 0 || current.target == nil {
		// The absence of a Machine allows the next step, or the deletion of a Node. The cache does not prove it.
		if err := observeMachines(ctx, reader.APIReader(), s); err != nil {
			return err
		}
	}
	current := newState(*s)
	if record.Step != restore.Fencing {
		workload, err := observeWorkload(ctx, reader, current)
		s.Workload = plan.Observed(workload, err, s.Now)
	}
	if record.Step == restore.Fencing || !s.Workload.OK() {
		s.Members = o.systems.Inspect(ctx, slices.DeleteFunc(current.controlPlanes, func(machine *clusterv1.Machine) bool {
			return machine != current.target && (record.Step != restore.Fencing || !slices.Contains(record.Survivors, machine.Name))
		}))
	}
	return observeTargetConfig(ctx, reader, s, current.target)
}
