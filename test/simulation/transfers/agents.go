// SPDX-License-Identifier: Apache-2.0

package transfers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/volumepolicy"
	"github.com/slipway-project/slipway/internal/controllers/volumetask"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// agents are the jobs of one process. A job can reach its end after the death of that. Unlike the real agent, they do not check for mounts,
// so the controllers alone must be right.
type agents struct {
	*run
	process *core.Process
	jobs    map[plan.Ref]*volumetasks.Job
}

func (r *run) controllers(p *core.Process, operators map[string]engine.Operator) []forecast.Controller {
	a := &agents{r, p, map[plan.Ref]*volumetasks.Job{}}
	operators[volumetasks.System] = a
	return []forecast.Controller{core.Adapt(false, volumepolicy.Controller(a)), core.Adapt(false, volumetask.Controller(a))}
}

func (a *agents) Watch(context.Context, string, func(types.NamespacedName)) {}

func (a *agents) Job(owner plan.Ref) volumetasks.Job {
	return ptr.Deref(a.jobs[owner], volumetasks.Job{})
}

func (a *agents) Operate(_ context.Context, operation plan.Operation) error {
	work := operation.(volumetasks.Run)
	if work.Verb == volumetasks.Cancel {
		delete(a.jobs, work.Owner)
	}
	if work.Verb == volumetasks.Cancel || a.Job(work.Owner).Running || a.process.Dead {
		return nil
	}
	job := &volumetasks.Job{Verb: work.Verb, Inputs: work.Inputs, Running: true, Took: a.sim.RandomDuration(100*time.Millisecond, 2*time.Second)}
	a.jobs[work.Owner] = job
	a.sim.After(job.Took, func() {
		controller := "volumepolicy"
		if work.Verb == volumetasks.Survey {
			job.Usage = a.survey(work.Machines)
		} else if a.jobs[work.Owner] == job {
			controller, job.Err = "volumetask", a.work(work, &job.Result)
		}
		if job.Running, job.Ended = false, a.process.LocalNow(); !a.process.Dead {
			a.process.Wake(controller, types.NamespacedName{Namespace: work.Owner.Namespace, Name: work.Owner.Name})
		}
	})
	return nil
}

// survey finds the volume of the claim if its machine answers.
func (a *agents) survey(machines []string) map[string]volumes.Usage {
	for _, volume := range a.volumes() {
		if host := placeOf(&volume).host; volume.Name == volumeName && slices.Contains(machines, host) && a.instance(host).Running {
			return map[string]volumes.Usage{volumeName: {}}
		}
	}
	return nil
}

func (a *agents) work(work volumetasks.Run, result *volumetasks.Result) (problem string) {
	v, restores := work.Record.Volumes[0], work.Spec.Action == storagev1.Restore
	old, next := placeOf(&v.Old), place{work.Record.Target.Host, v.Folder}
	if work.Verb == volumetasks.Prepare && work.Spec.Action != storagev1.Backup {
		at := slices.IndexFunc(work.Machines, func(name string) bool { return !a.instance(name).ControlPlane })
		if at < 0 {
			return "control planes have no room; add a worker with slipway scale"
		}
		next.host = work.Machines[at]
	}
	onlyOld := slices.Contains([]volumetasks.Verb{volumetasks.RemoveOld, volumetasks.ConfirmOld, volumetasks.Fence, volumetasks.SaveOld}, work.Verb)
	needsOld := onlyOld || !restores && work.Verb != volumetasks.RemoveNew && work.Verb != volumetasks.ConfirmNew
	needsNext := next.host != "" && !onlyOld
	*result = volumetasks.Result{Sizes: []int64{1 << 20}, Machine: next.host}
	switch {
	case needsOld && !a.instance(old.host).Running, needsNext && !a.instance(next.host).Running:
		result.Silent = needsOld && !a.instance(old.host).Running
		return "a machine does not answer"
	case work.Verb == volumetasks.Fence:
		a.fence(old)
	case work.Verb == volumetasks.SaveOld:
		cmp.Or(a.folders[old], &folder{}).saved = true
	case work.Verb == volumetasks.RemoveOld:
		if data := a.folders[old]; restores && data != nil && !data.saved {
			a.sim.ReportViolation(invariantSaved, "the task removes %v without a backup", old)
		}
		a.remove(old)
	case work.Verb == volumetasks.RemoveNew:
		a.remove(next)
	case needsOld && a.folders[old] == nil, work.Verb == volumetasks.ConfirmNew && a.folders[next] == nil, restores && a.saved < 0:
		return "the data is missing"
	case work.Verb == volumetasks.Prepare && restores:
		result.From.ID = fmt.Sprint(a.saved)
	case onlyOld, work.Verb == volumetasks.Prepare, cmp.Or(a.folders[next], &folder{}).complete:
	case work.Verb == volumetasks.Publish:
		a.saved, _ = strconv.Atoi(v.Backup)
	case work.Spec.Action == storagev1.Backup:
		result.Backups = []string{fmt.Sprint(a.folders[old].rows)}
	case restores:
		a.folders[next] = &folder{rows: a.saved, complete: true}
	default:
		a.folders[next] = &folder{rows: a.folders[old].rows, complete: work.Verb == volumetasks.LastPass}
	}
	return ""
}
