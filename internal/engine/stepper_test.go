// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// newStepper returns a Stepper for the tested controller on the same server.
func (env *testEnv) newStepper(decide planner, writing bool) *Stepper {
	c := Controller[snapshot, clusterv1.MachineStatus]{
		Name: "tested", Kind: machineKind, Outputs: writesConfigMaps(), Observe: env.observe,
		Inputs: []Input{For(&clusterv1.Machine{}), Owns(&corev1.ConfigMap{}, machineKind.GroupKind())},
		Object: func(s snapshot) client.Object {
			if s.Machine == nil {
				return nil
			}
			return s.Machine
		},
		Plan: decide,
	}
	stepperOptions := StepperOptions{Scheme: testScheme(), Cache: env.server, APIReader: env.server, Now: env.reconciler.engine.now}
	if writing {
		stepperOptions.Writer = env.server
	}
	stepper := NewStepper(stepperOptions, c)
	stepper.reconciler.engine.pacer.debounceMin = 0 // other tests cover debouncing
	return stepper
}

func verbs(actions []plan.Action) []string {
	var all []string
	for _, action := range actions {
		all = append(all, action.String())
	}
	return all
}

func TestStepperPlan(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	stepper := env.newStepper(createConfigMap, false)
	result, err := stepper.Plan(t.Context(), subjectKey)
	if err != nil {
		t.Fatal(err)
	}
	if len(env.writes) > 0 || len(result.Applied) > 0 {
		t.Errorf("Plan caused the writes %v and the actions %v", env.writes, result.Applied)
	}
	if diff := cmp.Diff([]string{"create ConfigMap default/subject"}, verbs(result.Planned)); diff != "" || result.Outcome.Reason != "Creating" || result.Text == "" {
		t.Errorf("planned actions (-want +got):\n%s outcome %s, text %q", diff, result.Outcome, result.Text)
	}
	if _, err := stepper.Reconcile(t.Context(), subjectKey); err == nil || len(env.writes) > 0 {
		t.Errorf("without a writer Reconcile returned %v and caused the writes %v", err, env.writes)
	}
}

func TestStepperReconcile(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	stepper := env.newStepper(createConfigMap, true)
	step := func() ReconcileResult {
		t.Helper()
		result, err := stepper.Reconcile(t.Context(), subjectKey)
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	env.refuse = func(write string) error {
		if write == "create ConfigMap" {
			return errors.New("no room")
		}
		return nil
	}
	if result := step(); result.Failure == nil || result.Failure.Message != "no room" || len(result.Applied) != 1 {
		t.Errorf("the failure is %+v, applied actions %v", result.Failure, result.Applied)
	}
	env.refuse, env.now = nil, env.now.Add(failureRetention)
	if diff := cmp.Diff([]string{"apply status of Machine default/subject", "create ConfigMap default/subject"}, verbs(step().Applied)); diff != "" {
		t.Errorf("applied actions (-want +got):\n%s", diff)
	}
	step()
	if result := step(); len(result.Applied) > 0 || result.RequeueAfter != 0 || result.Outcome.Kind != plan.Converged || result.Failure != nil {
		t.Errorf("the result for a settled object is %+v", result)
	}
	if result, err := stepper.Reconcile(t.Context(), Key{Namespace: "default", Name: "nobody"}); err != nil || result.Object != nil {
		t.Errorf("the result for a missing object is %+v, %v", result, err)
	}
}
