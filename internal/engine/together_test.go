// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func createPods(names ...string) (actions []plan.Action) {
	for _, name := range names {
		pod := &unstructured.Unstructured{}
		pod.SetGroupVersionKind(podKind)
		pod.SetNamespace("default")
		pod.SetName(name)
		actions = append(actions, plan.Create{Object: pod, Cluster: subjectKey, Reason: "it is tested"})
	}
	return actions
}

func TestGroupOfWritesTakesOneRoundTrip(t *testing.T) {
	const roundTrip = time.Second
	run := func(actions []plan.Action) (took time.Duration, failure *plan.Failure) {
		synctest.Test(t, func(t *testing.T) {
			far := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
				Create: func(_ context.Context, _ client.WithWatch, pod client.Object, _ ...client.CreateOption) error {
					time.Sleep(roundTrip)
					return map[string]error{"refused": errors.New("no")}[pod.GetName()]
				},
			}).Build()
			decide := func(snapshot) plan.Plan[clusterv1.MachineStatus] {
				return plan.New(plan.Act("Creating", "", actions...), clusterv1.MachineStatus{})
			}
			env := newTestEnv(t, Options{Workloads: evictionWorkloads{cluster: far}}, []Output{WritesWorkload(podKind, "create")}, decide, testMachine())
			began := time.Now()
			env.reconcile()
			took, failure = time.Since(began), env.reconciler.state(subjectKey).failure
		})
		return took, failure
	}
	if took, failure := run(append(plan.Together(createPods("a", "b", "c")...), createPods("d")...)); took != 2*roundTrip || failure != nil {
		t.Errorf("a group and a single write took %s: %v", took, failure)
	}
	actions := append(plan.Together(createPods("a", "refused", "c")...), createPods("d")...)
	if took, failure := run(actions); took != roundTrip || !failure.Of(actions[1]) {
		t.Errorf("with a refusal in the group, the plan took %s, and the failure is %+v", took, failure)
	}
}
