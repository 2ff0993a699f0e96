// SPDX-License-Identifier: Apache-2.0

package restorer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	agent "github.com/slipway-project/slipway/internal/nodeagent/restore"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/test/programs"
)

// folders has a folder for each machine, in which the agent works with a real etcd's files. Its ctr and systemctl do nothing; the tests on
// containers cover them.
type folders struct {
	client.Reader
	t    *testing.T
	root string
}

type noPrograms struct{ node.Linux }

func (noPrograms) Exec(context.Context, []string, ...string) (string, error) { return "", nil }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFolders(t *testing.T) (folders, Operator) {
	programs.Binaries(t)
	f := folders{t: t, root: t.TempDir()}
	return f, Operator{Objects: f, Machines: f}
}

func (f folders) put(path, content string) {
	path = filepath.Join(f.root, path)
	must(f.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o700)))
}

func (folders) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	object.SetName(key.Name)
	return nil
}

func (folders) List(context.Context, client.ObjectList, ...client.ListOption) error { return nil }

func (f folders) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	stream := func(_ context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		n := &node.Node{Tree: undo.Tree{Root: filepath.Join(f.root, machine.Name)}, System: noPrograms{}}
		args := argv[slices.Index(argv, "restore")+1:]
		agent.Run(n, args[0], args[1], args[2:], stdin, stdout)
		return nil, 0, n.Err
	}
	return access.Node{Name: machine.Name, Address: "127.0.0.1", Stream: stream}, nil
}

func freeURL(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { _ = listener.Close() }()
	return "http://" + listener.Addr().String()
}

// withEtcd runs the member of a machine for the time of a function.
func (f folders) withEtcd(machine string, use func(context.Context, *clientv3.Client)) {
	url := freeURL(f.t)
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	server := exec.CommandContext(ctx, filepath.Join(programs.Binaries(f.t), "etcd"), "--data-dir", filepath.Join(f.root, machine, "my data"),
		"--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", freeURL(f.t))
	must(f.t, server.Start())
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	must(f.t, err)
	use(ctx, c)
	must(f.t, errors.Join(c.Close(), server.Process.Signal(os.Interrupt)))
	_ = server.Wait() // it ends by the signal
}

// survivor creates a machine whose database has the keys and an alarm.
func (f folders) survivor(name string, keys ...string) plan.Ref {
	f.put(name+"/etc/kubernetes/manifests/etcd.yaml", "    - --data-dir=/my data\n    - --initial-advertise-peer-urls=https://127.0.0.1:1\n")
	f.withEtcd(name, func(ctx context.Context, c *clientv3.Client) {
		for _, key := range keys {
			_, err := c.Put(ctx, key, "")
			must(f.t, err)
		}
		alarm := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: 7, Alarm: etcdserverpb.AlarmType_NOSPACE}
		_, err := etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Alarm(ctx, alarm)
		must(f.t, err)
	})
	return plan.Ref{Name: name}
}

func expectKeys(ctx context.Context, t *testing.T, c *clientv3.Client, want ...string) {
	t.Helper()
	all, err := c.Get(ctx, "", clientv3.WithPrefix())
	must(t, err)
	var got []string
	for _, entry := range all.Kvs {
		got = append(got, string(entry.Key))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("etcd has the keys %q; want %q", got, want)
	}
}

func expectError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v; want %q", err, text)
	}
}

func TestInstallFromSurvivors(t *testing.T) {
	f, o := newFolders(t)
	behind, best, damaged := f.survivor("behind", "a"), f.survivor("best", "a", "b"), f.survivor("damaged", "a", "b", "c")
	must(t, os.Truncate(filepath.Join(f.root, "damaged/my data/member/snap/db"), 3*4096))
	install := restore.Install{Machine: behind, ID: 5, Survivors: []plan.Ref{damaged, best, behind}}
	expectError(t, o.Operate(t.Context(), install), "not fenced")
	for _, machine := range install.Survivors {
		must(t, o.Operate(t.Context(), restore.Fence{Machine: machine, ID: 5}))
	}
	expectError(t, o.Operate(t.Context(), restore.Install{Machine: behind, ID: 5, Survivors: []plan.Ref{damaged}}), "no surviving database")
	must(t, o.Operate(t.Context(), install))
	f.withEtcd("behind", func(ctx context.Context, c *clientv3.Client) {
		expectKeys(ctx, t, c, "a", "b")
		_, err := c.Put(ctx, "new", "")
		must(t, err)
		if event := <-c.Watch(ctx, "a", clientv3.WithRev(1000)); !errors.Is(event.Err(), rpctypes.ErrCompacted) {
			t.Errorf("an old watch gets %v, so its client would not list again", event.Err())
		}
	})

	// Repeated and delayed operations change nothing.
	must(t, errors.Join(o.Operate(t.Context(), install), o.Operate(t.Context(), restore.Fence{Machine: behind, ID: 5})))
	expectError(t, o.Operate(t.Context(), restore.Fence{Machine: behind, ID: 4}), "a later restore")
	if manifests, _ := filepath.Glob(f.root + "/*/etc/kubernetes/manifests/etcd.yaml"); len(manifests) != 1 || !strings.Contains(manifests[0], "/behind/") {
		t.Errorf("these members would start: %v", manifests)
	}
	f.withEtcd("behind", func(ctx context.Context, c *clientv3.Client) { expectKeys(ctx, t, c, "a", "b", "new") })

	must(t, o.Operate(t.Context(), restore.Fence{Machine: behind, ID: 6}))
	must(t, o.Operate(t.Context(), restore.Install{Machine: behind, ID: 6, Survivors: []plan.Ref{behind}, Undo: "behind"}))
	f.withEtcd("behind", func(ctx context.Context, c *clientv3.Client) { expectKeys(ctx, t, c, "a") })
}

func TestOnlyOwnControllersAreRemoved(t *testing.T) {
	const cluster, pod = "/registry/cluster.x-k8s.io/clusters/default/home", "/registry/pods/kube-system/slipway-controllers-abc"
	f, o := newFolders(t)
	for name, want := range map[string][]string{"home": {cluster}, "manager-of-home": {cluster, pod}} {
		machine := f.survivor(name, cluster, pod)
		must(t, o.Operate(t.Context(), restore.Fence{Machine: machine, ID: 1}))
		must(t, o.Operate(t.Context(), restore.Install{Cluster: plan.Ref{Namespace: "default", Name: name}, Machine: machine, ID: 1, Survivors: []plan.Ref{machine}}))
		f.withEtcd(name, func(ctx context.Context, c *clientv3.Client) { expectKeys(ctx, t, c, want...) })
	}
}
