// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/retry"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Progress gets the events of a restore, from one goroutine at a time.
type Progress struct {
	// Phase gets the current phase and the cause of its wait. It can get the same values several times.
	Phase func(name, detail string)
	Task  func(storagev1.VolumeTaskStatus)
	// Result gets a sentence without its period.
	Result func(string)
}

// maxNamed limits the failures in one message.
const maxNamed = 20

// run is one execution of a plan.
type run struct {
	*Plan
	progress Progress

	mu sync.Mutex
}

// Restore writes the objects and restores the volumes, and then waits until all that was ready in the snapshot is ready again. It fails unless
// everything that was selected has returned. It can be repeated after an interruption at any point.
func (p *Plan) Restore(ctx context.Context, wait time.Duration, progress Progress) error {
	r := &run{Plan: p, progress: progress}
	problems := p.Shortfalls()
	again := fmt.Errorf("to do the rest, repeat the command with --from %s", p.Name)
	var failures []error
	for current := containers; current <= quotas; current++ {
		err := r.runStage(ctx, current)
		failures = append(failures, err)
		if essential := current == containers || current == data || current == storage; err != nil && essential || ctx.Err() != nil {
			return errors.Join(append(failures, fmt.Errorf("the restore has stopped, so that nothing starts without its data; %w", again))...)
		}
	}
	if failure := errors.Join(append(failures, r.finish(ctx))...); failure != nil {
		return errors.Join(append(problems, failure, again)...)
	}
	if written := p.where(func(o *object) bool { return o.ours }); len(written) > 0 {
		progress.Result(fmt.Sprintf("Restored %s from snapshot %s", phrase.Plural(len(written), "object"), p.Name))
	}
	if wait == 0 {
		return errors.Join(problems...)
	}
	// An earlier run may have written the objects, and given up its wait. A later snapshot would take that for their usual state.
	if err := r.await(ctx, p.where(func(o *object) bool { return o.state != unserved }), wait); err != nil {
		problems = append(problems, err, fmt.Errorf("to wait again, repeat the command with --from %s", p.Name))
	}
	return errors.Join(problems...)
}

func (r *run) runStage(ctx context.Context, current stage) error {
	objects := slices.DeleteFunc(r.inStage(current), func(o *object) bool { return !r.writes(o) })
	if len(objects) == 0 && (current != storage || r.newerRestores() == 0) {
		return nil
	}
	phase := "Restoring Secrets and settings"
	if current > storage {
		phase = "Restoring the other objects"
	}
	r.progress.Phase(phase, "")
	err := r.each(ctx, objects, func(ctx context.Context, o *object) error {
		err := r.write(ctx, o)
		o.ours = o.ours || err == nil
		return err
	})
	if err == nil && current == storage { // after the retained claims, which a task would create from their backups
		err = r.restoreData(ctx)
	}
	return err
}

func (r *run) restoreData(ctx context.Context) error {
	tasks := r.Tasks
	tasks.Report = r.progress.Task
	var failures []error
	for _, t := range r.transfers {
		failures = append(failures, tasks.RestoreAll(ctx, t.groups, t.options, r.progress.Result))
	}
	return errors.Join(failures...)
}

// each does some work for all objects, outlasts short outages, and names the failures.
func (r *run) each(ctx context.Context, objects []*object, work func(context.Context, *object) error) error {
	failures := make([]error, len(objects))
	var group errgroup.Group
	group.SetLimit(parallel)
	for i, o := range objects {
		group.Go(func() error {
			if ctx.Err() != nil {
				return nil
			}
			err := operations.Wait{Limit: operations.DefaultOutage}.Until(ctx, func(ctx context.Context) (string, error) {
				err := work(ctx, o)
				if meta.IsNoMatchError(err) { // its CRD is a moment old
					return "the cluster does not serve its kind", nil
				}
				return "", err
			})
			if err != nil && ctx.Err() == nil {
				failures[i] = fmt.Errorf("%s: %s", o, operations.ErrorText(err))
			}
			return nil
		})
	}
	_ = group.Wait()
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil })
	if more := len(failures) - maxNamed; more > 0 {
		failures = append(failures[:maxNamed], fmt.Errorf("and %d more", more))
	}
	return errors.Join(failures...)
}

func (r *run) result(format string, values ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress.Result(fmt.Sprintf(format, values...))
}

// write leaves the owners to finish. The garbage collector would delete an object whose owner does not exist yet.
func (r *run) write(ctx context.Context, o *object) error {
	if o.claim != nil && o.claim.backup != nil {
		return nil // its task creates it with the name of its volume, so that it can get no empty one
	}
	saved, err := r.Object(ctx, o.Entry)
	if err != nil {
		return err
	}
	manifest := manifestOf(saved)
	if o.claim != nil && o.claim.retained {
		err = cmp.Or(unstructured.SetNestedField(manifest.Object, o.claim.saved.Name, "spec", "volumeName"), r.reserve(ctx, o))
	}
	if err == nil && o.state == missing {
		if err = r.create(ctx, o, manifest); err == nil {
			return nil
		}
	}
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error { return r.replace(ctx, o, manifest) })
}

// create gives a Service its earlier address and ports, unless another one has taken them.
func (r *run) create(ctx context.Context, o *object, manifest *unstructured.Unstructured) error {
	err := r.Workload.Create(ctx, manifest.DeepCopy(), fieldManager)
	if !apierrors.IsInvalid(err) && !apierrors.IsInternalError(err) || kindOf(manifest) != serviceKind {
		return err
	}
	// The API server checks the address before the name.
	if live, _ := getLive(ctx, r.Workload, o.kind, o.Namespace, o.Name); live != nil {
		return apierrors.NewAlreadyExists(o.groupResource(), o.Name)
	}
	for _, attempt := range []struct {
		lost             string
		addresses, ports bool
	}{{"cluster IP", true, false}, {"node ports", false, true}, {"cluster IP and node ports", true, true}} {
		other := manifest.DeepCopy()
		if attempt.addresses && !withoutClusterIPs(other) || attempt.ports && !withoutNodePorts(other) {
			continue
		}
		if err = r.Workload.Create(ctx, other, fieldManager); err == nil {
			r.result("%s could not get its earlier %s back", o, attempt.lost)
			break
		}
	}
	return err
}

func (r *run) replace(ctx context.Context, o *object, manifest *unstructured.Unstructured) error {
	live, err := getLive(ctx, r.Workload, o.kind, o.Namespace, o.Name)
	switch {
	case err != nil:
		return err
	case live == nil:
		return errors.New("it was deleted meanwhile")
	case o.state == missing && isUnfinished(live): // the answer to an earlier attempt was lost
		return nil
	case o.state == missing && !isBlankAccount(live):
		return errors.New("something else has created it meanwhile, and it stays")
	}
	return r.Workload.Update(ctx, updateOf(live, manifest), fieldManager)
}
