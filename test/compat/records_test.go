// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/controllers/etcdsnapshot"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmcontrolplane"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The APIs of a moment with a record.
const managementAPI, workloadAPI = "management", "workload"

// TestRecords gives the present controllers the objects of earlier versions in the middle of updates, restores, snapshots and the care of
// etcd. Each record has to mean the same, and lead to the same work up to its next stage.
func TestRecords(t *testing.T) {
	t.Parallel()
	empty := emptyAPI(t)
	checkAlbums(t, "testdata/records", func() *album { return recordRecords(t, empty) }, func(t *testing.T, a *album, m moment) []fact {
		b, kind := newBench(t, empty, m, a.objects(m, managementAPI), a.objects(m, workloadAPI)), recordKinds[m.Kind]
		before := b.meaning(kind, m.Key)
		b.continueWork(kind, m.Key)
		after := b.meaning(kind, m.Key)
		if before[kind.id] != "" && after[kind.id] != "" && before[kind.id] != after[kind.id] {
			b.note("starts again")
		}
		end := after.only(kind.stage)
		if end == before.only(kind.stage) {
			end = "the same stage, waiting for " + listOf(b.reasons)
		}
		return []fact{{"1 means", before.String()}, {"2 leads to", listOf(b.work)}, {"3 ends at", end}}
	})
}

// A bench runs controllers on the objects of a moment. Its time stands still.
type bench struct {
	*testing.T
	outside
	now                  time.Time
	management, workload *apistore.Store
	controllers          map[string]*engine.Stepper
	job                  *snapshots.Job
	// work describes the operations and the changed objects. reasons are those of the controllers that wait in the last round.
	work, reasons []string
}

func newBench(t *testing.T, empty *apistore.Store, m moment, management, workload []*unstructured.Unstructured) *bench {
	b := &bench{T: t, now: m.Now, controllers: map[string]*engine.Stepper{}, outside: m.Outside}
	b.Members, b.Updates, b.Machines = slices.Clone(b.Members), map[string]string{}, map[string]machineData{}
	maps.Copy(b.Updates, m.Outside.Updates)
	maps.Copy(b.Machines, m.Outside.Machines)
	now := func() time.Time { return b.now }
	b.management, b.workload = filled(empty, now, management), filled(empty, now, workload)
	b.management.ShareObjects() // as a cache does; copies would be a third of the time
	b.management.OnChange, b.workload.OnChange = b.noteChange, b.noteChangeOfNode
	options := b.options()
	b.add(
		engine.NewStepper(options, machineupdate.Controller(b)), engine.NewStepper(options, etcdrestore.Controller(b, engine.Key{})),
		engine.NewStepper(options, etcdsnapshot.Controller(b)), engine.NewStepper(options, kubeadmcontrolplane.Controller()),
		engine.NewStepper(options, machinedeployment.Controller()), engine.NewStepper(options, machineset.Controller()),
		engine.NewStepper(options, machine.Controller()),
	)
	return b
}

func (b *bench) options() engine.StepperOptions {
	return engine.StepperOptions{
		Scheme: b.management.Scheme(), Cache: b.management, APIReader: b.management, Writer: b.management, Workloads: b, OmitText: true,
		Now:       func() time.Time { return b.now },
		Operators: map[string]engine.Operator{etcd.System: b, inplace.System: b, restore.System: b, snapshots.System: b},
	}
}

func (b *bench) add(steppers ...*engine.Stepper) {
	for _, stepper := range steppers {
		b.controllers[stepper.Name()] = stepper
	}
}

// reconcileAll gives each object to its controllers once, and reports whether one has acted.
func (b *bench) reconcileAll(controllers ...string) (acted bool) {
	for _, name := range controllers {
		for _, object := range slices.Clone(b.management.All(b.controllers[name].Kind().GroupKind())) {
			acted = b.reconcile(name, client.ObjectKeyFromObject(object)) || acted
		}
	}
	return acted
}

func (b *bench) note(format string, values ...any) {
	b.work = append(b.work, fmt.Sprintf(format, values...))
}

// noteChange leaves out metadata and statuses, and the names of new objects: later versions may choose them differently.
func (b *bench) noteChange(before, after *unstructured.Unstructured) {
	switch {
	case after != nil && strings.HasSuffix(after.GetName(), "-kubeconfig"): // its renewal is no part of the work
	case before == nil:
		b.note("creates a %s", after.GetKind())
	case before.GetDeletionTimestamp() != nil:
	case after == nil || after.GetDeletionTimestamp() != nil:
		b.note("deletes %s %s", before.GetKind(), before.GetName())
	case !reflect.DeepEqual(before.Object["spec"], after.Object["spec"]) || !reflect.DeepEqual(before.Object["data"], after.Object["data"]):
		b.note("changes %s %s", before.GetKind(), before.GetName())
	}
}

func (b *bench) noteChangeOfNode(before, after *unstructured.Unstructured) {
	if before != nil && before.GetKind() == "Node" {
		b.noteChange(before, after)
	}
}

func (b *bench) meaning(kind recordKind, key client.ObjectKey) meaning {
	object := b.management.Find(kind.on, key)
	if object == nil {
		return meaning{}
	}
	return kind.read(b.management, object)
}

// continueWork runs the controllers of a record until it is at another stage, or they have no more work.
func (b *bench) continueWork(kind recordKind, key client.ObjectKey) {
	const maxRounds = 10
	stage := b.meaning(kind, key).only(kind.stage)
	for round, acting := 0, true; acting && round < maxRounds; round++ {
		acting, b.reasons = b.completeDeletions(), nil
		for _, name := range kind.controllers {
			for _, object := range slices.Clone(b.management.All(b.controllers[name].Kind().GroupKind())) {
				if object.GroupVersionKind().GroupKind() == kind.on && object.GetName() != key.Name {
					continue
				}
				acting = b.reconcile(name, client.ObjectKeyFromObject(object)) || acting
				if b.meaning(kind, key).only(kind.stage) != stage {
					return
				}
			}
		}
	}
}

// completeDeletions does the part of the provider, and reports whether a Machine was waiting for it.
func (b *bench) completeDeletions() (done bool) {
	for _, object := range slices.Clone(b.management.All(machineKind)) {
		if object.GetDeletionTimestamp() != nil {
			b.management.Remove(object)
			done = true
		}
	}
	return done
}

// reconcile reports whether the controller has acted.
func (b *bench) reconcile(controller string, key client.ObjectKey) bool {
	result, err := b.controllers[controller].Reconcile(b.Context(), key)
	switch {
	case err != nil:
		b.Errorf("%s %s: %v", controller, key, err)
	case result.Failure != nil || len(result.Violations) > 0:
		b.Errorf("%s %s: %+v %v", controller, key, result.Failure, result.Violations)
	case result.Outcome.Kind == plan.Waiting || result.Outcome.Kind == plan.Blocked:
		b.reasons = append(b.reasons, result.Outcome.Reason)
	}
	return len(result.Planned) > 0
}
