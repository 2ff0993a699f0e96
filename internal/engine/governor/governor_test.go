// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Users and autoscalers change a cluster, controllers follow its specs, and processes restart.
func TestLegitimateUseIsAdmitted(t *testing.T) {
	writes := 0
	for seed := range 20 {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		env := newTestEnv(t, 0)
		for range 100 {
			env.now = env.now.Add(time.Duration(random.IntN(20)) * time.Second)
			switch random.IntN(8) {
			case 0:
				*env.deployment.Spec.Replicas = int32(random.IntN(600))
			case 1:
				// The cluster is deleted and created again with the same name.
				at := metav1.NewTime(env.now)
				env.cluster.DeletionTimestamp = &at
				if err := env.admitAndApply(env.set, env.deletes(env.countActive()), -1); err != nil {
					t.Fatalf("seed %d: deleting a cluster of %d Machines: %v", seed, env.countActive(), err)
				}
				env.removeDeleted()
				env.sync()
				env.cluster.DeletionTimestamp, env.cluster.UID = nil, types.UID(env.now.String())
			case 2:
				env.restart()
			case 3:
				env.removeDeleted()
			}
			// The engine waits until the cache shows the writes of a plan.
			env.sync()
			want, have := int(*env.deployment.Spec.Replicas), env.countActive()
			actions := append(env.creates(max(want-have, 0)), env.deletes(max(have-want, 0))...)
			if err := env.admitAndApply(env.set, actions, -1); err != nil {
				t.Fatalf("seed %d: from %d to %d Machines: %v", seed, have, want, err)
			}
			writes += len(actions)
		}
	}
	if writes < 25_000 {
		t.Errorf("the test made %d writes, want at least 25000", writes)
	}
}

// Controllers create and delete Machines at random, with failing requests and a cache that is up to half a
// minute old. The test counts the deviations independently of the governor.
func TestRunawaysEnd(t *testing.T) {
	rejected := 0
	for seed := range 60 {
		random := rand.New(rand.NewPCG(uint64(seed), 2))
		desired := int32(random.IntN(40))
		env := newTestEnv(t, desired)
		own := clusterLimitBase + clusterLimitPerMachine*int(desired)
		deviations := map[time.Time]Deviations{}
		lastSync := env.now
		for range 400 {
			env.now = env.now.Add(time.Duration(1+random.IntN(15)) * time.Second)
			if random.IntN(3) == 0 || env.now.Sub(lastSync) > 30*time.Second {
				env.sync()
				lastSync = env.now
			}
			if random.IntN(5) == 0 {
				env.removeDeleted()
			}
			var actions []plan.Action
			if random.IntN(3) > 0 {
				actions = env.creates(1 + random.IntN(12))
			} else {
				actions = env.deletes(1 + random.IntN(12))
			}
			applied := -1
			if random.IntN(6) == 0 {
				applied = random.IntN(len(actions) + 1)
			}
			before := env.countActive()
			if err := env.admitAndApply(env.set, actions, applied); err != nil {
				rejected++
				continue
			}
			after := env.countActive()
			deviations[env.now] = deviationsOf(int(desired), before, max(after-before, 0), max(before-after, 0))
			var recent Deviations
			for at, counted := range deviations {
				if env.now.Sub(at) < Window {
					recent.Surplus += counted.Surplus
					recent.Missing += counted.Missing
				}
			}
			if recent.Surplus > own || recent.Missing > own || after-int(desired) > own {
				t.Fatalf("seed %d: %d Machines exist, %d are desired; recent deviations %+v exceed the limit %d", seed, after, desired, recent, own)
			}
		}
	}
	if rejected < 1000 {
		t.Errorf("the governor rejected %d plans, want at least 1000", rejected)
	}
}

func TestRestartsDoNotLiftLimit(t *testing.T) {
	env := newTestEnv(t, 3)
	for range 200 {
		env.now = env.now.Add(time.Second)
		env.restart()
		_ = env.admitAndApply(env.set, env.creates(5), -1)
	}
	if limit := 3 + clusterLimitBase + clusterLimitPerMachine*3; env.countActive() > limit || env.countActive() < limit-5 {
		t.Errorf("%d Machines exist, want up to %d", env.countActive(), limit)
	}
}

// A controller that does not recognize its Machines creates new ones without end.
func TestMachinesWithoutOwnerCount(t *testing.T) {
	env := newTestEnv(t, 3)
	for range 100 {
		env.now = env.now.Add(time.Minute)
		_ = env.admitAndApply(env.set, env.creates(3), -1)
		for _, machine := range env.machines {
			machine.OwnerReferences = nil
			machine.Labels = map[string]string{"cluster.x-k8s.io/set-name": "workers-1"}
		}
		env.sync()
	}
	if limit := 3 + clusterLimitBase + clusterLimitPerMachine*3; env.countActive() > limit {
		t.Errorf("%d Machines exist, want up to %d", env.countActive(), limit)
	}
}

