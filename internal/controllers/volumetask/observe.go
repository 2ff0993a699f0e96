// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"context"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now  time.Time
	Task *storagev1.VolumeTask
	// Cluster and Policy may be nil.
	Cluster  *clusterv1.Cluster
	Policy   *storagev1.VolumePolicy
	Machines []clusterv1.Machine
	// Others are the cluster's other running tasks, by their IDs.
	Others      map[string]Other
	Job         volumetasks.Job
	Workload    plan.Known[Workload]
	LastFailure *plan.Failure
}

// Other describes another task.
type Other struct {
	Name, Claim                        string
	Restores, Begun, Switched, Blocked bool
	// Copied is the end of a first pass after which it has not stopped its Pods yet. Down is the time of a stop from which they are not back.
	Copied, Down time.Time
}

// Workload has objects of the workload cluster; of namespaced kinds, the ones in the namespace of the claim.
type Workload struct {
	Volumes []corev1.PersistentVolume
	Claims  []corev1.PersistentVolumeClaim
	Pods    []corev1.Pod
	Budgets []policyv1.PodDisruptionBudget
	Nodes   []corev1.Node
	// Residents are all Pods on the Nodes that may become the target.
	Residents map[string][]corev1.Pod
	// Kept has the stopped Pods that no controller would create again; may be nil.
	Kept *corev1.Secret
	// Holds are the task's own, also the ones that have ended.
	Holds []corev1.Pod
	// Quotas and Absent, the objects that the Pods need in vain, are read before a stop. Absent is also read for Pods that do not start.
	Quotas []corev1.ResourceQuota
	Absent []Need
	// Namespace is read for a task that stops Pods; nil if it does not exist.
	Namespace *corev1.Namespace
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, jobs volumetasks.Jobs) (Snapshot, error) {
	s, task, cluster := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &storagev1.VolumeTask{}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, task); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Task, s.Job = task, jobs.Job(plan.RefTo(kind, task))
	if err := reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: task.Spec.ClusterName}, cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if volumetasks.RecordOf(task).Step.Ended() && !missesPods(task, s.Now) || hold(s) != nil {
		return s, nil
	}
	policies, list, tasks := &storagev1.VolumePolicyList{}, &clusterv1.MachineList{}, &storagev1.VolumeTaskList{}
	own := []client.ListOption{client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy, indexes.ForCluster(cluster.Name)}
	if err := cmp.Or(reader.List(ctx, policies, own[:2]...), reader.List(ctx, list, own...), reader.List(ctx, tasks, own...)); err != nil {
		return s, err
	}
	s.Policy, s.Others = settings.VolumePolicy(volumetasks.PolicyOf(policies.Items, cluster), cluster), map[string]Other{}
	s.Machines = slices.DeleteFunc(list.Items, func(machine clusterv1.Machine) bool { return machine.Spec.ClusterName != cluster.Name })
	for i := range tasks.Items {
		other := &tasks.Items[i]
		if record := volumetasks.RecordOf(other); other.UID != task.UID && !record.Step.Ended() {
			s.Others[volumetasks.IDOf(other)] = describeOther(other, record, jobs.Job(plan.RefTo(kind, other)))
		}
	}
	found, err := readWorkload(ctx, reader.Workloads(), s)
	s.Workload = plan.Observed(found, err, s.Now)
	return s, nil
}

// readWorkload reads the Pods after the volumes. So if a volume is missing, the list has each Pod that can have mounted it. The holds
// are last, so one that is in force has been so during all other reads.
func readWorkload(ctx context.Context, workloads engine.Workloads, s Snapshot) (w Workload, _ error) {
	if workloads == nil {
		return w, engine.ErrNotConnected
	}
	from, err := workloads.Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	list := func(into client.ObjectList, options ...client.ListOption) {
		if err == nil {
			err = from.List(ctx, into, options...)
		}
	}
	all, claims, pods := &corev1.PersistentVolumeList{}, &corev1.PersistentVolumeClaimList{}, &corev1.PodList{}
	budgets, nodes, namespace := &policyv1.PodDisruptionBudgetList{}, &corev1.NodeList{}, client.InNamespace(path.Dir(s.Task.Spec.Claim))
	list(all)
	list(claims, namespace)
	list(pods, namespace)
	list(budgets, namespace)
	list(nodes)
	if err != nil {
		return w, err
	}
	w = Workload{Volumes: all.Items, Claims: claims.Items, Pods: pods.Items, Budgets: budgets.Items, Nodes: nodes.Items, Residents: map[string][]corev1.Pod{}}
	s.Workload.Value = w
	known := newState(s)
	for _, node := range known.possibleNodes() {
		residents := &corev1.PodList{}
		list(residents, client.MatchingFields{"spec.nodeName": node})
		w.Residents[node] = residents.Items
	}
	if err == nil && known.stopsPods() && known.record.Stopped.IsZero() && !s.Job.Running {
		quotas := &corev1.ResourceQuotaList{}
		list(quotas, namespace)
		w.Quotas, err = quotas.Items, cmp.Or(err, readNeeds(ctx, from, known.returning(), &w))
	}
	if err == nil && known.record.Step == volumetasks.Starting && known.age() > usualStart {
		_ = readNeeds(ctx, from, slices.DeleteFunc(slices.Clone(known.users), serves), &w) // it only explains the wait
	}
	if err == nil && known.stopsPods() {
		found := &corev1.Namespace{}
		if err = from.Get(ctx, engine.Key{Name: string(namespace)}, found); err == nil {
			w.Namespace = found
		}
		err = client.IgnoreNotFound(err)
	}
	if err == nil && !known.record.Stopped.IsZero() {
		kept := &corev1.Secret{}
		if err = from.Get(ctx, known.keptName(), kept); err == nil {
			w.Kept = kept
		}
		err = client.IgnoreNotFound(err)
	}
	if !known.record.Held.IsZero() {
		holds := &corev1.PodList{}
		list(holds, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{volumetasks.HoldLabel: known.id})
		w.Holds = holds.Items
	}
	return w, err
}

func readNeeds(ctx context.Context, from client.Reader, pods []*corev1.Pod, into *Workload) error {
	seen := map[Need]bool{}
	for _, pod := range pods {
		for _, need := range needsOf(pod) {
			if seen[need] {
				continue
			}
			seen[need] = true
			object := map[string]client.Object{
				accountKind.Kind: &corev1.ServiceAccount{}, configKind.Kind: &corev1.ConfigMap{}, secretKind.Kind: &corev1.Secret{},
			}[need.Kind]
			if err := from.Get(ctx, engine.Key{Namespace: pod.Namespace, Name: need.Name}, object); apierrors.IsNotFound(err) {
				into.Absent = append(into.Absent, need)
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

func describeOther(task *storagev1.VolumeTask, record volumetasks.Record, job volumetasks.Job) Other {
	other := Other{
		Name: task.Name, Claim: task.Spec.Claim, Restores: task.Spec.Action == storagev1.Restore,
		Begun: record.Step != volumetasks.Checking, Switched: record.Switched, Blocked: task.Status.Blocked,
	}
	if record.Step == volumetasks.Copying && job.Verb == volumetasks.FirstPass && !job.Running {
		other.Copied = job.Ended
	}
	if record.Ready.IsZero() && record.Step != volumetasks.Cleaning {
		other.Down = record.Stopped
	}
	return other
}
