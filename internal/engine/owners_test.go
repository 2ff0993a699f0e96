// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	"github.com/slipway-project/slipway/internal/model/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestPatchAddsNoDeletedOwner(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	patch := owners.Add(configMapKind, testConfigMap("other"), *plan.OwnerReference(machineKind, testMachine(), false), "it uses it")[0]
	if err := env.reconciler.checkOwners(t.Context(), patch); err != nil {
		t.Fatal(err)
	}
	if err := env.server.Delete(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	if err := env.reconciler.checkOwners(t.Context(), patch); !isConflict(err) {
		t.Errorf("after the deletion of the owner: %v", err)
	}
}
