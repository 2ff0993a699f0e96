// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard)
	reserveBytes = 1
	tryOut = func(u *update) {
		u.Run("trial")
		if u.Kubeadm == "untried" {
			u.conclusive(node.ErrKilled)
		}
		if u.Kubeadm == "refused" {
			u.blame("etcd refuses the new settings", "its words")
		}
	}
	m.Run()
}

// testNode is a control plane in a folder. Its programs behave as the flag --mode of the kubelet and of the API server says.
type testNode struct {
	t    *testing.T
	tree undo.Tree
	mu   sync.Mutex
	now  time.Time
	// calls has the programs and signals, and tasks the containers that run.
	calls   []string
	tasks   map[string]node.Container
	ignored []syscall.Signal
	newEtcd bool
	// The unit is killed when fuse, which each of its effects counts down, reaches 0.
	fuse int
	// issued is the certificate that kubeadm writes, and endpoint the address of the API server.
	issued, endpoint string
	// images is the list of containerd, and lease that of the controller managers.
	images, lease string
}

var (
	serverManifest, etcdManifest = node.Manifest(node.Manifests, node.APIServer), node.Manifest(node.Manifests, node.Etcd)
	// taskNames are indexed by the IDs of their processes.
	taskNames = []string{2: node.APIServer, 3: node.Etcd}

	oldFiles = map[string]string{
		etcdManifest: manifest(node.Etcd, "old", "--data-dir=/data"), serverManifest: manifest(node.APIServer, "old", "--mode=old"),
		kubeletFlags: flagsFile("old"), "/etc/with blank": "old", "/etc/removed": "old", "/data/member/snap/db": "data", "/etc/good": "",
	}
	newFiles = map[string]string{
		serverManifest: manifest(node.APIServer, "new", "--mode=good"), kubeletFlags: flagsFile("good"), "/etc/with blank": "new",
		"/etc/good": "new", "/etc/removed": "", "/etc/broken": "", folder + "/etcd-before-upgrade.db": "data",
	}
)

func manifest(name, image, flag string) string {
	const text = "metadata: {name: %[1]s, namespace: kube-system}\nspec:\n  containers:\n  - command:\n    - %[3]s\n    name: %[1]s\n    image: %[2]s\n"
	return fmt.Sprintf(text, name, image, flag)
}

func flagsFile(mode string) string { return `KUBELET_KUBEADM_ARGS="--mode=` + mode + `"` }

func newTestNode(t *testing.T) *testNode {
	t.Parallel()
	n := &testNode{t: t, tree: undo.Tree{Root: t.TempDir()}, tasks: map[string]node.Container{node.Etcd: {}, node.APIServer: {}}}
	if fast, err := os.MkdirTemp("/dev/shm", ""); err == nil { // thousands of flushes take long on a disk
		t.Cleanup(func() { _ = os.RemoveAll(fast) })
		if (&update{Node: &node.Node{}}).freeMiB(fast) > 256 {
			n.tree.Root = fast
		}
	}
	for path, content := range oldFiles {
		if content != "" {
			n.write(path, content)
		}
	}
	n.serveAPI()
	return n
}

func (n *testNode) write(path, content string) {
	if err := n.tree.Write(path, content); err != nil {
		n.t.Error(err)
	}
}

func (n *testNode) open() *node.Node           { return &node.Node{Tree: n.tree, System: n} }
func (n *testNode) Now() time.Time             { return n.now }
func (n *testNode) Sleep(d time.Duration)      { n.now = n.now.Add(max(d, 2*time.Second)) }
func (n *testNode) history() string            { return strings.Join(n.calls, "\n") }
func (n *testNode) kubeletIs(mode string) bool { return n.tree.Text(kubeletFlags) == flagsFile(mode) }
func (n *testNode) serverIs(mode string) bool {
	return strings.Contains(n.tree.Text(serverManifest), "="+mode)
}

func (n *testNode) Signal(pid int, sent syscall.Signal) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.calls = append(n.calls, unix.SignalName(sent)+" "+taskNames[pid]); !slices.Contains(n.ignored, sent) {
		delete(n.tasks, taskNames[pid])
	}
}

// runUnit is systemd.
func (n *testNode) runUnit() {
	for ended, round := false, 0; !ended && round < 100; round++ {
		unit := n.open()
		unit.Tree.BeforeChange = func() {
			if n.fuse--; n.fuse == 0 {
				runtime.Goexit()
			}
		}
		var group sync.WaitGroup
		group.Go(func() { RunUnit(unit); ended = unit.OK() })
		group.Wait()
	}
}

