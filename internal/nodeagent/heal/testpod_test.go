// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// kubelet has the container of an earlier test Pod, and starts another for a valid manifest unless it is broken.
type kubelet struct {
	node.Linux
	h         heal
	now       time.Time
	broken    bool
	sandboxes int
}

const testManifest = node.Manifests + "/" + testPod + ".yaml"

func (k *kubelet) Now() time.Time        { return k.now }
func (k *kubelet) Sleep(d time.Duration) { k.now = k.now.Add(d) }

func (k *kubelet) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	switch command := strings.Join(argv, " "); {
	case argv[0] == "journalctl":
		return `E0108 "Error syncing pod" err="runc: not found" pod="kube-system/slipway-test-a"`, nil
	case strings.Contains(command, "images list"):
		return "registry.k8s.io/etcd:3\nregistry.k8s.io/pause:3.10\n", nil
	case strings.Contains(command, "tasks list"):
		return "old 1 RUNNING\nnew 2 RUNNING\n" + strings.Repeat("sandbox 3 RUNNING\n", k.sandboxes), nil
	case strings.Contains(command, "==sandbox"):
		return "sandbox", nil
	case !k.broken && k.h.Pod(testManifest).Main().Image == "registry.k8s.io/pause:3.10":
		return "old new", nil
	}
	return "old", nil
}

func TestFullNodeGetsNoTestPod(t *testing.T) {
	for sandboxes, want := range map[int]string{109: `"TestsPods":true`, 110: `"TestsPods":false`} {
		k := &kubelet{h: newMachine(t), sandboxes: sandboxes}
		k.h.System = k
		k.h.Store("/var/lib/kubelet/config.yaml", "staticPodPath: "+node.Manifests)
		var output strings.Builder
		if Run(k.h.Node, "inspect", []string{"room"}, &output); !k.h.OK() || !strings.Contains(output.String(), want) {
			t.Errorf("%d Pods: got %s and %v, want %s", sandboxes, &output, k.h.Err, want)
		}
	}
}

func TestPodMustStart(t *testing.T) {
	for want, k := range map[string]*kubelet{"<nil>": {}, "runc: not found": {broken: true}} {
		k.h = newMachine(t)
		k.h.System = k
		k.h.Store("/var/lib/kubelet/config.yaml", "staticPodPath: "+node.Manifests)
		if err := k.h.try("test-pod"); !strings.Contains(fmt.Sprint(err), want) || k.h.Has(testManifest) {
			t.Errorf("got %v, want %q and no manifest", err, want)
		}
	}
}

func TestComplaintQuotesNoFileFromASecret(t *testing.T) {
	k := &kubelet{h: newMachine(t)}
	k.h.System = k
	k.h.Store(protocol.MarkerFile, "A heading\n/etc/login")
	k.h.Store("/etc/login", "runc")
	if got := k.h.complaint(k.now); !strings.HasPrefix(got, `"[redacted]: not found"`) {
		t.Errorf("got %q", got)
	}
}
