// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy/release"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/programs"
)

const releaseVersion = "e2e"

// TestOtherManagementCluster installs the controllers on a Kubernetes cluster that Slipway did not create, first with Helm, then
// with Kustomize, and manages a cluster of containers from there.
func TestOtherManagementCluster(t *testing.T) {
	long.Case(t)
	m := newManagementCluster(t)
	node := m.startKubeadmCluster()
	files := m.loadControllersImage(node)
	group := socketGroup(t)

	helm := buildPinned(t, "helm", "test/upstream/helm", "helm.sh/helm/v3/cmd/helm")
	m.step("helm", func(t *testing.T) {
		m.mustRun(helm, "install", "slipway", filepath.Join(files, "slipway-chart-"+releaseVersion+".tgz"), "--namespace", "kube-system",
			"--set", "docker.socket=/docker.sock,docker.socketGroup="+group+",docker.isolated=true", "--wait", "--timeout", "5m")
		m.waitForControllers()
		m.mustSlipway("create", "cluster", "one", "--kubernetes-version", version, "--control-plane-machine-count", "1", "--worker-machine-count", "1")
		m.waitForCluster(keyOf("one"), 1, 1)
		m.mustKubectl("", "get", "configmap", "--namespace", "kube-system", "slipway-controllers-engine")
	})
	m.step("provider", func(t *testing.T) { m.installProviderAsPod(node) })
	m.step("extension", func(t *testing.T) { m.useExtensionAsPod(node) })
	m.step("killed process", func(t *testing.T) {
		m.mustKubectl("", "delete", "--namespace", "kube-system", "--force", "--grace-period=0", "pod/"+m.controllerPods()[0].Name)
		m.mustKubectl("", "scale", "machinedeployment/one-workers", "--replicas=2")
		m.waitForCluster(keyOf("one"), 1, 2)
		m.waitForControllers()
	})
	m.step("kustomize", func(t *testing.T) {
		m.mustRun(helm, "uninstall", "slipway", "--namespace", "kube-system", "--wait")
		if got := m.kubectl("", "get", "cluster", "one"); got.exitCode != 0 {
			t.Fatalf("helm uninstall deleted the cluster: %s", got)
		}
		m.mustKubectl("", "apply", "--server-side", "-k", writeOverlay(t, files, group))
		m.waitForControllers()
		m.expectProvisionedRack("second")
		m.mustKubectl("", "scale", "machinedeployments.v1beta1.cluster.x-k8s.io/one-workers", "--replicas=1")
		m.waitForCluster(keyOf("one"), 1, 1)
		m.mustSlipway("delete", "cluster", "one", "--wait")
		if left, err := m.listResources(t.Context()); err != nil || left.String() != "" {
			t.Errorf("left in the container engine: %s %v", left, err)
		}
		if got := m.kubectl("", "get", "configmap", "--namespace", "kube-system", "slipway-controllers-engine"); got.exitCode == 0 {
			t.Errorf("the record of the engine remains without a container: %s", got)
		}
	})
}

// installProviderAsPod installs test/provider without cert-manager. It needs v1beta1 from the Service of the controllers.
func (m *managementCluster) installProviderAsPod(node string) {
	m.t.Setenv("RACK_TOKEN", "valid")
	m.expectRefusal(m.slipway("provider", "install", rackComponents, "--arg=--webhook-host="), "is installed, but not ready", "ErrImageNeverPull")
	m.importManager(buildRackProvider(m.t), "slipway.dev/rack:v0.1.0", node)
	m.mustKubectl("", "delete", "pods", "--namespace", "rack-system", "--all")
	m.mustSlipway("provider", "upgrade", rackComponents)
	m.expectOutput("provider list", "infrastructure-rack v0.1.0 v1beta1 rack-system Ready")
	m.expectProvisionedRack("first")
}

// importManager gives a node an image that contains only a program named manager.
func (m *managementCluster) importManager(program, image, node string) {
	m.t.Cleanup(func() { m.mustRun("docker", "rmi", image) })
	const script = `set -o pipefail; tar -C "$0" -c manager | docker import - "$1"
docker save "$1" | docker exec -i "$2" ctr --namespace k8s.io images import -`
	m.mustRun("bash", "-ec", script, filepath.Dir(program), image, node)
}

