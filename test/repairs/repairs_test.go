// SPDX-License-Identifier: Apache-2.0

package repairs

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/test/eventually"
)

func (b *bench) expectRebuild(s *server, cause string) {
	b.t.Helper()
	b.until(s, "its etcd member is damaged: "+cause)
	b.until(s, "Verifying")
	b.until(s, "Donenil")
	b.expectAllData()
	if aside := s.Glob(data + ".before-rebuild-*"); len(aside) > 1 || len(aside) == 0 && cause != "" {
		b.t.Errorf("the old data is in %v", aside)
	}
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Fatalf("%q lacks %q", got, want)
	}
}

func TestDamagedFiles(t *testing.T) {
	b := newBench(t)
	for _, s := range b.servers {
		s.attempts = map[string]int{}
	}
	s := b.servers[1]
	s.zeroDatabase()
	b.expectRebuild(s, "its database is corrupt")
	if old := s.Text(s.Glob(data + ".before-rebuild-*/snap/db")[0]); !strings.HasPrefix(old, string(make([]byte, 16<<10))) {
		t.Error("the damaged database was not kept")
	}
	s.overwrite(data+"/wal/*.wal", 300, bytes.Repeat([]byte("x"), 40))
	b.expectRebuild(s, "its write-ahead log is corrupt")
	s.zeroDatabase()
	b.until(s, "rebuilt 2 times within a day")
	expect(t, b.command(s, false, 0), "is rebuilt")
	b.expectAllData()
}

// The first member would begin a new cluster, and the last one would return under its old ID.
func TestDeletedData(t *testing.T) {
	b := newBench(t)
	for _, s := range []*server{b.servers[2], b.servers[0]} {
		for _, from := range b.servers { // a newly elected leader would send its whole log, and so hide the loss
			from.post("maintenance/transfer-leadership", fmt.Sprintf(`{"targetID": "%d"}`, b.inspect(b.servers[1]).Etcd.ID))
		}
		b.expectAllData()
		s.deleteData()
		eventually.True(t, "etcd has started again", func() bool { s.kubelet(); return len(s.Glob(data+"/wal/*.wal")) > 0 })
		b.expectRebuild(s, "")
	}
}

func TestAlarm(t *testing.T) {
	b := newBench(t)
	blamed, corrupt := b.servers[1], b.servers[2]
	raise := func() {
		expect(t, blamed.post("maintenance/alarm", fmt.Sprintf(`{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "%d"}`, b.inspect(blamed).Etcd.ID)), "CORRUPT")
	}
	raise()
	b.expectRebuild(blamed, "the alarm CORRUPT is raised")

	corrupt.kill()
	corrupt.overwrite(data+"/snap/db", 0, []byte(strings.ReplaceAll(corrupt.Text(data+"/snap/db"), "precious", "specious")))
	eventually.NoProblem(t, "it votes with wrong data", func() string { corrupt.kubelet(); return b.inspect(corrupt).Etcd.Err })
	before := b.inspect(blamed).Etcd.ID
	raise()
	b.expectRebuild(corrupt, "the alarm CORRUPT is raised, and its data differs")
	if b.inspect(blamed).Etcd.ID != before {
		t.Error("the intact member was rebuilt")
	}
}

func TestOtherPartsAndRefusals(t *testing.T) {
	b := newBench(t)
	s, scheduler := b.servers[0], node.Manifest(node.Manifests, node.Scheduler)
	expect(t, b.command(s, false, 0), "needs no repair")
	expect(t, b.command(s, true, 0), "is rebuilt")
	before := s.Text(scheduler) + s.Text(manifest)
	must(t, errors.Join(s.Write(scheduler, "{"), os.Remove(s.At(manifest))))
	s.kill()
	b.until(s, "lacks a valid manifest of kube-scheduler, etcd")
	s.kubeletStopped = true
	b.until(s, "services do not run: kubelet")
	b.pass(time.Minute)
	b.until(s, "Donenil")
	expect(t, s.Text(scheduler)+s.Text(manifest), before)
	b.expectAllData()

	b.servers[1].zeroDatabase()
	b.servers[2].zeroDatabase()
	b.until(b.servers[1], "the other members are no healthy majority")
	expect(t, b.command(s, true, time.Minute), "the other members are no healthy majority")
	if !s.runs() || len(b.servers[1].Glob(data+".before*"))+len(b.servers[2].Glob(data+".before*")) > 0 {
		t.Error("a member was changed without a majority")
	}
}
