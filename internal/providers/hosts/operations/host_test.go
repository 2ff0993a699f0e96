// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// standIns and realTools are the only programs in the PATH of the scripts. Files in $CONTROL steer the stand-ins.
var (
	realTools = strings.Fields("cat chmod cp cut date dd flock grep head ln mkdir mv nproc rm rmdir sed sha256sum sleep stat true uname")
	standIns  = map[string]string{
		"systemctl": `if [ "$1" = stop ]; then echo "systemctl $*" >> "$CONTROL/log"; exit; fi
shift; for unit; do state=inactive; [ ! -e "$CONTROL/unit-$unit" ] || read -r state < "$CONTROL/unit-$unit"; echo "$state"; done`,
		"systemd-run":         `while [ "${1#--}" != "$1" ]; do shift; done; exec "$@"`,
		"systemd-detect-virt": `[ -e "$CONTROL/container" ]`,
		"losetup":             "", "mount": "",
		// Without an option, that of uutils flushes all file systems.
		"sync": `[ "$1" = -d ] || [ "$1" = -f ]`,
	}
)

const agentStandIn = `#!/bin/sh
dir=$SLIPWAY_ROOT/var/lib/slipway/host marker=$1
if [ "$1" = record ]; then cat >> "$CONTROL/recorded"; echo '{"existingUsers": ["admin"]}'; exit; fi
echo "$*" >> "$CONTROL/log"
while [ -e "$CONTROL/slow-$1" ]; do sleep 0.01; done
if [ -e "$CONTROL/fail-$1" ]; then [ ! -s "$CONTROL/fail-$1" ] || cp "$CONTROL/fail-$1" "$dir/error"; exit 1; fi
case $1 in
install) : > "$SLIPWAY_ROOT/opt/slipway-host/kubelet"; : > "$SLIPWAY_ROOT/opt/plugin" ;;
clean) rm -f "$SLIPWAY_ROOT/opt/plugin" ;;
import) marker=images-$3 ;;
esac
mkdir -p "$dir/done"; : > "$dir/done/$marker"
`

var errLost = errors.New("the connection was lost")

// testHost runs this package's scripts below a temporary root.
type testHost struct {
	*testing.T
	root, control string
	// preamble precedes each script, to replace programs by functions.
	preamble string
	// inputLimit ends the input early, if it is not negative.
	inputLimit     int64
	agent, archive File
	// bootstrapData is the content of each Secret but "key".
	bootstrapData string
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newHost(t *testing.T) *testHost {
	h := &testHost{T: t, root: t.TempDir(), control: t.TempDir(), inputLimit: -1}
	for name, script := range standIns {
		h.write(h.control+"/bin/"+name, "#!/bin/sh\n"+script+"\n")
	}
	for _, name := range realTools {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Skipf("the scripts need the programs of Linux: %v", err)
		}
		h.check(os.Symlink(path, h.control+"/bin/"+name))
	}
	h.reset()
	h.agent, h.archive = h.file("agent", agentStandIn), h.file("archive", "\x00\xffzstd\n\n")
	return h
}

func (h *testHost) reset() {
	h.check(errors.Join(os.RemoveAll(h.root), os.RemoveAll(h.control+"/log"), os.MkdirAll(h.root+"/var/lib", 0o755), os.Mkdir(h.root+"/opt", 0o755)))
}

func (h *testHost) check(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *testHost) write(path, content string) {
	h.Helper()
	h.check(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755)))
}

func contentOf(path string) string {
	content, _ := os.ReadFile(path)
	return string(content)
}

func (h *testHost) file(name, content string) File {
	h.write(h.control+"/"+name, content)
	return File{Name: name, Path: h.control + "/" + name, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Size: int64(len(content))}
}

func (h *testHost) state(name string) string { return h.root + "/var/lib/slipway/host/" + name }

// tree lists all paths below the root, and the contents of the files.
func (h *testHost) tree() string {
	var out strings.Builder
	h.check(filepath.WalkDir(h.root, func(path string, _ fs.DirEntry, err error) error {
		fmt.Fprintf(&out, "%s %.200q\n", strings.TrimPrefix(path, h.root), contentOf(path))
		return err
	}))
	return out.String()
}

