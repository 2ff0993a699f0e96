// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestPatchAddsNoDeletedOwner(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	patch := owners.Add(configMapKind, testConfigMap("other"), *plan.OwnerReference(machineKind, testMachine(), false), "it uses it")[0]
	if err := env.reconciler.checkOwners(t.Context(), &objectState{}, patch); err != nil {
		t.Fatal(err)
	}
	if err := env.server.Delete(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	if err := env.reconciler.checkOwners(t.Context(), &objectState{}, patch); !isConflict(err) {
		t.Errorf("after the deletion of the owner: %v", err)
	}
}

func TestProofOfOwner(t *testing.T) {
	now := time.Now()
	for name, test := range map[string]struct {
		state objectState
		want  bool
	}{
		"read":             {objectState{readOwner: ownerProof{"a", now}}, true},
		"read long ago":    {objectState{readOwner: ownerProof{"a", now.Add(-ownerProofTTL)}}, false},
		"another owner":    {objectState{readOwner: ownerProof{"b", now}, pendingWrites: []pendingWrite{{uid: "b", alive: true, sentAt: now}}}, false},
		"written":          {objectState{pendingWrites: []pendingWrite{{uid: "a", alive: true, sentAt: now}}}, true},
		"written long ago": {objectState{pendingWrites: []pendingWrite{{uid: "a", alive: true, sentAt: now.Add(-ownerProofTTL)}}}, false},
		"being deleted":    {objectState{readOwner: ownerProof{"a", now}, pendingWrites: []pendingWrite{{uid: "a", sentAt: now}}}, false},
	} {
		if got := test.state.hasProof("a", now); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestProofOfOwnerEndsWithItsPlan(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	key := Key{Namespace: testMachine().Namespace, Name: testMachine().Name}
	state, now := env.reconciler.state(key), env.reconciler.engine.now()
	state.readOwner = ownerProof{"a", now}
	if _, err := env.reconciler.reconcileKey(t.Context(), key); err != nil || state.hasProof("a", now) {
		t.Errorf("the next plan has the proof %+v; error: %v", state.readOwner, err)
	}
}
