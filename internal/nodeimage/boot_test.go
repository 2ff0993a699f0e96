// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
)

// ignoredChecks are the preflight checks of kubeadm that fail in a container because they inspect the
// host.
const ignoredChecks = "Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables"

// bootConfiguration is a minimal kubeadm configuration. kube-proxy must not set conntrack's limits,
// which belong to the host. The usage of the host's disk must not evict Pods or remove images.
const bootConfiguration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: %s
networking: {podSubnet: 10.244.0.0/16}
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
evictionHard: {nodefs.available: 0%%, nodefs.inodesFree: 0%%, imagefs.available: 0%%}
imageGCHighThresholdPercent: 100
`

// bootNetwork is a pod network for a single node.
const bootNetwork = `{"cniVersion":"1.0.0","name":"test","plugins":[
{"type":"ptp","ipMasq":true,"ipam":{"type":"host-local","ranges":[[{"subnet":"10.244.0.0/24"}]],"routes":[{"dst":"0.0.0.0/0"}]}},
{"type":"portmap","capabilities":{"portMappings":true}}]}
`

// testNode is a running node container.
type testNode struct {
	t    *testing.T
	name string
}

func (n testNode) docker(stdin string, args ...string) (string, error) {
	return gobuild.Command{Program: "docker", Args: args, Stdin: strings.NewReader(stdin)}.Run(n.t.Context())
}

func (n testNode) run(args ...string) string {
	n.t.Helper()
	output, err := n.docker("", append([]string{"exec", n.name}, args...)...)
	if err != nil {
		n.t.Fatalf("%v: %v", args, err)
	}
	return output
}

func (n testNode) write(path, content string) {
	n.t.Helper()
	if _, err := n.docker(content, "exec", "-i", n.name, "tee", path); err != nil {
		n.t.Fatal(err)
	}
}

// await repeats a command in the node until it succeeds.
func (n testNode) await(args ...string) {
	n.t.Helper()
	eventually.NoError(n.t, strings.Join(args, " "), func() error {
		_, err := n.docker("", append([]string{"exec", n.name}, args...)...)
		return err
	})
}

func (n testNode) kubectl(args ...string) []string {
	return append([]string{"kubectl", "--kubeconfig=/etc/kubernetes/admin.conf"}, args...)
}

// expectReady waits for the node and for DNS, which needs pods, kube-proxy and the API server.
func (n testNode) expectReady() {
	n.t.Helper()
	n.await(n.kubectl("wait", "--for=condition=Ready", "node/"+n.name, "--timeout=1s")...)
	n.await(n.kubectl("-n", "kube-system", "wait", "--for=condition=Available", "deployment/coredns", "--timeout=1s")...)
}

// removeLater removes the container or network of the node after the test.
func (n testNode) removeLater(args ...string) {
	n.t.Cleanup(func() {
		if _, err := (gobuild.Command{Program: "docker", Args: append(args, n.name)}).Run(context.WithoutCancel(n.t.Context())); err != nil {
			n.t.Errorf("clean up: %v", err)
		}
	})
}

// createNetwork creates a network whose default gateway does not exist. Before kube-proxy has set its rules, Pods dial the
// addresses of Services through the default route, which must not lead out of the host.
func (n testNode) createNetwork() {
	n.t.Helper()
	create := []string{"network", "create", "--label", "slipway.dev/management-cluster=" + n.name}
	run := func(args ...string) string {
		n.t.Helper()
		output, err := n.docker("", args...)
		if err != nil {
			n.t.Fatal(err)
		}
		return strings.TrimSpace(output)
	}
	// The tests of other packages create networks meanwhile, and the engine gives them the subnet that has just become free.
	for attempt := 1; ; attempt++ {
		run(append(create, n.name)...) // the engine chooses a free subnet
		subnet, err := netip.ParsePrefix(run("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", n.name))
		if err != nil {
			n.t.Fatal(err)
		}
		run("network", "rm", n.name)
		bridge := subnet.Addr().Next()
		_, err = n.docker("", append(create, "--subnet", subnet.String(), "--gateway", bridge.String(),
			"--aux-address", "DefaultGatewayIPv4="+bridge.Next().String(), n.name)...)
		if err == nil {
			break
		}
		if attempt == 10 {
			n.t.Fatal(err)
		}
	}
	n.removeLater("network", "rm")
}

// startNode starts a container with the options that hosts without privileged containers need.
func startNode(t *testing.T, image string) testNode {
	t.Helper()
	n := testNode{t: t, name: fmt.Sprintf("slipway-nodeimage-test-%d", os.Getpid())}
	n.createNetwork()
	n.removeLater("rm", "-fv")
	// With cgroup v1, runc freezes a starting container for a moment. If it is killed then, the node cannot end. The removal reports failures.
	t.Cleanup(func() {
		const settle = `systemctl stop kubelet containerd; for i in 1 2 3 4 5; do pgrep -x runc || break; sleep 1; done`
		_, _ = gobuild.Command{Program: "docker", Args: []string{"exec", n.name, "sh", "-c", settle}}.Run(context.WithoutCancel(t.Context()))
	})
	_, err := n.docker("", "run", "-d", "-t", "--name", n.name, "--hostname", n.name, "--network", n.name,
		"--label", "slipway.dev/management-cluster="+n.name, // finds containers of killed tests
		"--cap-add=ALL", "--cap-drop=SYS_RESOURCE", "--security-opt=systempaths=unconfined", "--security-opt=seccomp=unconfined",
		"--security-opt=apparmor=unconfined", "--device-cgroup-rule=a *:* rwm", "--device=/dev/kmsg", "--cgroupns=private",
		"--tmpfs=/run", "--tmpfs=/tmp", "-v=/lib/modules:/lib/modules:ro", image)
	if err != nil {
		t.Fatal(err)
	}
	n.await("ctr", "version")
	return n
}

// TestNodeBootsInDocker builds the newest node image and starts a single-node cluster with it.
func TestNodeBootsInDocker(t *testing.T) {
	long.Case(t)
	if os.Getenv(buildtest.DockerVariable) == "" {
		t.Skipf("needs a container engine: set %s=1", buildtest.DockerVariable)
	}
	versions, err := catalog.Versions("")
	if err != nil {
		t.Fatal(err)
	}
	options := buildenv.Options{Version: versions[0]}
	image, err := BuildNode(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	again, err := BuildNode(t.Context(), options)
	if err != nil || !again.Reused || again.ID != image.ID {
		t.Errorf("second build: %+v, %v", again, err)
	}

	n := startNode(t, image.Reference)
	stored := n.run("ctr", "-n", "k8s.io", "images", "ls", "-q")
	wanted := strings.Fields(n.run("kubeadm", "config", "images", "list", "--kubernetes-version", options.Version))
	agent, series, err := networkTags(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, reference := range append(wanted, NetworkRepository+":"+agent, NetworkRepository+":"+series) {
		if !strings.Contains(stored, reference+"\n") {
			t.Errorf("kubeadm uses %s, but the node does not have it", reference)
		}
	}
	if foreign := n.run("find", "/usr", "/opt", "/etc", "/kind", "-xdev", "-uid", "+999"); foreign != "" {
		t.Errorf("files with the owner of the build:\n%s", foreign)
	}
	// kubeadm's Pods have the default seccomp profile.
	if version := n.run("runc", "--version"); !strings.Contains(version, "libseccomp: ") || strings.Contains(version, "version 1.1.") {
		t.Errorf("the node's runc is\n%s", version)
	}
	n.write("/kind/kubeadm.yaml", fmt.Sprintf(bootConfiguration, options.Version))
	n.write("/etc/cni/net.d/10-test.conflist", bootNetwork)
	n.run("kubeadm", "init", "--config=/kind/kubeadm.yaml", "--ignore-preflight-errors="+ignoredChecks)
	n.expectReady()

	// IPVS mode adds such entries, and CoreDNS reads the authorities to forward with TLS.
	n.run("sh", "-ec", `proxy=$(crictl --timeout 1m ps --quiet --name kube-proxy)
crictl --timeout 1m exec "$proxy" ipset create test hash:ip,port
crictl --timeout 1m exec "$proxy" ipset add test 10.96.0.1,tcp:443
test "$(grep -c BEGIN "/proc/$(pgrep -o coredns)/root/etc/ssl/certs/ca-certificates.crt")" -gt 50
mount.nfs -V`)

	identity := n.run("cat", "/etc/machine-id")
	if _, err := n.docker("", "restart", n.name); err != nil {
		t.Fatal(err)
	}
	n.await("ctr", "version")
	if after := n.run("cat", "/etc/machine-id"); len(identity) != 33 || after != identity {
		t.Errorf("machine-id changed from %q to %q in a restart", identity, after)
	}
	n.expectReady()
}
