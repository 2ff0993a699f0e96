// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// recordInMemory is a SharedRecord.
type recordInMemory struct {
	engine Engine
	err    error
}

func (r *recordInMemory) Read(context.Context) (Engine, error) { return r.engine, r.err }

func (r *recordInMemory) Create(_ context.Context, engine Engine) (Engine, error) {
	if r.engine.ID == "" {
		r.engine = engine
	}
	return r.engine, r.err
}

func (r *recordInMemory) Replace(_ context.Context, id string, engine Engine) error {
	if r.engine.ID == id {
		r.engine = engine
	}
	return r.err
}

func (r *recordInMemory) Delete(context.Context) error {
	r.engine = Engine{}
	return r.err
}

func (r *recordInMemory) String() string { return "ConfigMap x" }

// Two processes reach different engines, for example those of their nodes. Only the one with the containers may manage them.
func TestSharedRecord(t *testing.T) {
	record := &recordInMemory{}
	one, two := newFakeEngine(t), newFakeEngine(t)
	two.ID = "engine-2"
	first, second := one.client(Options{SharedRecord: record}), two.client(Options{SharedRecord: record})
	cluster := testSpec("one").Cluster
	if _, err := second.Machines(t.Context(), cluster); err != nil {
		t.Fatalf("before the first container: %v", err)
	}
	machine, err := first.CreateMachine(t.Context(), testSpec("one"))
	if err != nil || record.engine.ID != "engine-1" {
		t.Fatalf("record is %+v, %v", record.engine, err)
	}
	var mismatch *EngineMismatchError
	if _, err := second.Machines(t.Context(), cluster); !errors.As(err, &mismatch) || !strings.Contains(err.Error(), "delete ConfigMap x") {
		t.Errorf("the other engine's answer was used: %v", err)
	}
	if _, err := second.CreateMachine(t.Context(), testSpec("two")); !errors.As(err, &mismatch) || len(two.containers)+len(two.networks) > 0 {
		t.Errorf("created on the other engine: %v, %v, %v", two.containers, two.networks, err)
	}
	if _, err := first.Machines(t.Context(), cluster); err != nil {
		t.Error(err)
	}

	// An engine without containers is free again.
	if err := first.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	if deleted, err := first.DeleteNetwork(t.Context()); !deleted || err != nil || record.engine.ID != "" {
		t.Errorf("the record remains: %+v, %v", record.engine, err)
	}
	if _, err := second.CreateMachine(t.Context(), testSpec("two")); err != nil {
		t.Error(err)
	}
}

// Containers of an earlier version have no record.
func TestSharedRecordOfExistingContainers(t *testing.T) {
	record, engine := &recordInMemory{}, newFakeEngine(t)
	if _, err := engine.client(Options{}).CreateMachine(t.Context(), testSpec("one")); err != nil {
		t.Fatal(err)
	}
	c := engine.client(Options{SharedRecord: record})
	if _, err := c.Machines(t.Context(), testSpec("one").Cluster); err != nil || record.engine.ID != engine.ID {
		t.Errorf("record is %+v, %v", record.engine, err)
	}
	record.err = errors.New("no answer")
	c.shared.matchedAt = time.Time{}
	if _, err := c.Machines(t.Context(), testSpec("one").Cluster); !errors.Is(err, record.err) {
		t.Errorf("without the record: %v", err)
	}
}
