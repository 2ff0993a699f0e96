// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// talkFrom and talkTo are the versions in examples/talk, which make gen updates.
var talkFrom, talkTo = catalog.PinnedVersions()[1], catalog.PinnedVersions()[0]

// talkPath returns the path of a file of examples/talk.
func talkPath(name string) string { return filepath.Join(repoRoot, "examples", "talk", name) }

// talkManifests returns files 1 to 5 of examples/talk, with one control-plane machine at the given version.
func talkManifests(t *testing.T, at string) []string {
	t.Helper()
	inName := func(v string) string { return strings.ReplaceAll(v, ".", "-") }
	var manifests []string
	for _, name := range []string{"1-cluster.yaml", "2-docker-cluster.yaml", "3-control-plane.yaml", "4-workers.yaml", "5-network.yaml"} {
		text, err := os.ReadFile(talkPath(name))
		if err != nil {
			t.Fatal(err)
		}
		manifest := strings.NewReplacer("replicas: 3", "replicas: 1", talkFrom, at, inName(talkFrom), inName(at)).Replace(string(text))
		manifests = append(manifests, manifest)
	}
	if !strings.Contains(manifests[2], "replicas: 1") {
		t.Fatal("3-control-plane.yaml does not contain the replicas that this test changes")
	}
	return manifests
}

// unownedObjects selects the objects that belong to no cluster and remain after its deletion.
func unownedObjects(objects []string) []string {
	return slices.DeleteFunc(objects, func(name string) bool { return !strings.HasPrefix(name, "ClusterResourceSet ") })
}

// TestTalk follows examples/talk until the upgrade, and takes its cluster through the loss of its management cluster and a move.
// It applies the files in random order.
func TestTalk(t *testing.T) {
	t.Parallel()
	m := startInForeground(t)
	before := m.mustListObjects()
	manifests := talkManifests(t, envOr("SLIPWAY_E2E_TALK_VERSION", version))
	rand.Shuffle(len(manifests), func(i, j int) { manifests[i], manifests[j] = manifests[j], manifests[i] })
	for _, manifest := range manifests {
		m.mustKubectl(manifest, "apply", "--server-side", "-f", "-")
		firstKind, _, _ := strings.Cut(manifest[strings.Index(manifest, "kind: ")+len("kind: "):], "\n")
		t.Logf("applied %s", firstKind)
	}
	w := m.waitForCluster(keyOf("demo"), 1, 1)

	m.step("nodes", w.testNodes)
	m.step("components", w.testComponents)
	m.step("runtime", func(t *testing.T) { w.testRuntime(t, w.nodes(t)[1]) })
	m.step("logs", w.testLogs)
	m.step("etcd tools", w.testEtcdTools)
	m.step("chart", w.testChart)
	m.step("image load", w.testImageLoad)
	m.stage("outage", w.testOutage)
	m.stage("restore", w.testRestore)
	m.stage("pods", func(t *testing.T) {
		w.scaleWorkers(3)
		w.testPods(t, 3)
		w.expectLoadedImages(t)
	})
	m.step("check", w.testCheck)
	m.step("own user namespace", w.testHostUsers)
	m.stage("pool", func(t *testing.T) {
		w.scaleWorkers(1)
		w.testPool(t)
		w.expectLoadedImages(t)
	})
	m.step("settled", w.testSettled)
	if orphans := m.orphans(); len(orphans) > 0 {
		t.Errorf("slipway status lists orphans: %+v", orphans)
	}

	retained := append(before, unownedObjects(m.mustListObjects())...)
	moved := false
	m.stage("move", func(t *testing.T) {
		w.testMove(t, retained)
		moved = true
	})
	if !moved {
		m.recordVolumes()
		m.mustKubectl("", "delete", "cluster", "demo", "--timeout=4m")
		m.expectNothingLeft(retained)
	}
}

