// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func setField(path string, value any) plan.Patch {
	return plan.Patch{Ref: plan.RefTo(machineKind, testMachine()), Reason: "it is wanted", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: "subject-uid"}, {Op: "add", Path: path, Value: value},
	}}
}

func TestPatchesOfOneObjectMerge(t *testing.T) {
	values := map[string]string{"a": "b"}
	first, second := setField("/metadata/labels", values), setField("/metadata/annotations", values)
	run := func(reconciles int, actions ...plan.Action) (*testEnv, *clusterv1.Machine) {
		env, machine := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
			return plan.New(plan.Act("Patching", "", actions...), clusterv1.MachineStatus{})
		}, testMachine()), &clusterv1.Machine{}
		for range reconciles {
			env.reconcile()
		}
		if err := env.server.Get(t.Context(), subjectKey, machine); err != nil {
			t.Fatal(err)
		}
		return env, machine
	}
	if env, machine := run(1, first, second); len(env.writes) != 1 || machine.Labels == nil || machine.Annotations == nil {
		t.Errorf("the writes %v result in %+v", env.writes, machine.ObjectMeta)
	}
	wrong := setField("/no/parent", "")
	if env, machine := run(2, first, wrong); machine.Labels == nil || !env.reconciler.state(subjectKey).failure.Of(wrong) {
		t.Errorf("with a wrong second patch, the labels are %v and the failure is %+v", machine.Labels, env.reconciler.state(subjectKey).failure)
	}
	other, guarded := second, second
	other.Ref.Name = "other"
	guarded.Operations = []plan.PatchOperation{{Op: "test", Path: "/metadata/resourceVersion", Value: "1"}}
	for _, between := range []plan.Action{other, guarded, plan.Delete{Ref: first.Ref}} {
		if _, count := mergePatches([]plan.Action{first, between, second}); count != 1 {
			t.Errorf("%d actions merge across %s", count, between)
		}
	}
}

func TestControllerCompletesNewObjectsOfItsKind(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	for _, c := range []Controller[snapshot, struct{}]{{Name: "own", Kind: configMapKind}, {Name: "other", Kind: machineKind}} {
		c.Complete = func(o *unstructured.Unstructured) { o.SetFinalizers(append(o.GetFinalizers(), "example.com/"+c.Name)) }
		newReconciler(env.reconciler.engine, c)
	}
	env.reconcile()
	created := &corev1.ConfigMap{}
	if err := env.server.Get(t.Context(), subjectKey, created); err != nil || !slices.Equal(created.Finalizers, []string{"example.com/own"}) {
		t.Errorf("the finalizers are %v, error %v", created.Finalizers, err)
	}
}
