// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	volumedata "github.com/slipway-project/slipway/internal/data/volumes"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
)

// controllerTimeout is how long a task may stay without any report.
const controllerTimeout = 30 * time.Second

// listOutage is short, because a wrong endpoint looks like a passing failure.
const listOutage = 10 * time.Second

// ParseClaim returns NAMESPACE/NAME. A name alone is in the namespace default.
func ParseClaim(text string) (string, error) {
	namespace, name, qualified := strings.Cut(text, "/")
	if !qualified {
		namespace, name = metav1.NamespaceDefault, text
	}
	if len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) > 0 {
		return "", operations.UsageErrorf("%.100q is no claim; write NAMESPACE/NAME, as slipway volume list shows it", text)
	}
	return namespace + "/" + name, nil
}

// OnlyCluster returns the name of the Cluster for a command that names none.
func OnlyCluster(ctx context.Context, reader client.Reader, namespace, advice string) (string, error) {
	list := &clusterv1.ClusterList{}
	if err := reader.List(ctx, list, client.InNamespace(namespace), client.Limit(2)); err != nil || len(list.Items) != 1 {
		return "", cmp.Or(err, operations.UsageErrorf("%s; slipway get clusters shows them", advice))
	}
	return list.Items[0].Name, nil
}

// Tasks runs the VolumeTasks of a Cluster.
type Tasks struct {
	Client  client.Client
	Cluster *clusterv1.Cluster
	// Report gets the status of an open task several times a second. Blocked is true once for each cause for which a restore stands
	// still; the restore continues.
	Report func(storagev1.VolumeTaskStatus)
	// Places names the Node that gets the data of a claim in a restore of many. The task chooses one for the others.
	Places map[string]string

	// interval replaces the time between two reads of a task.
	interval time.Duration
	// annotations are for new tasks.
	annotations map[string]string
}

// Check refuses a cluster without a machine on which a task could run.
func (t Tasks) Check(ctx context.Context) error {
	if features.Volumes.CheckCluster(t.Cluster) == nil {
		return nil
	}
	machines, err := t.machines(ctx)
	return cmp.Or(err, features.Volumes.CheckMachines(t.Cluster, machines))
}

// list returns the tasks of the Cluster.
func (t Tasks) list(ctx context.Context) ([]storagev1.VolumeTask, error) {
	if cause := snapshots.Suspended(t.Cluster); cause != "" {
		return nil, fmt.Errorf("no task of a volume begins or ends while %s", cause)
	}
	list := &storagev1.VolumeTaskList{}
	err := t.Client.List(ctx, list, client.InNamespace(t.Cluster.Namespace))
	if meta.IsNoMatchError(err) {
		return nil, errors.New("the management cluster has no VolumeTasks; update it to this version of Slipway")
	}
	return slices.DeleteFunc(list.Items, func(task storagev1.VolumeTask) bool { return task.Spec.ClusterName != t.Cluster.Name }), err
}

func (t Tasks) open(ctx context.Context, claim string) ([]storagev1.VolumeTask, error) {
	list, err := t.list(ctx)
	return slices.DeleteFunc(list, func(task storagev1.VolumeTask) bool {
		return task.Spec.Claim != claim || volumetasks.RecordOf(&task).Step.Ended()
	}), err
}

func (t Tasks) command(verb, claim string) string {
	return volumetasks.Command(verb, t.Cluster.Namespace, t.Cluster.Name, claim)
}

// hasDataError is the refusal of a restore that would overwrite data.
type hasDataError struct {
	error
	// claim has the data. It is the task's own unless that has none.
	claim string
}

// Run returns the summary of a task. A command that is repeated after an interruption follows the first one's task.
func (t Tasks) Run(ctx context.Context, spec storagev1.VolumeTaskSpec) (string, error) {
	task, err := t.start(ctx, spec)
	if err != nil {
		return "", err
	}
	return t.await(ctx, task)
}

func (t Tasks) start(ctx context.Context, spec storagev1.VolumeTaskSpec) (*storagev1.VolumeTask, error) {
	open, err := t.open(ctx, spec.Claim)
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	task := volumetasks.New(t.Cluster, volumetasks.ByCommand, spec)
	task.Annotations = maps.Clone(t.annotations)
	task.GenerateName = fmt.Sprintf("%.45s-%s-", t.Cluster.Name, strings.ToLower(string(spec.Action)))
	for i := range open {
		other := &open[i]
		alike := other.Spec.Action == spec.Action && other.DeletionTimestamp == nil && maps.Equal(other.Labels, task.Labels)
		switch withdrawn := volumetasks.IsWithdrawn(other); {
		case alike && withdrawn && volumetasks.RecordOf(other).Step == volumetasks.Checking: // this is the new request for which it waits
			if err := t.Client.Delete(ctx, other); client.IgnoreNotFound(err) != nil {
				return nil, err
			}
		case alike && !withdrawn && other.Spec == task.Spec && spec.Action != storagev1.Backup:
			return other, nil
		}
	}
	return task, t.Client.Create(ctx, task, operations.FieldOwner)
}

