// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

type idle struct{ node.Linux }

func (idle) Exec(context.Context, []string, ...string) (string, error) { return "", nil }
func (idle) Sleep(time.Duration)                                       {}

const database, etcdManifest = "/var/lib/etcd/member/snap/db", node.Manifests + "/etcd.yaml"

func newMachine(t *testing.T) heal {
	h := heal{&node.Node{Tree: undo.Tree{Root: t.TempDir()}, System: idle{}}}
	h.Store(database, "old")
	h.Store("/var/lib/etcd/member/wal/0.wal", "")
	h.Store(etcdManifest, "metadata: {name: etcd}\nspec:\n  containers:\n  - name: etcd\n    image: x\n    command:\n    - --initial-cluster=a=x\n    - --name=a")
	return h
}

func (h heal) try(args ...string) error {
	n := h.Aside()
	Run(n, args[0], args[1:], io.Discard)
	return n.Err
}

func TestOnlyCrashesOverDataAreDamage(t *testing.T) {
	for line, damaged := range map[string]bool{
		`{"level":"panic","msg":"failed to open database","error":"invalid database"}`:        true,
		"panic: invalid meta pages\nT stderr F go.etcd.io/bbolt.(*DB).meta":                   true,
		`{"level":"panic","msg":"failed to open database","error":"no space left on device"}`: false,
		`{"level":"fatal","msg":"discovery failed","error":"bind: address already in use"}`:   false,
		`{"level":"warn","error":"walpb: crc mismatch"}`:                                      false,
		"flag provided but not defined: -x":                                                   false,
	} {
		h := newMachine(t)
		if h.Store("/var/log/pods/kube-system_etcd-a_1/etcd/3.log", "T stderr F "+line); (h.damage() != "") != damaged {
			t.Errorf("%s: %q", line, h.damage())
		}
	}
}

func TestZeroedFilesAreDamageWithoutACrash(t *testing.T) {
	for _, path := range []string{database, "/var/lib/etcd/member/wal/0.wal"} {
		h := newMachine(t)
		if h.Store(path, string(make([]byte, 16<<10))); h.damage() == "" {
			t.Errorf("%s counts as intact", path)
		}
	}
}

func TestDelayedCommandsKeepTheNewData(t *testing.T) {
	h := newMachine(t)
	h.Fail(errors.Join(h.try("set-aside", "2"), h.try("join", "2", "a=x,b=y")))
	h.Store(database, "new")
	if h.try("set-aside", "1") == nil || h.try("set-aside", "2") == nil || h.try("join", "2", "a=x") != nil {
		t.Errorf("a delayed command has another result (%v)", h.Err)
	}
	if h.Store(node.Fenced+"/.begun", ""); h.try("set-aside", "3") == nil {
		t.Error("a fenced machine is rebuilt")
	}
	if got := h.Get(database) + h.Get(h.asidePrefix()+"2/snap/db") + h.EtcdFlag("initial-cluster"); got != "newolda=x,b=y" {
		t.Errorf("got %q", got)
	}
}

func TestNoManifestReturnsFromBeforeAnUpdate(t *testing.T) {
	h := newMachine(t)
	h.keep("v1")
	h.Remove(etcdManifest)
	h.keep("v1")
	for _, stamp := range []string{"v2", "v1"} {
		if h.start(stamp, false); h.Has(etcdManifest) != (stamp == "v1") {
			t.Errorf("wrong result for %s (%v)", stamp, h.Err)
		}
	}
}