// Exec implements cloudconfig.Node. The scripts of cloudconfig have absolute paths, so it never runs them.
func (h *testHost) Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error) {
	script, arguments := argv[2], argv[3:]
	switch {
	case !strings.HasPrefix(script, prologue):
		return []byte("unit=inactive\noutput:\n"), nil, 0, nil
	case script == prologue+heldScript:
		arguments = []string{"sh", arguments[1], "/bin/sh", "-c", `cat > "$CONTROL/bootstrap"`}
	}
	var out, errs bytes.Buffer
	command := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", h.preamble + "\n" + script}, arguments...)...)
	command.Env = []string{"PATH=" + h.control + "/bin", "SLIPWAY_ROOT=" + h.root, "CONTROL=" + h.control, "LC_ALL=C"}
	command.Dir, command.Stdin, command.Stdout, command.Stderr = h.control, stdin, &out, &errs
	if h.inputLimit >= 0 && stdin != nil {
		command.Stdin = io.LimitReader(stdin, h.inputLimit)
	}
	if _ = command.Run(); command.ProcessState.ExitCode() < 0 {
		return nil, nil, 0, errLost
	}
	return out.Bytes(), errs.Bytes(), command.ProcessState.ExitCode(), nil
}

// secrets has a key under the name "key", and bootstrap data under each other name.
type secrets struct {
	client.Reader
	data string
}

func (s secrets) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	secret := object.(*corev1.Secret)
	if secret.Data = map[string][]byte{"value": []byte(s.data)}; key.Name == "key" {
		secret.Type = corev1.SecretTypeSSHAuth
	}
	return nil
}

func (h *testHost) client() *Client {
	return &Client{secrets: secrets{data: h.bootstrapData}, connect: func(remote.Target) cloudconfig.Node { return h }, slice: time.Hour}
}

var theHost = &hostsv1.Host{Spec: hostsv1.HostSpec{SSHServer: hostsv1.SSHServer{KeySecret: "key"}}}

func claimed(id string) On { return On{Server: theHost.Spec.SSHServer, ClaimID: id} }

func (h *testHost) try(operation Operation) error { return h.client().Operate(h.Context(), operation) }

func (h *testHost) do(operations ...Operation) {
	h.Helper()
	for _, operation := range operations {
		if err := h.try(operation); err != nil {
			h.Fatalf("%s: %v", operation, err)
		}
	}
}

func (h *testHost) refuses(operation Operation, reason, text string) {
	h.Helper()
	err := h.try(operation)
	var reasoned interface{ FailureReason() string }
	if !errors.As(err, &reasoned) || reasoned.FailureReason() != reason || !strings.Contains(err.Error(), text) {
		h.Errorf("%s: got %#v (%[2]v), want %s with %q", operation, err, reason, text)
	}
}

func (h *testHost) progress() Progress { return must(h.client().Progress(h.Context(), theHost)) }

// installation has the operations up to an installed node.
func (h *testHost) installation(id string) []Operation {
	on := claimed(id)
	return []Operation{
		Claim{On: on, Owner: "Machine $(a) 'b'"}, Upload{On: on, File: h.agent}, Upload{On: on, File: h.archive},
		Install{On: on, Agent: h.agent.SHA256, Settings: Settings{Archive: h.archive.SHA256, NodeAddress: "10.0.0.5", Endpoint: &Endpoint{"10.0.0.2", 6443}}},
	}
}

// killedAt is a preamble that kills the script before one of its changes.
func killedAt(point int) string {
	preamble := fmt.Sprintf("point() { points=$((points+1)); [ $points != %d ] || { kill -9 $$; exit 1; }; }\n", point)
	for _, name := range strings.Fields("chmod cp flock ln mkdir mv rm rmdir sync systemctl") {
		preamble += fmt.Sprintf("%s() { point; command %[1]s \"$@\"; }\n", name)
	}
	return preamble
}
