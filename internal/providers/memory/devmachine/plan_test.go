// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	"fmt"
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
	for _, test := range []struct{ backend, owner, id string }{
		{`{"inMemory":{}}`, "Machine", "in-memory://a"},
		{`{"inMemory":{"vm":{"provisioning":{"startupDuration":"1s"}}}}`, "Machine", ""},
		{`{"inMemory":{}}`, "DevMachinePool", ""},
		{`{"docker":{}}`, "Machine", ""},
	} {
		const text = `{"kind":"DevMachine","metadata":{"name":"a","ownerReferences":[{"kind":%q,"controller":true}]},"spec":{"backend":%s}}`
		object := &unstructured.Unstructured{}
		if err := object.UnmarshalJSON(fmt.Appendf(nil, text, test.owner, test.backend)); err != nil {
			t.Fatal(err)
		}
		complete(object)
		id, _, _ := unstructured.NestedString(object.Object, "spec", "providerID")
		if id != test.id || slices.Contains(object.GetFinalizers(), infrav1.DevMachineFinalizer) != (id != "") {
			t.Errorf("%+v: got %v", test, object.Object)
		}
	}
}
