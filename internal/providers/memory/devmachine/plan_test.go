// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, infrav1.DevMachineStatus]{
		Plan: Plan,
		Now:  func(s Snapshot) time.Time { return s.Now },
	})
}

func TestComplete(t *testing.T) {
	for backend, want := range map[string]bool{"inMemory": true, "docker": false} {
		spec := map[string]any{"backend": map[string]any{backend: map[string]any{}}}
		object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
		if complete(object); len(spec) != 1 || slices.Contains(object.GetFinalizers(), infrav1.DevMachineFinalizer) != want {
			t.Errorf("%s: got %v", backend, object.Object)
		}
	}
}
