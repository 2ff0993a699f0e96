// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/cputime"
	"github.com/slipway-project/slipway/test/plantest"
)

// withReplicas returns a snapshot in which nothing prevents scaling to the given number.
func withReplicas(s Snapshot, replicas int32) Snapshot {
	s.MachineSet.Spec.Replicas, s.MachineSet.DeletionTimestamp = &replicas, nil
	s.ControlPlane.Value = nil
	s.InfrastructureTemplate, s.BootstrapTemplate = randomTemplate(rand.New(rand.NewPCG(1, 1)), "HostTemplate"), randomTemplate(rand.New(rand.NewPCG(1, 1)), "ConfigTemplate")
	return s
}

// TestTooManyReplicas checks that spec.replicas above the maximum, stored by an earlier version, creates and deletes no
// Machines, even if more than the maximum exist or one is unhealthy.
func TestTooManyReplicas(t *testing.T) {
	for _, replicas := range []int32{clusterv1.MaxReplicas + 1, 2_000_000_000} {
		for seed := range 50 {
			s := withReplicas(randomSnapshot(rand.New(rand.NewPCG(uint64(seed), 7))), replicas)
			decided := Plan(s)
			if len(decided.Actions) > 10 {
				t.Fatalf("replicas %d: %d actions", replicas, len(decided.Actions))
			}
			for _, action := range decided.Actions {
				switch action.(type) {
				case plan.Create, plan.Delete:
					t.Errorf("replicas %d: %s", replicas, action)
				}
			}
			scalingUp := conditions.Find(decided.Status.Conditions, clusterv1.ScalingUpCondition)
			if len(decided.Actions) == 0 && (decided.Outcome.Kind != plan.Blocked || !strings.Contains(scalingUp.Message, "10000")) {
				t.Errorf("replicas %d: outcome %s, ScalingUp %q; want Blocked with the maximum", replicas, decided.Outcome, scalingUp.Message)
			}
		}
	}
	s := withReplicas(randomSnapshot(rand.New(rand.NewPCG(1, 7))), clusterv1.MaxReplicas+1)
	s.Machines = healthyMachines(s, clusterv1.MaxReplicas+50)
	for _, action := range Plan(s).Actions {
		if _, deletes := action.(plan.Delete); deletes {
			t.Fatalf("more Machines than the maximum: %s", action)
		}
	}
}

func healthyMachines(s Snapshot, count int) []*clusterv1.Machine {
	machines := make([]*clusterv1.Machine, count)
	for i := range machines {
		machine := &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: s.MachineSet.Namespace, Name: fmt.Sprintf("set-%d", i), UID: "uid-" + s.MachineSet.UID, Labels: machineLabels(s),
				OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.MachineSet, true)}, Finalizers: []string{clusterv1.MachineFinalizer},
			},
			Spec: *s.MachineSet.Spec.Template.Spec.DeepCopy(),
		}
		machine.Spec.InfrastructureRef = cloneRef(machine.Spec.InfrastructureRef, machine.Name)
		machine.Spec.Bootstrap.ConfigRef = cloneRef(machine.Spec.Bootstrap.ConfigRef, machine.Name)
		machines[i] = machine
	}
	return machines
}

func TestLargeSetsScaleInBatches(t *testing.T) {
	s := withReplicas(randomSnapshot(rand.New(rand.NewPCG(1, 7))), clusterv1.MaxReplicas)
	s.Machines, s.Missing = nil, nil
	controller := plantest.Controller[Snapshot, clusterv1.MachineSetStatus]{Plan: Plan, Invariants: invariants, Now: func(s Snapshot) time.Time { return s.Now }}
	raw, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	if up := plantest.CheckPlan(t, controller, raw); len(up.Actions) != maxActions || up.Outcome.Reason != clusterv1.ScalingUpReason {
		t.Errorf("from 0 to %d: %s with %d actions; want %d", clusterv1.MaxReplicas, up.Outcome, len(up.Actions), maxActions)
	}
	s = withReplicas(s, 0)
	s.Machines = healthyMachines(s, clusterv1.MaxReplicas)
	var down plan.Plan[clusterv1.MachineSetStatus]
	took := cputime.Of(func() { down = Plan(s) })
	if len(down.Actions) != maxActions || down.Outcome.Reason != clusterv1.ScalingDownReason {
		t.Errorf("from %d to 0: %s with %d actions; want %d", clusterv1.MaxReplicas, down.Outcome, len(down.Actions), maxActions)
	}
	if took > 5*time.Second {
		t.Errorf("the plan for %d Machines took %s", clusterv1.MaxReplicas, took)
	}
}
