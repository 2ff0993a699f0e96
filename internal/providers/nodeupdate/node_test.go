// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// tools are shell functions in place of a node's programs. The kubelet exits while its flags are "bad", and else starts the etcd of the
// manifest. The API server exits while its manifest is "broken". The call whose number is in the file kill ends the unit.
// The kubelet reaches no API server while its flags are "offline". A "hung" API server never runs, and an "absent" one has no container.
// Containers ignore the signals in the file ignored. Each sleep takes five seconds of the node's clock.
const tools = `R=$SLIPWAY_ROOT
sleep() { echo "$(($(clock) + 5)).0" >"$R/proc/uptime"; }
sync() { :; }
timeout() { shift; tool=$1; shift; note "$tool $*"; "fake_$tool" "$@"; }
systemctl() { note "systemctl $*"; fake_systemctl "$@"; }
note() {
  echo "$1" >>"$R/calls"
  if [ "$verb" = unit ] && [ -e "$R/kill" ] && [ "$(wc -l <"$R/calls")" -ge "$(cat "$R/kill")" ]; then rm "$R/kill"; kill -KILL 0; fi
}
bad() { grep -q bad "$R/var/lib/kubelet/kubeadm-flags.env"; }
server() { grep -qE "$1" "$R/etc/kubernetes/manifests/kube-apiserver.yaml"; }
journalctl() { echo 'E0101 00:00:00.1 7 run.go:1] unknown flag: --bad'; }
fake_systemctl() {
  case $* in
  *"start slipway-update.service") for _ in 1 2; do ! setsid -w sh "$new/update.sh" unit || break; done ;;
  "start kubelet.service") bad || {
    touch "$R/etcd"
    server 'hung|absent' || touch "$R/kube-apiserver"
    cat "$R$manifests/etcd.yaml" >>"$R/started"
  } ;;
  *NRestarts*) if bad; then wc -l <"$R/calls"; else echo 0; fi ;;
  *MainPID*) echo 7 ;;
  esac
}
fake_kubectl() { ! grep -qE 'bad|offline' "$R/var/lib/kubelet/kubeadm-flags.env" && echo '{"renewTime":"2200-01-01T00:00:00Z"}'; }
fake_kubeadm() {
  head -n 1 "$new/kubeadm.yaml" >"$new/rendered/kubeadm-flags.env"
  echo "    image: new" >"$new/rendered/etcd.yaml"
  cp "$new/kubeadm.yaml" "$new/rendered/kube-apiserver.yaml"
}
fake_ctr() {
  case $* in
  *"tasks list") for task in etcd kube-apiserver; do [ ! -e "$R/$task" ] || echo "$task 1 RUNNING"; done ;;
  *"tasks kill"*) grep -qsxF -e "${4#*=}" "$R/ignored" || rm -f "$R/$5" ;;
  *==etcd,*) echo etcd ;;
  *==kube-apiserver,*) if server broken; then wc -l <"$R/calls"; elif ! server absent; then echo kube-apiserver; fi ;;
  *image==*) grep -s new "$R/started" || true ;;
  *"images list"*) echo new ;;
  esac
}
`

// testNode is a control plane in a folder.
type testNode struct {
	t    *testing.T
	root string
}

var oldFiles = map[string]string{
	"/etc/kubernetes/manifests/etcd.yaml": "    - --data-dir=/data\n", "/etc/kubernetes/manifests/kube-apiserver.yaml": "old",
	"/var/lib/kubelet/kubeadm-flags.env": "old", "/etc/with blank": "old", "/etc/removed": "old", "/data/member/snap/db": "data",
}

func newTestNode(t *testing.T) testNode {
	if runtime.GOOS != "linux" {
		t.Skip("the script needs the tools of Linux")
	}
	t.Parallel()
	n := testNode{t, t.TempDir()}
	for path, content := range oldFiles {
		n.write(path, content)
	}
	for _, path := range []string{"/proc/uptime", "/etcd", "/kube-apiserver"} {
		n.write(path, "1.0 1.0\n")
	}
	return n
}

func (n testNode) write(path, content string) {
	_ = os.MkdirAll(filepath.Dir(n.root+path), 0o755)
	if err := os.WriteFile(n.root+path, []byte(content), 0o644); err != nil {
		n.t.Fatal(err)
	}
}

func (n testNode) read(path string) string {
	content, _ := os.ReadFile(n.root + path)
	return string(content)
}

func (n testNode) Connect(context.Context, *clusterv1.Machine) (access.Node, error) {
	return access.Node{Stream: func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		argv[2] = tools + argv[2]
		var stderr bytes.Buffer
		command := exec.CommandContext(ctx, argv[0], argv[1:]...)
		command.Env, command.Stdin, command.Stdout, command.Stderr = append(os.Environ(), "SLIPWAY_ROOT="+n.root), stdin, stdout, &stderr
		_ = command.Run()
		return stderr.Bytes(), command.ProcessState.ExitCode(), nil
	}}, nil
}

func (n testNode) try(stdin, command, id string, arguments ...string) error {
	node, _ := n.Connect(n.t.Context(), nil)
	_, err := run(n.t.Context(), node, strings.NewReader(stdin), command, id, arguments...)
	return err
}

func (n testNode) do(stdin, command, id string, arguments ...string) {
	n.t.Helper()
	if err := n.try(stdin, command, id, arguments...); err != nil {
		n.t.Fatalf("%s: %v", command, err)
	}
}

// prepare adds a file with the name of the attempt, which is also the content of the flags and the API server's manifest.
func (n testNode) prepare(id string) {
	n.t.Helper()
	n.do("", "begin", id, "1", "base")
	var input string
	for name, content := range map[string]string{
		"update.sh": tools + script(), access.UpdateUnit: unitText, "settings": "components='etcd kube-apiserver' minor=true", "kubeadm.yaml": id,
		"written": "/etc/with blank\n/etc/" + id + "\n", "removed": "/etc/removed\n",
		"files.sh": `cd "$SLIPWAY_ROOT/etc"; printf new >"with blank"; printf new >` + id + `; [ ` + id + ` != full ] || cat full >/dev/full`,
	} {
		input += name + " " + base64.StdEncoding.EncodeToString([]byte(content)) + "\n"
	}
	n.do(input, "finish", id, fmt.Sprintf("%x", sha256.Sum256([]byte(input))))
}

func (n testNode) expect(id string, state inplace.NodeState, problem string, files map[string]string) {
	n.t.Helper()
	got, err := Operator{Machines: n}.Progress(n.t.Context(), nil, id)
	if err != nil || got.State != state || !strings.Contains(got.Problem, problem) {
		n.t.Fatalf("got %+v, %v; want %s with %q\n%s", got, err, state, problem, n.read(access.UpdateFolder+"/log"))
	}
	for path, want := range files {
		if got := n.read(path); got != want {
			n.t.Errorf("%s has %q; want %q", path, got, want)
		}
	}
}
