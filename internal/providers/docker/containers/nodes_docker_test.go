// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/providers/access"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
)

// These tests need real nodes: SLIPWAY_TEST_DOCKER and the newest node image or SLIPWAY_TEST_NODE_IMAGE.
func newTestNode(t *testing.T, c *Client, name string, role Role) Machine {
	t.Helper()
	spec := testSpec(name)
	spec.Role = role
	return newTestNodeOf(t, c, spec)
}

// newTestNodeOf also replaces the image of the specification.
func newTestNodeOf(t *testing.T, c *Client, spec MachineSpec) Machine {
	t.Helper()
	spec.Image = os.Getenv("SLIPWAY_TEST_NODE_IMAGE")
	if spec.Image == "" {
		spec.Image = NodeImage(catalog.PinnedVersions()[0])
	}
	if image, err := c.Image(t.Context(), spec.Image); err != nil || !image.Exists {
		t.Skipf("needs the node image %s (%v): slipway image build", spec.Image, err)
	}
	machine := mustCreateMachine(t, c, spec)
	if err := c.WaitForBoot(t.Context(), spec.Key); err != nil {
		t.Fatal(err)
	}
	if boot, err := c.BootState(t.Context(), spec.Key); err != nil || !boot.Ready {
		t.Fatalf("node %s: %s, %v", spec.Key.Name, boot, err)
	}
	return machine
}

// runInNode runs a script in a node and returns its output.
func runInNode(t *testing.T, c *Client, node Machine, script string) string {
	t.Helper()
	result, err := c.Exec(t.Context(), node.Key, []string{"/bin/bash", "-euc", script}, nil)
	if err != nil || result.ExitCode != 0 {
		t.Fatalf("%s: exit code %d, %v: %s", script, result.ExitCode, err, lastLines(string(result.Stderr)+string(result.Stdout), 5))
	}
	return strings.TrimSpace(string(result.Stdout))
}

func TestCopyImagesInDocker(t *testing.T) {
	c := newTestClient(t)
	from, to := newTestNode(t, c, "from", RoleControlPlane), newTestNode(t, c, "to", RoleWorker)
	images, err := c.NodeImages(t.Context(), from.Key)
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(images, func(name string) bool { return strings.Contains(name, "/kube-proxy:") })
	if at < 0 {
		t.Fatalf("the node has no kube-proxy among %v", images)
	}
	image := images[at]
	// Lists an image's files with owners and modes.
	const files = `folder=$(mktemp -d -p /var/tmp)
ctr -n k8s.io images mount "$IMAGE" "$folder" >/dev/null
(cd "$folder" && find . -printf '%p %m %U:%G %y %s %l\n' | grep -v '^\. ' | sort && find . -type f -exec sha256sum {} + | sort -k2) | sha256sum
ctr -n k8s.io images unmount --rm "$folder" >/dev/null
rmdir "$folder"`
	content := func(node Machine) string { return runInNode(t, c, node, "IMAGE="+image+"\n"+files) }
	want := content(from)
	runInNode(t, c, to, "ctr -n k8s.io images rm --sync "+image)
	if left, err := c.NodeImages(t.Context(), to.Key); err != nil || slices.Contains(left, image) {
		t.Fatalf("%s still exists: %v", image, err)
	}
	if err := c.CopyImages(t.Context(), from.Key, to.Key, []string{image}); err != nil {
		t.Fatal(err)
	}
	if images, err := c.NodeImages(t.Context(), to.Key); err != nil || !slices.Contains(images, image) {
		t.Fatalf("images are %v, %v", images, err)
	}
	if got := content(to); got != want {
		t.Errorf("%s has different files: %s, was %s", image, got, want)
	}
	for _, node := range []Machine{from, to} {
		if left := runInNode(t, c, node, "ls /var/tmp"); left != "" {
			t.Errorf("copying left %s in %s", left, node.Name)
		}
	}

	checkLoadImages(t, c, to)

	// Each error names the image, the machines, the failure and the next step, and leaves no partial copy.
	const none = "registry.k8s.io/kube-proxy:v0.0.0"
	err = c.CopyImages(t.Context(), from.Key, to.Key, []string{none})
	for _, part := range []string{none, "machine default/from", "machine default/to", "this failed: ", "disk space"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("for a missing image: %v, want %q", err, part)
		}
	}
	runInNode(t, c, from, "mv /usr/bin/jq /usr/bin/jq.away")
	runInNode(t, c, to, "ctr -n k8s.io images rm --sync "+image)
	if err := c.CopyImages(t.Context(), from.Key, to.Key, []string{image}); err == nil || !strings.Contains(err.Error(), "jq") {
		t.Errorf("when the export fails: %v", err)
	}
	if images, err := c.NodeImages(t.Context(), to.Key); err != nil || slices.Contains(images, image) {
		t.Errorf("a partial image is listed: %v", err)
	}
	if left := runInNode(t, c, from, "ls /var/tmp"); left != "" {
		t.Errorf("the failed export left %s", left)
	}
	pause(t, c, from.ID)
	var stopped *NotRunningError
	if err := c.CopyImages(t.Context(), from.Key, to.Key, []string{image}); !errors.As(err, &stopped) || stopped.State != StatePaused {
		t.Errorf("from a paused machine: %v", err)
	}
}

