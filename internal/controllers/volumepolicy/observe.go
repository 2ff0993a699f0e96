// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster *clusterv1.Cluster
	// Policy is the zero value if none applies.
	Policy   storagev1.VolumePolicySpec
	Machines []clusterv1.Machine
	Tasks    []storagev1.VolumeTask
	// Survey measures the volumes, and Search looks for their folders. Jobs are by the name of their task.
	Survey, Search volumetasks.Job
	Jobs           map[string]volumetasks.Job
	// ConnectedSince is zero without a connection to the workload cluster.
	ConnectedSince time.Time
	// Stranded has the volumes of claims by their host, if that has neither a Machine nor a ready Node.
	Stranded        map[string][]volumes.Volume
	StrandedUnknown bool
	// NewKey is a random password if the backups have none.
	NewKey string `json:"-"`
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, jobs volumetasks.Jobs) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || cluster.DeletionTimestamp != nil {
		return s, client.IgnoreNotFound(err)
	}
	policies, list, tasks := &storagev1.VolumePolicyList{}, &clusterv1.MachineList{}, &storagev1.VolumeTaskList{}
	own := []client.ListOption{client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy, indexes.ForCluster(key.Name)}
	if err := cmp.Or(reader.List(ctx, policies, own[:2]...), reader.List(ctx, list, own...), reader.List(ctx, tasks, own...)); err != nil {
		return s, err
	}
	s.Machines = slices.DeleteFunc(list.Items, func(machine clusterv1.Machine) bool { return machine.Spec.ClusterName != key.Name })
	s.Tasks = slices.DeleteFunc(tasks.Items, func(task storagev1.VolumeTask) bool { return task.Spec.ClusterName != key.Name })
	s.observeStranded(reader, key)
	if policy := settings.VolumePolicy(volumetasks.PolicyOf(policies.Items, cluster), cluster); policy != nil {
		s.Policy = policy.Spec
	} else if len(s.Tasks)+len(s.Stranded)+len(ownConditions(cluster)) == 0 &&
		!slices.ContainsFunc(s.Machines, func(m clusterv1.Machine) bool {
			return m.Annotations[volumes.NotesAnnotation] != "" || volumes.HasData(&m)
		}) {
		return s, nil
	}
	slices.SortFunc(s.Machines, func(a, b clusterv1.Machine) int { return cmp.Compare(a.Name, b.Name) })
	s.Cluster, s.Jobs = cluster.DeepCopy(), map[string]volumetasks.Job{}
	s.Survey, s.Search = jobs.Job(plan.RefTo(kind, cluster)), jobs.Job(searchOwner(cluster))
	for i := range s.Tasks {
		s.Jobs[s.Tasks[i].Name] = jobs.Job(plan.RefTo(volumetasks.TaskKind, &s.Tasks[i]))
	}
	if probe := reader.Workloads().Probe(key); probe.Connected {
		s.ConnectedSince = probe.ReachableSince
	}
	if s.Policy.Backups == nil {
		return s, nil
	}
	err := reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: volumetasks.KeyName(key.Name)}, &corev1.Secret{})
	if apierrors.IsNotFound(err) {
		s.NewKey = rand.Text() + rand.Text()
	}
	return s, client.IgnoreNotFound(err)
}

func (s *Snapshot) observeStranded(reader engine.Reader, key engine.Key) {
	finder, finds := reader.Workloads().(engine.StrandedVolumes)
	if !finds || !slices.ContainsFunc(s.Machines, func(machine clusterv1.Machine) bool { return volumetasks.HasAgent(&machine) }) {
		return
	}
	byHost, known := finder.StrandedVolumes(key)
	for i := range s.Machines {
		delete(byHost, cmp.Or(volumes.RecordOf(&s.Machines[i]).Host, s.Machines[i].Status.NodeRef.Name))
	}
	s.Stranded, s.StrandedUnknown = byHost, !known
}