func (t Tasks) await(ctx context.Context, task *storagev1.VolumeTask) (string, error) {
	began := time.Now()
	err := t.follow(ctx, task, func() bool {
		return task.Status.Blocked || task.Status.Step == "" && time.Since(began) > controllerTimeout
	})
	switch {
	case apierrors.IsNotFound(err):
		return "", errors.New("the task was canceled")
	case err != nil: // ErrorText would drop the advice from a wrapped error
		return "", fmt.Errorf("%s; the task continues, unless you run: %s", operations.ErrorText(err), t.command("cancel", task.Spec.Claim))
	}
	return t.result(ctx, task)
}

// result is for a task that has ended, or that needs a person.
func (t Tasks) result(ctx context.Context, task *storagev1.VolumeTask) (string, error) {
	record, problem := volumetasks.RecordOf(task), errors.New(cmp.Or(task.Status.Message, "no controller has taken the task; check them with slipway status"))
	switch {
	case record.Step == volumetasks.Succeeded:
		return task.Status.Message, nil
	case record.Step == volumetasks.Checking: // it must not begin later, when the user no longer expects it
		if err := client.IgnoreNotFound(t.Client.Delete(ctx, task)); err != nil {
			return "", errors.Join(problem, err)
		}
		if claim := task.Status.ClaimWithData; claim != "" {
			return "", hasDataError{problem, claim}
		}
	case record.Step == volumetasks.Failed && !record.Switched && task.Spec.Action != storagev1.Prune:
		return "", fmt.Errorf("%w\nThe data of the claim is unchanged", problem) // the problem may end with a command
	}
	return "", problem
}

// follow outlasts a restart of the management cluster.
func (t Tasks) follow(ctx context.Context, task *storagev1.VolumeTask, stuck func() bool) error {
	wait := operations.Wait{Limit: operations.Forever, Interval: cmp.Or(t.interval, 150*time.Millisecond), Outage: 2 * time.Minute}
	var still standstill
	report := func(status storagev1.VolumeTaskStatus) {
		if status.Step != "" && t.Report != nil {
			status.Blocked = task.Spec.Action == storagev1.Restore && still.hasNewCause(status, time.Now())
			t.Report(status)
		}
	}
	return wait.Until(ctx, func(ctx context.Context) (string, error) {
		current := &storagev1.VolumeTask{}
		if err := t.Client.Get(ctx, client.ObjectKeyFromObject(task), current); err != nil {
			if last := task.Status; ctx.Err() == nil && !apierrors.IsNotFound(err) {
				last.Message = "the task cannot be read: " + operations.ErrorText(err)
				report(last)
			}
			return "", err
		}
		*task = *current
		if volumetasks.Step(task.Status.Step).Ended() || stuck() {
			return "", nil
		}
		report(task.Status)
		return "the task runs", nil
	})
}

// Cancel ends the open tasks of a claim, and returns a sentence for each.
func (t Tasks) Cancel(ctx context.Context, claim string, revert bool) (results []string, err error) {
	open, err := t.open(ctx, claim)
	if err == nil && len(open) == 0 {
		return []string{"No task works on the claim " + claim + "."}, nil
	}
	for i := range open {
		if revert && volumetasks.RecordOf(&open[i]).Step != volumetasks.Checking {
			err = cmp.Or(err, t.Client.Patch(ctx, &open[i], client.RawPatch(types.MergePatchType, []byte(`{"spec":{"revert":true}}`)), operations.FieldOwner))
		} else {
			err = cmp.Or(err, client.IgnoreNotFound(t.Client.Delete(ctx, &open[i])))
		}
	}
	for i := 0; err == nil && i < len(open); i++ {
		task, uid := &open[i], open[i].UID
		err = client.IgnoreNotFound(t.follow(ctx, task, func() bool { return task.UID != uid }))
		result := "the claim has its old data"
		if record := volumetasks.RecordOf(task); record.Switched && (!revert || record.Step == volumetasks.Succeeded) {
			result = "the claim has the new copy, and slipway volume list shows whether the old one is left"
		} else if record.Switched {
			result = record.Problem
		}
		results = append(results, fmt.Sprintf("VolumeTask %s has ended; %s.", task.Name, result))
	}
	return results, err
}

// Vacate moves all volumes off a Machine. One move can take several.
func (t Tasks) Vacate(ctx context.Context, machine *clusterv1.Machine, allowOutage bool, moved func(summary string)) error {
	for _, volume := range volumes.Guarded(machine) {
		current := &clusterv1.Machine{}
		if err := t.Client.Get(ctx, client.ObjectKeyFromObject(machine), current); err != nil {
			return err
		}
		if volume.InUse() && slices.Contains(volumes.Guarded(current), volume) {
			summary, err := t.Run(ctx, storagev1.VolumeTaskSpec{Action: storagev1.Move, Claim: volume.Claim, AllowOutage: allowOutage})
			if err != nil {
				return fmt.Errorf("move %s: %w", volume.Claim, err)
			}
			moved(summary)
		}
	}
	return nil
}

// Backups lists the backups of a cluster in a store, or else in that of its policy. reader is needed only without a store.
func Backups(ctx context.Context, reader client.Reader, from *store.Store, cluster types.NamespacedName) (list []volumetasks.Backup, err error) {
	ctx = store.Outlast(ctx, listOutage)
	if from != nil {
		list, err = volumedata.List(ctx, from, cluster, "")
	} else {
		_, list, err = volumedata.Find(ctx, reader, cluster, "")
	}
	volumetasks.FillWith(list)
	return list, err
}