// testNodes checks the fields of the manifests that configure machines.
func (w *workloadCluster) testNodes(t *testing.T) {
	nodes := w.nodes(t)
	controlPlane, worker := nodes[0], nodes[1]
	if !isControlPlaneNode(controlPlane) || isControlPlaneNode(worker) {
		t.Fatalf("the nodes are %s and %s; want one of the control plane and one worker", controlPlane.Name, worker.Name)
	}
	if got := controlPlane.Labels["talk"]; got != "demo" {
		t.Errorf("label talk of node %s is %q", controlPlane.Name, got)
	}
	if got := worker.Status.Capacity.Pods().Value(); got != 50 {
		t.Errorf("node %s has a capacity of %d pods; want 50 as set by max-pods", worker.Name, got)
	}
	if output, err := w.exec(t, controlPlane.Name, "test -S /var/run/docker.sock"); err != nil {
		t.Errorf("node %s lacks the extra mount: %v %s", controlPlane.Name, err, output)
	}
	found, err := w.management.docker.Machines(t.Context(), w.key)
	if err != nil {
		t.Fatal(err)
	}
	for _, container := range found {
		want := []string{"fd4"}
		if container.Role == containers.RoleControlPlane {
			want = []string{"fd1", "fd2", "fd3"}
		}
		if !slices.Contains(want, container.FailureDomain) {
			t.Errorf("container %s is in failure domain %q; want one of %v", container.Name, container.FailureDomain, want)
		}
	}
	eventually(t, reportTimeout, "the worker's token is deleted", func() string { return w.unexpectedToken(t) })
}

// unexpectedToken returns a bootstrap token that should not exist; empty if there is none. The token of a joined machine
// must be deleted, and the one of kubeadm init may remain until it expires soon.
func (w *workloadCluster) unexpectedToken(t *testing.T) string {
	const maxLifetime = 20 * time.Minute
	secrets := &corev1.SecretList{}
	if err := w.api.List(t.Context(), secrets, client.InNamespace("kube-system")); err != nil {
		return err.Error()
	}
	for _, secret := range secrets.Items {
		if secret.Type != "bootstrap.kubernetes.io/token" || string(secret.Data["usage-bootstrap-authentication"]) != "true" {
			continue
		}
		expires, err := time.Parse(time.RFC3339, string(secret.Data["expiration"]))
		if err != nil || time.Until(expires) > maxLifetime {
			return fmt.Sprintf("Secret %s expires at %q", secret.Name, secret.Data["expiration"])
		}
		// The description names the KubeadmConfig.
		if description := string(secret.Data["description"]); strings.Contains(description, "demo-workers") {
			return fmt.Sprintf("Secret %s exists: %s", secret.Name, description)
		}
	}
	return ""
}

// testComponents checks the flags of the running Kubernetes components.
func (w *workloadCluster) testComponents(t *testing.T) {
	for component, flags := range map[string][]string{
		"kube-apiserver":          {"--audit-log-path=-", "--event-ttl=2h0m0s"},
		"kube-controller-manager": {"--node-cidr-mask-size=24"},
		"kube-scheduler":          {"--profiling=false"},
	} {
		pods := &corev1.PodList{}
		// The kubelet creates mirror Pods and reports their phase in its own time.
		eventually(t, 3*time.Minute, "one pod of "+component+" runs", func() string {
			if err := w.api.List(t.Context(), pods, client.InNamespace("kube-system"), client.MatchingLabels{"component": component}); err != nil {
				return err.Error()
			}
			if len(pods.Items) != 1 {
				return fmt.Sprintf("there are %d", len(pods.Items))
			}
			if phase := pods.Items[0].Status.Phase; phase != corev1.PodRunning {
				return "its phase is " + string(phase)
			}
			return ""
		})
		for _, flag := range flags {
			if !slices.Contains(pods.Items[0].Spec.Containers[0].Command, flag) {
				t.Errorf("%s runs without %s: %v", component, flag, pods.Items[0].Spec.Containers[0].Command)
			}
		}
	}
}
