// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/vm"
)

// packageVariable contains the path of the .deb.
const packageVariable = "SLIPWAY_TEST_VM"

// host is a machine on which root uses Slipway.
type host struct {
	*vm.Machine
	t       *testing.T
	version string
	// kubectl is the command for the workload cluster.
	kubectl string
}

func TestStockDebian(t *testing.T) {
	deb, binaries := os.Getenv(packageVariable), os.Getenv(programs.BinariesVariable)
	if deb == "" {
		t.Skip("runs an emulated machine: run make e2e-long SHARD=vm")
	}
	version := filepath.Base(binaries)
	cache := ".cache/slipway/binaries/" + version
	h := host{t: t, version: version, kubectl: cache + "/kubectl --kubeconfig one.kubeconfig", Machine: vm.Start(t, vm.Options{
		Packages: []string{"docker.io", "iptables"},
		Files:    map[string]string{"slipway.deb": deb, cache: binaries},
		Images:   []string{containers.NodeImage(version), containers.DefaultLoadBalancerImage},
	})}
	t.Cleanup(h.explainFailure)
	h.expect("docker info --format '{{.CgroupVersion}} {{.CgroupDriver}} {{.SecurityOptions}}'", "2 systemd [name=apparmor")
	h.testEarlyCommand()

	h.Run("dpkg --install slipway.deb")
	h.Run("mkdir /etc/systemd/system/slipway@root.service.d && cat >/etc/systemd/system/slipway@root.service.d/less.conf <<'END'\n" + lessWork + "\nEND")
	h.Run("systemctl enable --now slipway@root")
	h.createCluster()
	h.expect("docker inspect --format '{{.HostConfig.Privileged}}' $("+listNodes+") | xargs", "true true")
	h.testPod("before")

	const identities = "docker ps --all --quiet | sort"
	before := h.Run(identities)
	h.Reboot()
	h.WaitFor(patience, "systemctl is-active slipway@root")
	// The Nodes are Ready in the stored objects too, so each kubelet must first report the new boot.
	h.WaitFor(patience, h.kubectl+" get nodes -o wide && "+h.kubectl+
		` get nodes -o jsonpath='{range .items[*]}{.status.nodeInfo.bootID}{"\n"}{end}' | grep -cf /proc/sys/kernel/random/boot_id | grep -x 2`)
	h.testPod("after")
	h.waitForCluster()
	if after := h.Run(identities); after != before {
		t.Error("the reboot has replaced containers")
	}
	h.Run("slipway delete cluster one")
	h.WaitFor(patience, "docker ps --all --quiet | wc -l | grep -x 0")
}

// lessWork spares the emulated processors the kinds and the garbage collection that the test does not need.
const lessWork = `[Service]
Environment=GOGC=400 "SLIPWAY_UP_FLAGS=--disable memory,v1beta1"`

const listNodes = "docker ps --quiet --filter label=" + containers.LabelMachine

// testEarlyCommand starts a node in which a command runs before the entry point.
func (h host) testEarlyCommand() {
	h.Run("docker run --detach --tty --name early --privileged --network none --tmpfs /run --tmpfs /tmp --entrypoint sh " + containers.NodeImage(h.version) +
		" -c 'until [ -e /go ]; do sleep 1; done; exec /usr/local/bin/entrypoint /sbin/init'")
	h.Run("docker exec --detach early sh -c 'touch /go; exec sleep infinity'")
	h.WaitFor(patience, "docker logs early | grep 'Reached target.*multi-user'")
	h.expect("docker exec early sh -c 'pgrep -af ^sleep; cat /sys/fs/cgroup/cgroup.subtree_control'", "sleep infinity", "memory", "pids")
	h.Run("docker rm --force --volumes early")
}

func (h host) createCluster() {
	// Under emulation, the optional add-ons would take processor time from the control plane.
	manifest := h.Run("slipway create cluster one --addons none --worker-machine-count 1 --dry-run -o yaml --kubernetes-version " + h.version)
	h.Run("cat >one.yaml <<'END'\n" + forEmulation(manifest) + "\nEND")
	// The wait ends early if the engine is too slow to answer the controllers.
	h.WaitFor(patience, "slipway create -f one.yaml --wait="+patience.String())
	h.Run("slipway get kubeconfig one --output-file one.kubeconfig")
	h.waitForCluster()
}

func (h host) waitForCluster() {
	h.WaitFor(patience, h.kubectl+" get nodes | grep -c ' Ready ' | grep -x 2")
	h.WaitFor(patience, `slipway why cluster/one -o json | grep '"done": true'`)
}

// testPod runs a Pod on the worker that resolves the name of a Service and finds its limits in effect.
func (h host) testPod(name string) {
	image := h.WaitFor(patience, "docker exec $("+listNodes+" | head -n 1) grep -o 'registry.k8s.io/pause:[0-9.]*' /etc/containerd/config.toml")
	h.WaitFor(patience, h.kubectl+" apply --validate=false -f - <<'END'\n"+fmt.Sprintf(podManifest, name, image, "")+"\nEND")
	h.WaitFor(patience, h.kubectl+" wait --for=jsonpath={.status.phase}=Succeeded --timeout=2m pod/"+name)
	h.expect(h.kubectl+" logs "+name, "10.96.0.1", "kubernetes.default.svc.cluster.local", "memory.max:67108864", "cpu.max:50000 100000")
}

// expect checks that the output of a command contains all parts.
func (h host) expect(command string, parts ...string) {
	h.t.Helper()
	expect(h.t, h.Run(command), parts...)
}

func (h host) explainFailure() {
	if !h.t.Failed() {
		return
	}
	for _, command := range []string{
		"journalctl --unit slipway@root --lines 30", "slipway why cluster/one", h.kubectl + " get pods --all-namespaces -o wide --request-timeout 1m",
		"for node in $(" + listNodes + "); do docker exec $node journalctl --unit kubelet --lines 30; done",
	} {
		output, _ := h.Try(command)
		h.t.Logf("# %s\n%s", command, output)
	}
}
