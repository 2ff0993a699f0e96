// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

// Docker 24 has another ID than 20.10 with the same containers.
func TestUpgradedEngine(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	engine := newFakeEngine(t)
	file := filepath.Join(t.TempDir(), "container-engine.json")
	c, err := connectWithRecord(t, Options{Host: engine.Host, RecordPath: file})
	if err != nil {
		t.Fatal(err)
	}
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	engine.ID = "upgraded"
	c, err = connectWithRecord(t, Options{RecordPath: file})
	if err != nil {
		t.Fatalf("after the upgrade: %v", err)
	}
	if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID {
		t.Errorf("the machine is %+v, %v", seen, err)
	}
	if text := readRecordFile(t, file); !strings.Contains(text, `"id": "upgraded"`) {
		t.Errorf("recorded is %s", text)
	}

	// An engine that ran this management cluster earlier has a network of the same name.
	former := newFakeEngine(t)
	former.ID, former.lastID = "former", 100
	mustEnsureNetwork(t, former.client(Options{}))
	if _, err := connectWithRecord(t, Options{Host: former.Host, RecordPath: file}); !errorIs[*EngineMismatchError](err) {
		t.Errorf("another engine with such a network: %v", err)
	}
	if text := readRecordFile(t, file); !strings.Contains(text, `"id": "upgraded"`) {
		t.Errorf("recorded is %s", text)
	}
}

// The record of an earlier version does not contain the network.
func TestUpgradedEngineWithOldRecord(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	engine, other := newFakeEngine(t), newFakeEngine(t)
	mustEnsureNetwork(t, other.client(Options{}))
	file := filepath.Join(t.TempDir(), "container-engine.json")
	old := engineRecord{ManagementCluster: "m1", Host: engine.Host, Engine: "Docker", ID: "before"}
	if err := files.ReplaceJSON(file, old); err != nil {
		t.Fatal(err)
	}
	if _, err := connectWithRecord(t, Options{RecordPath: file}); !errorIs[*EngineMismatchError](err) {
		t.Errorf("an engine without our network: %v", err)
	}
	if _, err := connectWithRecord(t, Options{Host: other.Host, RecordPath: file}); !errorIs[*EngineMismatchError](err) {
		t.Errorf("an engine at another address: %v", err)
	}
	mustEnsureNetwork(t, engine.client(Options{}))
	if _, err := connectWithRecord(t, Options{RecordPath: file}); err != nil || !strings.Contains(readRecordFile(t, file), `"network": "n`) {
		t.Errorf("the upgraded engine: %v, recorded %s", err, readRecordFile(t, file))
	}
}

// The engine is upgraded while processes with a shared record run.
func TestUpgradedEngineWithSharedRecord(t *testing.T) {
	record, engine := &recordInMemory{}, newFakeEngine(t)
	connector := NewConnector(Options{Host: engine.Host, ManagementID: "m1", SharedRecord: record})
	t.Cleanup(func() { _ = connector.Close() })
	c, err := connector.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil || record.engine.Network == "" {
		t.Fatalf("record is %+v, %v", record.engine, err)
	}
	engine.ID = "upgraded"
	upgraded := engine.client(Options{SharedRecord: record})
	if seen, err := upgraded.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID || record.engine.ID != "upgraded" {
		t.Errorf("after the upgrade: %+v, %v, recorded %+v", seen, err, record.engine)
	}

	// This process still has the former ID. It must not record it again.
	c.shared.matchedAt = time.Time{}
	if _, err := c.Machine(t.Context(), machine.Key); !errorIs[*EngineMismatchError](err) || record.engine.ID != "upgraded" {
		t.Errorf("with the former ID: %v, recorded %+v", err, record.engine)
	}
	if c, err = connector.Client(t.Context()); err != nil {
		t.Fatal(err)
	}
	if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID {
		t.Errorf("after connecting again: %+v, %v", seen, err)
	}

	former := newFakeEngine(t)
	former.ID, former.lastID = "former", 100
	mustEnsureNetwork(t, former.client(Options{}))
	if _, err := former.client(Options{SharedRecord: record}).Machines(t.Context(), testSpec("one").Cluster); !errorIs[*EngineMismatchError](err) || record.engine.ID != "upgraded" {
		t.Errorf("another engine: %v, recorded %+v", err, record.engine)
	}
}