// Rejections are transient for some seconds, and have the same message afterwards.
func TestRejectionIsReported(t *testing.T) {
	env := newTestEnv(t, 1)
	reject := func() *engine.LimitError {
		t.Helper()
		var rejected *engine.LimitError
		if err := env.admitAndApply(env.set, env.creates(100), -1); !errors.As(err, &rejected) {
			t.Fatalf("creating 100 Machines where 1 is desired: %v", err)
		}
		return rejected
	}
	if !reject().Transient {
		t.Error("the first rejection must be transient")
	}
	env.now = env.now.Add(reportAfter)
	first := reject()
	env.now = env.now.Add(reportAfter)
	if second := reject(); first.Transient || second.Transient || first.Message != second.Message {
		t.Errorf("later rejections are %+v and %+v, want the same and not transient", first, second)
	}
	status := plan.Apply{Object: plan.IntentFor(setKind, env.set), Subresource: "status", Reason: "test"}
	var rejected *engine.LimitError
	if err := env.admitAndApply(env.set, append([]plan.Action{status}, env.creates(100)...), -1); !errors.As(err, &rejected) || rejected.ActionIndex != 1 {
		t.Errorf("the rejection is %+v, want the index of the first create", rejected)
	}
	if !strings.Contains(first.Message, LimitAnnotation) {
		t.Errorf("the message does not name the annotation: %s", first.Message)
	}
	env.cluster.Annotations = map[string]string{LimitAnnotation: "10"}
	if err := env.admitAndApply(env.set, env.creates(100), -1); err != nil {
		t.Errorf("the annotation does not lift the limit: %v", err)
	}
}

func TestRejectionIsReportedDespiteAdmittedPlansOfOthers(t *testing.T) {
	env := newTestEnv(t, 100)
	var rejected *engine.LimitError
	for range 3 {
		if err := env.admitAndApply(env.set, env.creates(1000), -1); !errors.As(err, &rejected) {
			t.Fatalf("creating 1000 Machines where 100 are desired: %v", err)
		}
		env.now = env.now.Add(reportAfter / 2)
		if err := env.admitAndApply(env.deployment, env.creates(1), -1); err != nil {
			t.Fatalf("creating a desired Machine: %v", err)
		}
	}
	if rejected.Transient {
		t.Errorf("the rejection is still transient after %s", reportAfter)
	}
}

// A second infrastructure machine for the same Machine is a deviation, and so is its deletion while the
// Machine is active.
func TestOneInfraMachineForEachMachine(t *testing.T) {
	env := newTestEnv(t, 1)
	if err := env.admitAndApply(env.set, env.creates(1), -1); err != nil {
		t.Fatal(err)
	}
	machine := env.machines["machine-1"]
	host := plan.IntentFor(hostKind, machine)
	host.SetUID("")
	host.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(machineKind, machine, true)})
	repeat := func(action plan.Action) (admitted int) {
		for admitted < 1000 && env.admitAndApply(machine, []plan.Action{action}, -1) == nil {
			admitted++
		}
		return admitted
	}
	own := clusterLimitBase + clusterLimitPerMachine
	if admitted := repeat(plan.Create{Object: host, Reason: "test"}); admitted != own+1 {
		t.Errorf("a Machine got %d infrastructure machines, want %d", admitted, own+1)
	}
	remove := plan.Delete{Ref: plan.Ref{GroupVersionKind: hostKind, Namespace: "default", Name: "machine-1", UID: "host-uid"}, Reason: "test"}
	if admitted := repeat(remove); admitted != own {
		t.Errorf("%d infrastructure machines of an active Machine were deleted, want %d", admitted, own)
	}
	at := metav1.NewTime(env.now)
	machine.DeletionTimestamp = &at
	if admitted := repeat(remove); admitted != 1000 {
		t.Errorf("with a Machine that is being deleted, %d deletes were admitted, want all", admitted)
	}
	// These deletes need no inventory. Otherwise the deletion of many Machines would read all of them for each.
	env.governor.options.Reader = nil
	if err := env.admitAndApply(machine, []plan.Action{remove}, -1); err != nil {
		t.Error(err)
	}
}

func TestRotationOfAuthoritiesRaisesTheLimit(t *testing.T) {
	for reason, admitted := range map[string]bool{clusterv1.RotatingAuthoritiesReason: true, clusterv1.RotationBlockedReason: false, clusterv1.AuthoritiesRotatedReason: false} {
		env := newTestEnv(t, 100)
		env.cluster.Status.Conditions = []metav1.Condition{{Type: clusterv1.RotatingAuthoritiesCondition, Reason: reason}}
		env.sync()
		if err := env.admitAndApply(env.set, env.creates(100+3*100), -1); (err == nil) != admitted {
			t.Errorf("%s: three replacements of all machines: %v", reason, err)
		}
	}
}
