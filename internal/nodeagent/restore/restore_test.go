// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// machine has an etcd that runs until it is killed.
type machine struct {
	undo.Tree
	now                  time.Time
	ended, stuck, silent bool
}

func (m *machine) Now() time.Time                 { return m.now }
func (m *machine) Sleep(d time.Duration)          { m.now = m.now.Add(d) }
func (m *machine) Signal(_ int, s syscall.Signal) { m.ended = !m.stuck && s == syscall.SIGKILL }

func (m *machine) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	switch call := strings.Join(argv, " "); {
	case argv[0] == "ctr" && m.silent, strings.Contains(call, "start containerd") && m.Exists("/etc/containerd/bad"):
		return "", errors.New("no answer")
	case strings.Contains(call, "==etcd,"):
		return "abc\n", nil
	case strings.Contains(call, "tasks list") && !m.ended:
		return "TASK PID STATUS\nabc 9 RUNNING\n", nil
	}
	return "", nil
}

const (
	pod      = "metadata: {name: etcd, namespace: kube-system}"
	database = "/var/lib/etcd/member/snap/db"
)

func (m *machine) with(t *testing.T, files map[string]string) *machine {
	m.Root = t.TempDir()
	for path, text := range files {
		if err := m.Write(path, text); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

func (m *machine) run(command, id string, args ...string) error {
	n := &node.Node{Tree: m.Tree, System: m}
	Run(n, command, id, args, strings.NewReader("new"), io.Discard)
	return n.Err
}

func (m *machine) inspect() protocol.Etcd {
	return restore{Node: &node.Node{Tree: m.Tree, System: m}}.inspect()
}

func TestFence(t *testing.T) {
	for want, m := range map[string]*machine{"<nil>": {}, "does not end": {stuck: true}, "no answer": {silent: true}} {
		err := m.with(t, map[string]string{node.Manifests + "/etcd.yaml": pod, node.Manifests + "/etcd.bak": pod, node.Manifests + "/own": ""}).run("fence", "5")
		got, left := m.inspect(), m.Glob(node.Manifests+"/*")
		if !strings.Contains(fmt.Sprint(err), want) || (got.FencedBy == 5) != m.ended || got.Stopped != m.ended || len(left) != 1 {
			t.Errorf("got %v, %+v and the manifests %q; want %s", err, got, left, want)
		}
	}
}

func TestFenceAfterAnUpdateHasBrokenContainerd(t *testing.T) {
	const old = "/var/lib/slipway/host/update/old"
	m := new(machine).with(t, map[string]string{"/etc/containerd/bad": "", old + "/dirty": "", old + "/paths": "/etc/containerd/bad"})
	if err := m.run("fence", "5"); err != nil || !m.ended {
		t.Errorf("etcd still runs: %v", err)
	}
}

// The machine begins as the script of earlier versions left it in the middle of an upload.
func TestKilledInstallation(t *testing.T) {
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte("new")))
	for kill, fuse := 1, 0; fuse <= 0; kill++ {
		m := new(machine).with(t, map[string]string{
			folder + "/current": "5\n", folder + "/fenced": "5\n", node.Fenced + "/etcd.yaml": pod, node.Manifests + "/own": "",
			database: "old", "/var/lib/etcd/member/wal/9.wal": "old", "/var/lib/etcd/member/restore/part": "ne",
		})
		if m.run("fence", "4") == nil || m.run("upload", "5", protocol.Fenced, "snap/db", "0") == nil || m.run("install", "5", protocol.Fenced, "false") == nil {
			t.Fatal("an earlier restore, damaged data and missing data must be refused")
		}
		fuse, m.BeforeChange = kill, func() {
			if fuse--; fuse == 0 {
				runtime.Goexit()
			}
		}
		var err error
		for range 2 {
			var group sync.WaitGroup
			group.Go(func() {
				if m.inspect().InstalledBy != 5 {
					err = errors.Join(m.run("upload", "5", protocol.Fenced, "snap/db", sum), m.run("upload", "5", protocol.Fenced, "wal/0.wal", sum))
				}
				err = errors.Join(err, m.run("install", "5", protocol.Fenced, "true"))
			})
			if group.Wait(); err != nil || !m.Exists(database) {
				t.Fatalf("change %d: %v, or no database", kill, err)
			}
		}
		got := fmt.Sprintln(m.Text(database), m.Text("/var/lib/etcd/member/db.before-restore"), m.Glob("/var/lib/etcd/member/wal/*"), m.Glob(node.Fenced+"/*"))
		if got != "new old [/var/lib/etcd/member/wal/0.wal] []\n" {
			t.Errorf("change %d: %s", kill, got)
		}
	}
}