// checkLoadImages loads an image of the engine, first into a node that reports a full disk.
func checkLoadImages(t *testing.T, c *Client, node Machine) {
	images := []string{DefaultLoadBalancerImage}
	runInNode(t, c, node, `printf '#!/bin/sh\necho; echo disk 9 9 1 1 /' >/usr/local/bin/df; chmod +x /usr/local/bin/df`)
	if err := c.LoadImages(t.Context(), node.Key, images); err == nil || !strings.Contains(err.Error(), "free some space") {
		t.Errorf("with a full disk: %v", err)
	}
	runInNode(t, c, node, "rm /usr/local/bin/df")
	if err := c.LoadImages(t.Context(), node.Key, images); err != nil {
		t.Fatal(err)
	}
	runInNode(t, c, node, "ctr -n k8s.io images list --quiet | grep "+DefaultLoadBalancerImage)
}

// kubeadmConfiguration is a minimal configuration for a control plane in a container, without a pod network.
const kubeadmConfiguration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: %s
`

func TestStopAPIServerInDocker(t *testing.T) {
	c := newTestClient(t)
	node := newTestNode(t, c, "cp", RoleControlPlane)
	agent := access.Agent{Version: "test", Find: func(ctx context.Context, _ string) (string, error) {
		path := t.TempDir() + "/agent"
		return path, exec.CommandContext(ctx, "env", "CGO_ENABLED=0", "go", "build", "-o", path, "../../../nodeagent").Run()
	}}
	stop := func() error {
		return agent.Run(t.Context(), access.Node{Stream: c.Node(node.Key).Stream}, access.Call{Args: []string{"stop-apiserver"}})
	}
	if err := stop(); err != nil {
		t.Errorf("without an API server: %v", err)
	}
	version := runInNode(t, c, node, "kubeadm version -o short")
	runInNode(t, c, node, "cat >/kind/kubeadm.yaml <<'END'\n"+strings.Replace(kubeadmConfiguration, "%s", version, 1)+"END\n"+
		"kubeadm init --config=/kind/kubeadm.yaml --skip-phases=addon --ignore-preflight-errors=Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables 2>&1")
	// Checks the value in inotifyInstancesPerNode, without the pods of a complete cluster.
	used, err := strconv.Atoi(runInNode(t, c, node, "find /proc/[0-9]*/fd -lname anon_inode:inotify 2>/dev/null | wc -l"))
	if err != nil || used > inotifyInstancesPerNode[RoleControlPlane].max {
		t.Errorf("a control plane uses %d inotify instances, %v; configured are %d", used, err, inotifyInstancesPerNode[RoleControlPlane].max)
	}
	// A watching client learns that the server stops and does not delay it.
	runInNode(t, c, node, "kubectl --kubeconfig=/etc/kubernetes/admin.conf get nodes --watch >/kind/watch 2>&1 </dev/null & disown")
	// kubeadm waits only until the server is live.
	const serves = "for _ in {1..60}; do kubectl --kubeconfig=/etc/kubernetes/admin.conf get --raw=/readyz && exit; sleep 1; done; exit 1"
	runInNode(t, c, node, serves)
	began := time.Now()
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d inotify instances; the API server ended within %s", version, used, time.Since(began).Round(100*time.Millisecond))
	// The stop is permanent: otherwise the kubelet would restart the API server within seconds. Other pods keep
	// running.
	for range 2 {
		if running := runInNode(t, c, node, "pgrep -a -f '^kube-apiserver ' | cut -c1-80"); running != "" {
			t.Errorf("the API server still runs: process %s", running)
		}
		runInNode(t, c, node, "pgrep -f '^etcd ' && pgrep -x kubelet")
		time.Sleep(5 * time.Second)
	}
	if err := stop(); err != nil {
		t.Errorf("second stop: %v", err)
	}
}

// The first command of each run finds the boot complete, although the console still shows that of the previous run.
func TestCommandsWaitForBootInDocker(t *testing.T) {
	c := newTestClient(t)
	node := newTestNode(t, c, "one", RoleWorker)
	immediately := 0
	if _, err := c.api.ContainerRestart(t.Context(), node.ID, client.ContainerRestartOptions{Timeout: &immediately}); err != nil {
		t.Fatal(err)
	}
	runInNode(t, c, node, "pgrep -x containerd")
	found, err := c.runningContainer(t.Context(), node.Key)
	if err != nil {
		t.Fatal(err)
	}
	runInNode(t, c, node, "systemctl start multi-user.target")
	if shown, err := c.consoleShowsBoot(t.Context(), found, true); !shown {
		t.Errorf("the console does not show the boot: %v", err)
	}
}
