// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/test/eventually"
)

// readRecordFile returns the file's content; "" if it does not exist.
func readRecordFile(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return string(content)
}

// connectWithRecord connects as the controllers do, updating the record.
func connectWithRecord(t *testing.T, options Options) (*Client, error) {
	t.Helper()
	options.ManagementID = "m1"
	connector := NewConnector(options)
	t.Cleanup(func() { _ = connector.Close() })
	return connector.Client(t.Context())
}

func TestEngineRecord(t *testing.T) {
	one, two := newFakeEngine(t), newFakeEngine(t)
	two.ID = "engine-2"
	file := filepath.Join(t.TempDir(), "container-engine.json")

	// Without containers, any engine is accepted.
	for _, engine := range []*fakeEngine{two, one} {
		if _, err := connectWithRecord(t, Options{Host: engine.Host, RecordPath: file}); err != nil || readRecordFile(t, file) != "" {
			t.Fatalf("before the first creation: %v, recorded %s", err, readRecordFile(t, file))
		}
	}
	t.Setenv("DOCKER_HOST", one.Host)
	c, err := connectWithRecord(t, Options{RecordPath: file})
	if err != nil {
		t.Fatal(err)
	}
	mustEnsureNetwork(t, c)
	want := "{\n  \"managementCluster\": \"m1\",\n  \"host\": \"" + one.Host + "\",\n  \"engine\": \"Docker\",\n  \"id\": \"engine-1\",\n" +
		"  \"network\": \"n2\",\n  \"subnet\": \"172.18.0.0/16\"\n}\n"
	if diff := cmp.Diff(want, readRecordFile(t, file)); diff != "" {
		t.Fatalf("record (-want +got):\n%s", diff)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("its mode is %v, %v", info.Mode(), err)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(file), ".*")); len(left) > 0 {
		t.Errorf("temporary files are %q", left)
	}

	// Another engine is refused with instructions.
	t.Setenv("DOCKER_HOST", two.Host)
	_, err = connectWithRecord(t, Options{RecordPath: file})
	var other *EngineMismatchError
	if !errors.As(err, &other) {
		t.Fatalf("another engine: %v", err)
	}
	for _, part := range []string{one.Host, two.Host, "engine-1", "engine-2", file, "DOCKER_HOST"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error does not name %s: %v", part, err)
		}
	}
	// So is another kind of engine at the same address.
	one.Podman = true
	t.Setenv("DOCKER_HOST", "")
	if _, err := connectWithRecord(t, Options{RecordPath: file}); !errors.As(err, &other) {
		t.Errorf("Podman instead of Docker: %v", err)
	}
	one.Podman = false

	// Without DOCKER_HOST, only the recorded engine is tried.
	if c, err := connectWithRecord(t, Options{RecordPath: file}); err != nil || c.Engine().Host != one.Host {
		t.Errorf("the recorded engine: %v", err)
	}
	// The engine's address may change.
	moved := filepath.Join(t.TempDir(), "moved.sock")
	one.listen(moved)
	if _, err := connectWithRecord(t, Options{Host: "unix://" + moved, RecordPath: file}); err != nil || !strings.Contains(readRecordFile(t, file), "unix://"+moved) {
		t.Errorf("the same engine at another address: %v, recorded %s", err, readRecordFile(t, file))
	}
	// Records of another management cluster are ignored.
	if _, err := New(t.Context(), Options{Host: two.Host, ManagementID: "m2", RecordPath: file}); err != nil {
		t.Errorf("another management cluster: %v", err)
	}
}

func TestRecordedEngineUnavailable(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	file := filepath.Join(t.TempDir(), "container-engine.json")
	away := "unix://" + t.TempDir() + "/nobody.sock"
	if err := files.ReplaceJSON(file, engineRecord{ManagementCluster: "m1", Host: away, Engine: "Docker", ID: "x"}); err != nil {
		t.Fatal(err)
	}
	_, err := connectWithRecord(t, Options{RecordPath: file})
	var unavailable *EngineUnavailableError
	if !errors.As(err, &unavailable) || len(unavailable.Attempts) != 1 || !strings.Contains(err.Error(), away) || !strings.Contains(err.Error(), file) {
		t.Errorf("error is %v", err)
	}
	for name, content := range map[string]string{"half": `{"host": "un`, "empty": "", "other": "{}"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := connectWithRecord(t, Options{RecordPath: file}); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: error is %v", name, err)
		}
	}
}

