// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/cputime"
)

// TestTooManyReplicas checks that spec.replicas above the maximum, stored by an earlier version, scales no MachineSet, also
// during a rollout.
func TestTooManyReplicas(t *testing.T) {
	blocked := 0
	for seed := range 200 {
		s := randomSnapshot(rand.New(rand.NewPCG(uint64(seed), 3)))
		s.Deployment.Spec.Replicas, s.Deployment.DeletionTimestamp = new(int32(2_000_000_000)), nil
		decided := Plan(s)
		for _, action := range decided.Actions {
			switch action.(type) {
			case plan.Create, plan.Delete:
				t.Errorf("seed %d: %s", seed, action)
			}
			if strings.Contains(action.String(), "replicas") {
				t.Errorf("seed %d: %s", seed, action)
			}
		}
		if len(decided.Actions) > 0 {
			continue
		}
		blocked++
		scalingUp := conditions.Find(decided.Status.Conditions, clusterv1.ScalingUpCondition)
		if decided.Outcome.Kind != plan.Blocked || !strings.Contains(scalingUp.Message, "10000") {
			t.Errorf("seed %d: outcome %s, ScalingUp %q; want Blocked with the maximum", seed, decided.Outcome, scalingUp.Message)
		}
	}
	if blocked == 0 {
		t.Error("no seed is blocked")
	}
}

// TestMachineSetWithTooManyReplicas checks that the time to plan does not depend on the spec.replicas of a MachineSet.
func TestMachineSetWithTooManyReplicas(t *testing.T) {
	for seed := range 200 {
		s := randomSnapshot(rand.New(rand.NewPCG(uint64(seed), 3)))
		for _, set := range s.Sets {
			set.Spec.Replicas = new(int32(2_000_000_000))
		}
		var decided plan.Plan[clusterv1.MachineDeploymentStatus]
		if took := cputime.Of(func() { decided = Plan(s) }); took > time.Second {
			t.Fatalf("seed %d: the plan took %s", seed, took)
		}
		for _, violation := range invariants(s, decided) {
			t.Errorf("seed %d: %s", seed, violation)
		}
	}
}

func TestExtremeNumbers(t *testing.T) {
	s := randomSnapshot(rand.New(rand.NewPCG(1, 3)))
	for _, set := range s.Sets {
		set.Annotations[clusterv1.RevisionAnnotation] = strconv.Itoa(math.MaxInt)
		if got := revisionOf(set) + 1; got <= 0 {
			t.Errorf("the revision after the highest is %d", got)
		}
	}
	for _, surge := range []intstr.IntOrString{intstr.FromInt32(math.MaxInt32), intstr.FromString("2000000000%")} {
		s.Deployment.Spec.Rollout.Strategy.RollingUpdate.MaxSurge = &surge
		s.Deployment.Spec.Rollout.Strategy.Type = clusterv1.RollingUpdateMachineDeploymentStrategyType
		if got := newState(s).rollout.MaxMachines(); got > 2*clusterv1.MaxReplicas {
			t.Errorf("maxSurge %s allows %d Machines", surge.String(), got)
		}
	}
}
