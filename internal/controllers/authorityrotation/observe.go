// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// Snapshot is the input of Plan. Most fields are read only in the part of a step that needs them.
type Snapshot struct {
	Now time.Time
	// Cluster is nil if it does not exist, or has never had a rotation.
	Cluster *clusterv1.Cluster
	// Gate is the verdict of the maintenance windows.
	Gate windows.Gate
	// Expires is the first expiry of the authorities, before a rotation under a MaintenancePolicy.
	Expires time.Time
	// Problem explains why the rotation cannot start or continue; empty if it can.
	Problem string
	// ControlPlanePaused is true if the KubeadmControlPlane has the annotation for a pause.
	ControlPlanePaused bool
	// ControlPlaneVersion and ControlPlaneReplicas are from its spec.
	ControlPlaneVersion  string
	ControlPlaneReplicas int
	// Updates are the Secrets that move to their next stage.
	Updates []SecretUpdate
	// KubeconfigCurrent is true if the admin kubeconfig has the present authorities.
	KubeconfigCurrent bool
	Workload          plan.Known[Workload]
	Machines          []clusterv1.Machine
	Sets              []clusterv1.MachineSet
	Deployments       []clusterv1.MachineDeployment
	Pools             []clusterv1.MachinePool
	LastFailure       *plan.Failure
}

// SecretUpdate is the next content of a Secret. It includes private keys.
type SecretUpdate struct {
	Name            string
	UID             types.UID
	ResourceVersion string
	Data            map[string][]byte
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil || !isConcerned(cluster) {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if !authorities.Pending(cluster) || suspended(cluster) != nil {
		return s, nil
	}
	progress, err := authorities.ProgressOf(cluster)
	if err != nil {
		s.Problem = err.Error()
		return s, nil
	}
	if s.Gate, err = gates.Read(ctx, reader, cluster); err != nil {
		return s, err
	}
	if progress.Step == 0 {
		if err := observeExpiry(ctx, reader, &s); err != nil {
			return s, err
		}
		s.Problem, err = rotation.Refusal(ctx, reader.APIReader(), cluster, s.Now)
		return s, err
	}
	if err := observeStep(ctx, reader, &s, progress); err != nil {
		return s, err
	}
	return s, confirmProgress(ctx, reader, &s)
}

// confirmProgress drops the observations if they are for a step that only a stale cache still shows. It is the last read, so
// the Secrets in the snapshot cannot be of a later step.
func confirmProgress(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	live := &clusterv1.Cluster{}
	if err := reader.APIReader().Get(ctx, client.ObjectKeyFromObject(s.Cluster), live); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read Cluster: %w", err)
	}
	const key = clusterv1.AuthorityRotationAnnotation
	if live.UID != s.Cluster.UID || live.Annotations[key] != s.Cluster.Annotations[key] {
		*s = Snapshot{Now: s.Now} // an event follows when the cache has caught up
	}
	return nil
}

func observeStep(ctx context.Context, reader engine.Reader, s *Snapshot, progress authorities.Progress) error {
	controlPlane, problem, err := rotation.ReadControlPlane(ctx, reader, s.Cluster)
	s.Problem = problem
	if controlPlane == nil {
		return err
	}
	s.ControlPlanePaused, _ = lifecycle.Paused(nil, controlPlane)
	if s.ControlPlanePaused {
		return nil
	}
	s.ControlPlaneVersion, s.ControlPlaneReplicas = controlPlane.Spec.Version, int(ptr.Deref(controlPlane.Spec.Replicas, 1))
	if err := observeMachines(ctx, reader, s); err != nil || progress.Marked && len(markedMachines(*s)) > 0 {
		return err
	}
	pairs, err := observeSecrets(ctx, reader, s, progress, controlPlane)
	if err != nil || s.Problem != "" || len(s.Updates) > 0 {
		return err
	}
	workload, err := observeWorkload(ctx, reader, s.Cluster, progress, pairs)
	s.Workload = plan.Observed(workload, err, s.Now)
	if publish(*s, progress) != nil {
		return nil
	}
	// The cache may lack a Machine or a mark, and the next step would lock that Machine out. New Machines may lack their label.
	live := &clusterv1.MachineList{}
	if err := reader.APIReader().List(ctx, live, client.InNamespace(s.Cluster.Namespace)); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	s.Machines = machinesOf(s.Cluster, live)
	return nil
}

func observeMachines(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	all, sets, deployments, pools := &clusterv1.MachineList{}, &clusterv1.MachineSetList{}, &clusterv1.MachineDeploymentList{}, &clusterv1.MachinePoolList{}
	for _, list := range []client.ObjectList{all, sets, deployments, pools} {
		if err := reader.List(ctx, list, client.InNamespace(s.Cluster.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
			return fmt.Errorf("list Machines and their owners: %w", err)
		}
	}
	s.Machines, s.Sets, s.Deployments = machinesOf(s.Cluster, all), sets.Items, deployments.Items
	s.Pools = slices.DeleteFunc(slices.Clone(pools.Items), func(pool clusterv1.MachinePool) bool { return pool.Spec.ClusterName != s.Cluster.Name })
	slices.SortFunc(s.Pools, func(a, b clusterv1.MachinePool) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

func machinesOf(cluster *clusterv1.Cluster, list *clusterv1.MachineList) []clusterv1.Machine {
	own := slices.DeleteFunc(slices.Clone(list.Items), func(machine clusterv1.Machine) bool { return machine.Spec.ClusterName != cluster.Name })
	slices.SortFunc(own, func(a, b clusterv1.Machine) int { return cmp.Compare(a.Name, b.Name) })
	return own
}
