// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations"
)

// Repair is the input of slipway repair machine.
type Repair struct {
	RebuildEtcd bool
	Timeout     time.Duration
}

// Run returns the result when the Machine works. It follows a repair that has already begun.
func (r Repair) Run(ctx context.Context, c client.Client, key client.ObjectKey, now time.Time, report func(string)) (string, error) {
	var once sync.Once
	announce := func(machine *clusterv1.Machine) { once.Do(func() { report(r.announcement(machine)) }) }
	if err := retry.RetryOnConflict(retry.DefaultBackoff, func() error { return r.submit(ctx, c, key, now, announce) }); err != nil {
		return "", fmt.Errorf("cannot repair Machine %s: %w", key.Name, err)
	}
	var last healing.Record
	// The machine may be one of the management cluster, so no outage ends the wait.
	err := operations.Wait{
		Limit: r.Timeout, Interval: time.Second, Outage: operations.Forever, Report: report, Advice: "the controllers continue the repair",
		Late: func(progress string) error {
			return fmt.Errorf("Machine %s is not repaired after %s, and the controllers continue: %s", key.Name, r.Timeout, progress)
		},
	}.Until(ctx, func(ctx context.Context) (string, error) {
		machine := &clusterv1.Machine{}
		if err := c.Get(ctx, key, machine); err != nil {
			return "", err
		}
		record := healing.RecordOf(machine)
		if record.Cause != last.Cause && record.Cause != "" {
			report(record.Cause)
		}
		last = record
		if !record.Active() {
			return "", nil
		}
		return cmp.Or(record.Progress(), "waiting for the controllers"), nil
	})
	switch {
	case err != nil:
		return "", err
	case last.Step != healing.Done:
		return "", fmt.Errorf("Machine %s is not repaired: %s", key.Name, cmp.Or(last.Detail, "its record was removed"))
	}
	return repairResult(key.Name, last), nil
}

func repairResult(machine string, last healing.Record) string {
	text := fmt.Sprintf("Machine %s works, and needs no repair.", machine)
	if last.Rebuild {
		text = fmt.Sprintf("The etcd member of Machine %s is rebuilt. Any old data is in its data directory, as member.before-rebuild-%d.", machine, last.ID)
	} else if last.Started {
		text = fmt.Sprintf("Machine %s works again.", machine)
	}
	if last.Tested {
		text += " A test Pod has started on its Node."
	}
	if last.Replaces {
		text += " The host has a copy of each changed file in " + healing.ReplacedFolder + "."
	}
	return text
}

func (r Repair) announcement(machine *clusterv1.Machine) string {
	text := "The repair of Machine " + machine.Name + " may restart its services, and rebuild its etcd member if it has a damaged one. Its volumes stay."
	if r.RebuildEtcd {
		text = "The repair takes the etcd member of Machine " + machine.Name + " out of its cluster, and rebuilds it from the other members. The old data stays."
	}
	if repair.OnHost(machine) {
		text += " It undoes edits of the files that Slipway has installed, and keeps the edited ones in " + healing.ReplacedFolder + ". Drop-ins stay."
	}
	return text
}

func (r Repair) submit(ctx context.Context, c client.Client, key client.ObjectKey, now time.Time, announce func(*clusterv1.Machine)) error {
	machine, cluster := &clusterv1.Machine{}, &clusterv1.Cluster{}
	if err := c.Get(ctx, key, machine); err != nil {
		return err
	}
	if err := c.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: machine.Spec.ClusterName}, cluster); err != nil {
		return err
	}
	if err := features.Repair.Check(machine.Spec.InfrastructureRef.Kind); err != nil {
		return err
	}
	switch paused, why := lifecycle.Paused(cluster, machine); {
	case paused:
		return errors.New(why)
	case metav1.HasAnnotation(cluster.ObjectMeta, clusterv1.PausedAnnotation):
		return errors.New("its Cluster has the annotation " + clusterv1.PausedAnnotation)
	case machines.Deleting(machine) || cluster.DeletionTimestamp != nil:
		return errors.New("it is being deleted")
	case r.RebuildEtcd && !machines.IsControlPlane(machine):
		return errors.New("a worker has no etcd member; omit --rebuild-etcd")
	}
	announce(machine)
	record := healing.RecordOf(machine)
	if !record.Active() || record.Step == healing.Unknown {
		record = record.Next(now)
	}
	record.ByUser, record.Force = true, record.Force || r.RebuildEtcd
	changed := machine.DeepCopy()
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, healing.RecordAnnotation, records.Encode(record))
	return c.Patch(ctx, changed, client.MergeFromWithOptions(machine, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
}