func (n *testNode) startKubelet() {
	if n.kubeletIs("bad") {
		return
	}
	n.write("/proc/7/cmdline", "kubelet\x00--mode="+kubeadmFlags(n.tree.Text(kubeletFlags))["mode"]+"\x00"+n.tree.Text(kubeletDefaults))
	n.tasks[node.Etcd] = n.open().Pod(etcdManifest).Main()
	n.newEtcd = n.newEtcd || n.tasks[node.Etcd].Image == "new"
	if n.serverIs("stale") {
		n.tasks[node.APIServer] = node.Container{Command: []string{"--mode=old"}}
	} else if !slices.ContainsFunc([]string{"hung", "absent", "broken"}, n.serverIs) {
		n.tasks[node.APIServer] = n.open().Pod(serverManifest).Main()
	}
}

func (n *testNode) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	call, mode := strings.Join(argv, " "), n.open().Get(kubeadmFile)
	has := func(text string) bool { return strings.Contains(call, text) }
	n.mu.Lock()
	n.calls = append(n.calls, call)
	count := fmt.Sprint(len(n.calls))
	n.mu.Unlock()
	switch {
	case has("start "+protocol.UpdateUnit) && n.tree.Text(protocol.UnitFile) != unitText:
		n.write(stateFile, succeeded+"\n") // by the script of an earlier version
	case has("start " + protocol.UpdateUnit):
		n.runUnit()
	case has("start kubelet"):
		n.startKubelet()
	case has("NRestarts") && n.kubeletIs("bad"), has("==kube-apiserver,") && n.serverIs("broken"):
		return count, nil
	case has("MainPID"):
		return "7", nil
	case has("journalctl"):
		return "unknown flag: --bad\nI0101 more", nil
	case has("images list"):
		return n.images, nil
	case has("sh -e"):
		n.write("/etc/with blank", "new")
		n.write("/etc/"+mode, "new")
		return "", map[string]error{"full": syscall.ENOSPC, "killed": node.ErrKilled}[mode]
	case has("certs apiserver"):
		return "", n.issue()
	case has("kubeadm init"):
		image := map[bool]string{true: "old", false: "new"}[mode == "old"]
		n.write(rendered+"/kubeadm-flags.env", flagsFile(mode))
		n.write(node.Manifest(rendered, node.Etcd), manifest(node.Etcd, image, "--data-dir=/data"))
		n.write(node.Manifest(rendered, node.APIServer), n.withEndpoint(manifest(node.APIServer, image, "--mode="+mode)))
	case has("tasks list"):
		var list string
		for name := range n.tasks {
			list += fmt.Sprintln(name, slices.Index(taskNames, name), "RUNNING")
		}
		return list, nil
	case has("info --spec"):
		return fmt.Sprintf(`{"process": {"args": %q}}`, n.tasks[argv[len(argv)-1]].Command), nil
	case has("==etcd,"), has("image==") && n.newEtcd:
		return node.Etcd, nil
	case has("==kube-apiserver,") && !n.serverIs("absent"):
		return node.APIServer, nil
	}
	return "", nil
}

func (n *testNode) try(input, command, id string, args ...string) error {
	opened := n.open()
	Run(opened, command, id, args, strings.NewReader(input), io.Discard)
	return opened.Err
}

func (n *testNode) do(command, id string, args ...string) {
	n.t.Helper()
	if err := n.try("", command, id, args...); err != nil {
		n.t.Fatalf("%s: %v", command, err)
	}
}

// prepare uses the ID as the mode, and as the name of a new file.
func (n *testNode) prepare(id string, certificates ...string) {
	n.t.Helper()
	n.do("begin", id, "1", "base")
	work, _ := json.Marshal(protocol.Work{
		Components: []string{node.Etcd, node.APIServer}, Minor: true, Kubeadm: id, Certificates: cmp.Or(certificates...),
		Written: []string{"/etc/with blank", "/etc/" + id}, Removed: []string{"/etc/removed"},
	})
	if err := n.try(string(work), "finish", id); err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) expect(id, state, problem string, files map[string]string) {
	n.t.Helper()
	if got := (&update{Node: n.open()}).progress(id); got.State != state || !strings.Contains(got.Forward+got.Backward, problem) {
		n.t.Fatalf("got %+v; want %s with %q", got, state, problem)
	}
	for path, want := range files {
		if got := n.tree.Text(path); got != want {
			n.t.Errorf("%s has %q; want %q", path, got, want)
		}
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %.3000v; want %q", err, want)
	}
}
