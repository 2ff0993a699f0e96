// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestMoveDelaysStatusesThatItDoesNotAwait(t *testing.T) {
	const source, target = `{"phase":"Copying","to":"b"}`, `{"phase":"Arriving","from":"a"}`
	for name, test := range map[string]struct {
		mark       string
		shown      metav1.ConditionStatus
		generation int64
		delay      time.Duration
	}{
		"pause of a user":         {"", "True", 2, 0},
		"pause of an original":    {source, "False", 2, 0},
		"original after that":     {source, "True", 2, moveDelay},
		"changed original":        {source, "True", 1, 0},
		"copy that is asked":      {target, "Unknown", 2, 0},
		"copy after its answer":   {target, "True", 2, moveDelay},
		"copy that is not asked":  {target, "False", 2, moveDelay},
		"copy that stays paused":  {`{"phase":"Arriving","from":"a","paused":true}`, "False", 2, 0},
		"mark of a later version": {"?", "False", 2, 0},
	} {
		machine := testMachine()
		machine.Labels = map[string]string{clusterv1.ClusterNameLabel: "own"}
		machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.PausedCondition, Status: test.shown, ObservedGeneration: test.generation}}
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: machine.Namespace, Name: "own"}, Spec: clusterv1.ClusterSpec{Paused: new(true)}}
		if test.mark != "" {
			cluster.Annotations = map[string]string{clusterv1.MoveAnnotation: test.mark}
		}
		env := newTestEnv(t, Options{}, nil, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
			return plan.New(plan.Wait(clusterv1.PausedReason, "it is paused"), clusterv1.MachineStatus{
				Initialization: clusterv1.MachineInitializationStatus{InfrastructureProvisioned: new(true)},
				Conditions:     conditions.Update(nil, 2, s.Now, lifecycle.PausedCondition(true, "")),
			})
		}, machine, cluster)
		env.reconciler.watchedKinds[env.reconciler.engine.kindOf(cluster).GroupKind()] = true
		var waited time.Duration
		result, writes := env.reconcile()
		if len(writes) == 0 {
			waited, env.now = result.RequeueAfter, env.now.Add(result.RequeueAfter)
			_, writes = env.reconcile()
		}
		if len(writes) != 1 || waited != test.delay {
			t.Errorf("%s: the writes are %v after %s, want one after %s", name, writes, waited, test.delay)
		}
	}
}