// startKubeadmCluster starts a cluster with plain kubeadm and connects to it. It returns the container of its node, which has the
// socket of the container engine at /docker.sock.
func (m *managementCluster) startKubeadmCluster() (node string) {
	m.t.Helper()
	kubeconfig := filepath.Join(m.home, "kubeconfig")
	command := exec.Command(filepath.Join(repoRoot, "test/e2e/kubeadm.sh"), "slipway/node:"+version, filepath.Join(repoRoot, "deploy/network/network.yaml"), kubeconfig)
	var problems strings.Builder
	command.Stderr = &problems
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C reaches the script by the end of its input
	input, err := command.StdinPipe()
	if err != nil {
		m.t.Fatal(err)
	}
	output, err := command.StdoutPipe()
	if err != nil {
		m.t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		_ = input.Close()
		if err := command.Wait(); err != nil {
			m.t.Errorf("kubeadm.sh: %v\n%s", err, &problems)
		}
	})
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		m.t.Fatalf("kubeadm.sh did not create a cluster: %v\n%s", err, &problems)
	}
	m.connectTo(kubeconfig, "")
	return strings.TrimSpace(line)
}

// loadControllersImage packs the program under test and imports its image on the node. It returns the folder with the manifests.
func (m *managementCluster) loadControllersImage(node string) string {
	m.t.Helper()
	files := m.t.TempDir()
	paths, err := release.Write(release.Options{
		Version: releaseVersion, Programs: map[string]string{runtime.GOARCH: slipwayPath}, Source: filepath.Join(repoRoot, "deploy"), Dir: files,
	})
	if err != nil {
		m.t.Fatal(err)
	}
	m.mustRun("docker", "cp", paths[0], node+":/root/controllers.tar")
	m.mustRun("docker", "exec", node, "ctr", "--namespace", "k8s.io", "images", "import", "/root/controllers.tar")
	return files
}

func (m *managementCluster) mustRun(program string, arguments ...string) {
	m.t.Helper()
	if got := m.run([]string{"KUBECONFIG=" + filepath.Join(m.home, "kubeconfig")}, "", program, arguments...); got.exitCode != 0 {
		m.t.Fatalf("%s %s: %s", program, strings.Join(arguments, " "), got)
	}
}

func (m *managementCluster) controllerPods() []corev1.Pod {
	m.t.Helper()
	list := &corev1.PodList{}
	if err := m.api.List(m.t.Context(), list, client.InNamespace("kube-system"), client.MatchingLabels{"app": "slipway-controllers"}); err != nil {
		m.t.Fatal(err)
	}
	return list.Items
}

// waitForControllers waits until two processes are Ready. If that fails, it logs their output.
func (m *managementCluster) waitForControllers() {
	m.t.Helper()
	defer func() {
		if m.t.Failed() {
			logf(m.t, "controllers: %s", m.kubectl("", "logs", "--namespace", "kube-system", "--selector", "app=slipway-controllers", "--tail=30", "--prefix"))
		}
	}()
	eventually(m.t, creationTimeout, "two processes are ready", func() string {
		deployment := &appsv1.Deployment{}
		if err := m.api.Get(m.t.Context(), client.ObjectKey{Namespace: "kube-system", Name: "slipway-controllers"}, deployment); err != nil {
			return err.Error()
		}
		if ready := deployment.Status.ReadyReplicas; ready != 2 || deployment.Status.Replicas != 2 {
			return fmt.Sprintf("%d of %d replicas", ready, deployment.Status.Replicas)
		}
		return ""
	})
}

// socketGroup returns the group that may use the engine's socket.
func socketGroup(t *testing.T) string {
	t.Helper()
	info, err := os.Stat("/var/run/docker.sock")
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(info.Sys().(*syscall.Stat_t).Gid)
}

// buildPinned builds a program in the module that pins its dependencies.
func buildPinned(t *testing.T, name, module, source string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := programs.Build(path, filepath.Join(repoRoot, module), source); err != nil {
		t.Fatal(err)
	}
	return path
}

// writeOverlay unpacks the manifests and writes a kustomization that adds this machine's engine to them, as docs/guides/on-kubernetes.md
// describes.
func writeOverlay(t *testing.T, files, group string) string {
	t.Helper()
	dir, name := t.TempDir(), "slipway-manifests-"+releaseVersion
	if output, err := exec.Command("tar", "-xzf", filepath.Join(files, name+".tar.gz"), "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack the manifests: %v\n%s", err, output)
	}
	text := fmt.Sprintf(`
resources: [%[1]s]
components: [%[1]s/components/docker-socket]
patches:
- target: {kind: Deployment, name: slipway-controllers}
  patch: |
    - {op: replace, path: /spec/template/spec/securityContext/supplementalGroups, value: [%[2]s]}
    - {op: replace, path: /spec/template/spec/volumes/0/hostPath/path, value: /docker.sock}
    - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: SLIPWAY_DOCKER_ISOLATED, value: "true"}}
`, name, group)
	if err := os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
