// SPDX-License-Identifier: Apache-2.0

package cloudconfig_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
)

// These tests run bootstraps in real nodes. They need SLIPWAY_TEST_DOCKER and a node image: SLIPWAY_TEST_NODE_IMAGE
// or that of the newest Kubernetes version.
func newNode(t *testing.T, role containers.Role) (*containers.Client, containers.Machine) {
	t.Helper()
	if os.Getenv("SLIPWAY_TEST_DOCKER") == "" {
		t.Skip("needs a container engine: set SLIPWAY_TEST_DOCKER=1")
	}
	options := containers.Options{ManagementID: fmt.Sprintf("test-%d", time.Now().UnixNano())}
	client, err := containers.New(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	if client.Engine().Name != "Podman" { // Podman has no isolated networks
		options.Isolated = true
		_ = client.Close()
		if client, err = containers.New(t.Context(), options); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _ = client.Close() })
	image := nodeImage()
	if found, err := client.Image(t.Context(), image); err != nil || !found.Exists {
		t.Skipf("needs the node image %s (%v): slipway image build", image, err)
	}
	key := containers.Key{Namespace: "default", Name: "node"}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := client.DeleteMachine(ctx, key, ""); err != nil {
			t.Error(err)
		}
		if gone, err := client.DeleteNetwork(ctx); err != nil || !gone {
			t.Errorf("network deleted: %t, %v", gone, err)
		}
	})
	began := time.Now()
	machine, err := client.CreateMachine(t.Context(), containers.MachineSpec{
		Key: key, Cluster: containers.Key{Namespace: "default", Name: "demo"}, Role: role, Image: image,
		Mounts: []containers.Mount{{HostPath: "/etc/hostname", ContainerPath: "/var/run/from-host", ReadOnly: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	created := time.Since(began)
	if err := client.WaitForBoot(t.Context(), key); err != nil {
		t.Fatal(err)
	}
	boot, err := client.BootState(t.Context(), key)
	if err != nil || !boot.Ready {
		diagnosis, _ := client.Diagnose(t.Context(), key)
		t.Fatalf("the node did not boot: %s, %v; %+v", boot, err, diagnosis)
	}
	t.Logf("created in %s, booted after %s (%s)", created, time.Since(began), boot.System)
	return client, machine
}

func readState(t *testing.T, node cloudconfig.Node) cloudconfig.State {
	t.Helper()
	state, err := cloudconfig.ReadState(t.Context(), node)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func readFile(t *testing.T, node cloudconfig.Node, file string) (content string, found bool) {
	t.Helper()
	stdout, _, code, err := node.Exec(t.Context(), []string{"cat", file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(stdout), code == 0
}

func start(t *testing.T, node cloudconfig.Node, timeout time.Duration, commands ...string) {
	t.Helper()
	steps, err := cloudconfig.Parse([]byte("#cloud-config\nbootcmd: ['echo x >> /etc/boots']\nruncmd:\n- "+strings.Join(commands, "\n- ")+"\n"), cloudconfig.Metadata{})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second start does nothing
		if err := cloudconfig.Start(t.Context(), node, steps, timeout); err != nil {
			t.Fatal(err)
		}
	}
}

func waitForEnd(t *testing.T, node cloudconfig.Node) cloudconfig.State {
	t.Helper()
	for range 20 {
		if err := cloudconfig.Wait(t.Context(), node); err != nil {
			t.Fatal(err)
		}
		if state := readState(t, node); state.Phase != cloudconfig.Running {
			return state
		}
		time.Sleep(200 * time.Millisecond) // the unit may end a moment after the run has written its exit code
	}
	t.Fatal("the bootstrap does not finish")
	return cloudconfig.State{}
}

func TestBootstrapSurvivesCallerInDocker(t *testing.T) {
	client, machine := newNode(t, containers.RoleWorker)
	node := client.Node(machine.Key)
	if _, found := readFile(t, node, "/var/run/from-host"); !found {
		t.Error("the extra mount is missing")
	}
	start(t, node, 5*time.Minute, "until test -e /run/continue; do sleep 0.1; done; sleep 2", "echo done > /etc/done; echo x >> /etc/count")
	if state := readState(t, node); state.Phase != cloudconfig.Running {
		t.Errorf("state is %+v", state)
	}
	if _, stderr, code, err := node.Exec(t.Context(), []string{"touch", "/run/continue"}, nil); err != nil || code != 0 {
		t.Fatalf("exit code %d, %v: %s", code, err, stderr)
	}
	state := waitForEnd(t, node)
	if state.Phase != cloudconfig.Succeeded || state.Sentinel {
		t.Errorf("state is %+v", state)
	}
	if late := time.Since(state.Finished); late > 50*time.Second { // a Wait that misses the end returns after a minute
		t.Errorf("the end was reported after %s", late)
	}
	start(t, node, 0, "echo x >> /etc/count")
	// After a restart of the node /run is empty, but the state is still known.
	if _, _, _, err := node.Exec(t.Context(), []string{"systemctl", "reboot"}, nil); err != nil {
		t.Fatal(err)
	}
	restart(t, client, machine)
	start(t, node, 0, "echo x >> /etc/count")
	if state := readState(t, node); state.Phase != cloudconfig.Succeeded {
		t.Errorf("after a restart the state is %+v", state)
	}
	if count, _ := readFile(t, node, "/etc/count"); count != "x\n" {
		t.Errorf("the bootstrap ran %q times", count)
	}
	if count, _ := readFile(t, node, "/etc/boots"); count != "x\nx\n" {
		t.Errorf("the boot commands ran %q times, want once for each start", count)
	}
}

// restart waits for the container to stop, starts it, and waits for it to boot.
func restart(t *testing.T, client *containers.Client, machine containers.Machine) {
	t.Helper()
	eventually.True(t, "the container stops", func() bool {
		seen, err := client.Machine(t.Context(), machine.Key)
		if err != nil {
			t.Fatal(err)
		}
		return !seen.Running() || seen.Started.After(machine.Started)
	})
	if err := client.StartMachine(t.Context(), machine.Key); err != nil {
		t.Fatal(err)
	}
	eventually.NoError(t, "the node boots", func() error { return client.WaitForBoot(t.Context(), machine.Key) })
	seen, err := client.Machine(t.Context(), machine.Key)
	if err != nil || !seen.Running() || seen.Address != machine.Address || !seen.Started.After(machine.Started) {
		t.Fatalf("after the restart the machine is %+v, %v", seen, err)
	}
}

func TestInterruptedBootstrapInDocker(t *testing.T) {
	client, machine := newNode(t, containers.RoleWorker)
	node := client.Node(machine.Key)
	start(t, node, 0, "echo begun", "sleep 600")
	eventually.True(t, "the second command runs", func() bool { return strings.HasPrefix(readState(t, node).Step, "runcmd[1]") })
	if _, _, _, err := node.Exec(t.Context(), []string{"systemctl", "reboot", "--force", "--force"}, nil); err != nil {
		t.Fatal(err)
	}
	restart(t, client, machine)
	state := readState(t, node)
	if state.Phase != cloudconfig.Failed || state.Failure != cloudconfig.Interrupted || !strings.HasPrefix(state.Step, "runcmd[1]") {
		t.Errorf("state is %+v", state)
	}
	t.Log(state)
	t.Run("Ignition units", func(t *testing.T) { testIgnitionUnits(t, node) }) // this saves the boot of another node
}

// isAlive reports whether the process whose PID is in the file runs.
func isAlive(t *testing.T, node cloudconfig.Node, file string) bool {
	t.Helper()
	_, stderr, code, err := node.Exec(t.Context(), []string{"/bin/sh", "-c", "kill -0 $(cat " + file + ")"}, nil)
	if err != nil || code > 1 {
		t.Fatalf("exit code %d, %v: %s", code, err, stderr)
	}
	return code == 0
}

func TestBootstrapTimeLimitInDocker(t *testing.T) {
	var node cloudconfig.Node
	var state cloudconfig.State
	// On a slow machine, the first limit may end before the command that hangs.
	for limit := 2 * time.Second; limit < time.Minute && !strings.HasPrefix(state.Step, "runcmd[1]"); limit *= 5 {
		client, machine := newNode(t, containers.RoleWorker)
		node = client.Node(machine.Key)
		start(t, node, limit, "sleep 600 & echo $! > /etc/left", "sh -c 'echo $PPID' > /etc/shell; trap '' TERM; sleep 600")
		state = waitForEnd(t, node)
	}
	if state.Phase != cloudconfig.Failed || state.Failure != cloudconfig.TimedOut || !strings.HasPrefix(state.Step, "runcmd[1]") {
		t.Errorf("state is %+v", state)
	}
	t.Log(state)
	for _, file := range []string{"/etc/left", "/etc/shell"} {
		eventually.True(t, "the process in "+file+" ends", func() bool { return !isAlive(t, node, file) })
	}
}

// Background processes survive the run, and write_files replaces files mounted by the engine.
func TestBackgroundAndFilesInDocker(t *testing.T) {
	client, machine := newNode(t, containers.RoleWorker)
	node := client.Node(machine.Key)
	const hosts = "127.0.0.1 localhost\n"
	steps := []cloudconfig.Step{
		cloudconfig.WriteFile{Path: "/etc/hosts", Mode: 0o644, Content: []byte(hosts)},
		cloudconfig.WriteFile{Path: "/run/deep/down/x y", Mode: 0o600, Content: []byte("x")},
		cloudconfig.Command{Origin: "runcmd[0]", Shell: "cd /etc && export FILE=left"},
		cloudconfig.Command{Origin: "runcmd[1]", Shell: `sleep 600 & echo $! > "$FILE"`},
	}
	if err := cloudconfig.Start(t.Context(), node, steps, time.Minute); err != nil {
		t.Fatal(err)
	}
	if state := waitForEnd(t, node); state.Phase != cloudconfig.Succeeded {
		t.Fatalf("state is %+v", state)
	}
	for file, want := range map[string]string{"/etc/hosts": hosts, "/run/deep/down/x y": "x"} {
		if content, _ := readFile(t, node, file); content != want {
			t.Errorf("%s is %q", file, content)
		}
	}
	time.Sleep(time.Second)
	if !isAlive(t, node, "/etc/left") {
		t.Error("the background process has been killed")
	}
}

// The bootstrap of a first control plane, up to a Node with its provider ID.
func TestKubeadmInitInDocker(t *testing.T) {
	long.Case(t)
	client, machine := newNode(t, containers.RoleControlPlane)
	node := client.Node(machine.Key)
	text := `## template: jinja
#cloud-config
write_files:
- path: /run/kubeadm/kubeadm.yaml
  owner: root:root
  permissions: '0640'
  content: |
    apiVersion: kubeadm.k8s.io/v1beta4
    kind: InitConfiguration
    nodeRegistration:
      name: "{{ ds.meta_data.local_hostname }}"
    ---
    apiVersion: kubeadm.k8s.io/v1beta4
    kind: ClusterConfiguration
    kubernetesVersion: v1.37.1
    networking: {podSubnet: 10.244.0.0/16}
    ---
    apiVersion: kubeproxy.config.k8s.io/v1alpha1
    kind: KubeProxyConfiguration
    conntrack: {maxPerCore: 0}
- path: /run/cluster-api/placeholder
  content: placeholder
ntp: {enabled: true}
runcmd:
- kubeadm init --config /run/kubeadm/kubeadm.yaml --ignore-preflight-errors=Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables && echo success > /run/cluster-api/bootstrap-success.complete
`
	// Loads an image from the engine's host, as for spec.preLoadImages, and repeats it.
	image := os.Getenv("SLIPWAY_TEST_LOAD_IMAGE")
	if image == "" {
		image = containers.DefaultLoadBalancerImage
	}
	for range 2 {
		if err := client.LoadImages(t.Context(), machine.Key, []string{image}); err != nil {
			t.Fatal(err)
		}
	}
	full, err := containers.FullImageName(image)
	if err != nil {
		t.Fatal(err)
	}
	if images, err := client.NodeImages(t.Context(), machine.Key); err != nil || !slices.Contains(images, full) {
		t.Errorf("images are %q, want %s among them; %v", images, full, err)
	}
	if diagnosis, err := client.Diagnose(t.Context(), machine.Key); err != nil || diagnosis.Cause != nil {
		t.Errorf("the diagnosis of a healthy node is %+v, %v", diagnosis, err)
	}
	text = strings.Replace(text, "v1.37.1", catalog.PinnedVersions()[0], 1)
	steps, err := cloudconfig.Parse([]byte(text), cloudconfig.Metadata{LocalHostname: machine.Name, InstanceID: machine.OwnerUID})
	if err != nil {
		t.Fatal(err)
	}
	providerID := containers.ProviderID(machine.Name)
	if err := cloudconfig.Start(t.Context(), node, cloudconfig.WithProviderID(steps, providerID), 5*time.Minute); err != nil {
		t.Fatal(err)
	}
	state := waitForEnd(t, node)
	if state.Phase != cloudconfig.Succeeded || !state.Sentinel || len(state.Skipped) != 1 {
		t.Fatalf("%s\n%s", state, state.Output)
	}
	t.Logf("kubeadm init took %s by the node's clock", state.Finished.Sub(state.Started))
	if strings.Contains(state.Output, "--token ") && !strings.Contains(state.Output, "[redacted]") {
		t.Errorf("the output shows a token:\n%s", state.Output)
	}
	stdout, stderr, _, err := node.Exec(t.Context(), []string{"kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "get", "nodes", "-o", "jsonpath={.items[*].metadata.name} {.items[*].spec.providerID}"}, nil)
	if err != nil || string(stdout) != machine.Name+" "+providerID {
		t.Errorf("node and provider id are %q, want %s %s; %s %v", stdout, machine.Name, providerID, stderr, err)
	}
}

// The real kubelet refuses an argument, while the bootstrap waits for it as kubeadm does.
func TestKubeletRestartLoopInDocker(t *testing.T) {
	client, machine := newNode(t, containers.RoleWorker)
	node := client.Node(machine.Key)
	start(t, node, time.Hour,
		"mkdir -p /var/lib/kubelet", "touch /var/lib/kubelet/config.yaml",
		"echo KUBELET_EXTRA_ARGS=--max-pods=hunter2 > /etc/default/kubelet", "systemctl restart kubelet",
		"until [ $(systemctl show -p NRestarts --value kubelet) -ge 2 ]; do sleep 0.1; done", "touch /etc/loops", "sleep 3600")
	eventually.True(t, "the kubelet restarts", func() bool {
		_, found := readFile(t, node, "/etc/loops")
		return found
	})
	configuredAt := func(when string) cloudconfig.State {
		if _, stderr, code, err := node.Exec(t.Context(), []string{"touch", "--date", when, "/var/lib/kubelet/config.yaml"}, nil); err != nil || code != 0 {
			t.Fatalf("%s, %v", stderr, err)
		}
		return readState(t, node)
	}
	if state := configuredAt("now"); state.KubeletError != "" {
		t.Errorf("exits before the configuration are reported: %s", state)
	}
	state := configuredAt("5 minutes ago")
	if text := state.String(); state.Phase != cloudconfig.Running || !strings.Contains(text, "invalid value for --max-pods") || strings.Contains(state.KubeletError, "hunter2") {
		t.Errorf("the state is: %s", text)
	}
}