// Podman has no stable ID, so its address identifies it.
func TestPodmanRecord(t *testing.T) {
	one, two := newFakeEngine(t), newFakeEngine(t)
	one.Podman, two.Podman = true, true
	file := filepath.Join(t.TempDir(), "container-engine.json")
	c, err := connectWithRecord(t, Options{Host: one.Host, RecordPath: file})
	if err != nil {
		t.Fatal(err)
	}
	mustEnsureNetwork(t, c)
	one.ID = "another random ID"
	if _, err := connectWithRecord(t, Options{Host: one.Host, RecordPath: file}); err != nil {
		t.Errorf("the same Podman: %v", err)
	}
	if _, err := connectWithRecord(t, Options{Host: two.Host, RecordPath: file}); !errorIs[*EngineMismatchError](err) {
		t.Errorf("another Podman: %v", err)
	}
}

// Connector.Client records the engine of an existing network; New does not.
func TestRecordForExistingNetwork(t *testing.T) {
	engine := newFakeEngine(t)
	mustEnsureNetwork(t, engine.client(Options{}))
	file := filepath.Join(t.TempDir(), "container-engine.json")
	engine.client(Options{RecordPath: file})
	if text := readRecordFile(t, file); text != "" {
		t.Errorf("New wrote %s", text)
	}
	if _, err := connectWithRecord(t, Options{Host: engine.Host, RecordPath: file}); err != nil || !strings.Contains(readRecordFile(t, file), "engine-1") {
		t.Errorf("recorded is %q, %v", readRecordFile(t, file), err)
	}
}

// Without a record, no container is created.
func TestRecordWriteError(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{RecordPath: filepath.Join(t.TempDir(), "missing", "container-engine.json")})
	if _, err := c.CreateMachine(t.Context(), testSpec("m")); err == nil || !strings.Contains(err.Error(), "record the container engine") {
		t.Errorf("error is %v", err)
	}
	if len(engine.containers) > 0 {
		t.Errorf("created containers are %v", engine.containers)
	}
}

func TestRecordTimeout(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c := hangingClient(t, nil)
	c.recordPath = filepath.Join(t.TempDir(), "container-engine.json")
	if err := c.syncRecord(t.Context()); !errorIs[*TimeoutError](err) {
		t.Errorf("error is %v", err)
	}
	if err := c.syncRecord(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("error is %v", err)
	}
}

// After a broken connection, the client verifies the engine before it reports containers as missing.
func TestEngineReplacedAtSameAddress(t *testing.T) {
	engine := newFakeEngine(t)
	file := filepath.Join(t.TempDir(), "container-engine.json")
	connector := NewConnector(Options{Host: engine.Host, ManagementID: "m1", RecordPath: file})
	c, err := connector.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	engine.fail = func(call string) (int, string) {
		if strings.HasSuffix(call, "/events") {
			return 500, "shutting down"
		}
		return 0, ""
	}
	ctx, cancel := context.WithCancel(t.Context())
	stream := c.Events(ctx)
	eventually.True(t, "the engine is marked as unverified", func() bool {
		select {
		case <-stream: // a resync can come before the error
		default:
		}
		return c.engineUnverified.Load()
	})
	cancel()
	for range stream { // until it closes
	}
	had, hadNetworks := engine.containers, engine.networks
	engine.ID, engine.containers, engine.networks = "engine-2", map[string]*fakeContainer{}, map[string]*fakeNetwork{}
	if seen, err := c.Machine(t.Context(), machine.Key); !errorIs[*EngineMismatchError](err) {
		t.Errorf("from another engine the machine is %+v, %v", seen, err)
	}
	if _, err := connector.Client(t.Context()); !errorIs[*EngineMismatchError](err) {
		t.Errorf("the connector returns another engine: %v", err)
	}
	engine.ID, engine.containers, engine.networks = "engine-1", had, hadNetworks
	asked := engine.countCalls("/info")
	for range 2 {
		if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID {
			t.Errorf("with the first engine back the machine is %+v, %v", seen, err)
		}
	}
	if engine.countCalls("/info") != asked+1 {
		t.Errorf("the engine's ID was read %d times", engine.countCalls("/info")-asked)
	}
	// If the first engine is gone permanently, the user deletes its record.
	engine.ID = "engine-2"
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	connector.failedAt = time.Time{}
	if c, err := connector.Client(t.Context()); err != nil || c.Engine().ID != "engine-2" {
		t.Errorf("without a record the connector returns %v", err)
	}
}
