// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// settingsOfCloud are KubeadmConfig settings for machines that cloud-init bootstraps. The command adds the settings for containers
// that the Docker provider's own reader adds.
const settingsOfCloud = `
files:
- {path: /srv/of-ann, content: "x\n", owner: "ann:ann", permissions: "0600"}
- {path: /srv/of-1000, content: "x\n", owner: "1234:1234"}
users: [{name: ann, primaryGroup: staff-of-ann, groups: ann}]
preKubeadmCommands:
- if [ -e /run/kubeadm/kubeadm.yaml ]; then
- |
  cat >>/run/kubeadm/kubeadm.yaml <<END
  ---
  apiVersion: kubeproxy.config.k8s.io/v1alpha1
  kind: KubeProxyConfiguration
  conntrack: {maxPerCore: 0}
  ---
  apiVersion: kubelet.config.k8s.io/v1beta1
  kind: KubeletConfiguration
  failSwapOn: false
  failCgroupV1: false
  END
- fi
`

// TestCloudInit creates a cluster whose machines are bootstrapped by the real cloud-init, as on a cloud.
func TestCloudInit(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	before := m.mustListObjects()
	image := "localhost/slipway-cloudinit:" + version
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	if output, err := exec.CommandContext(t.Context(), "../upstream/cloudinit/build", "slipway/node:"+version, image).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", image, err, output)
	}
	m.mustKubectl(addSettings(t, m.manifests("cloudy", "--worker-machine-count", "1", "--image", image)), "apply", "--server-side", "-f", "-")
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		m.seedMachines(ctx, keyOf("cloudy"))
	}()
	t.Cleanup(func() { cancel(); <-ended })

	w := m.waitForCluster(keyOf("cloudy"), 1, 1)
	for _, node := range w.nodes(t) {
		output, err := w.exec(t, node.Name, "jq --compact-output .v1.errors /run/cloud-init/result.json; stat --format '%U %G %a' /srv/of-ann; stat --format '%u:%g' /srv/of-1000; grep -E 'WARNING|ERROR' /var/log/cloud-init.log")
		if want := "[]\nann ann 600\n1234:1234\n"; output != want {
			t.Errorf("node %s reports %q, want %q; %v", node.Name, output, want, err)
		}
	}
	m.step("pods", func(t *testing.T) { w.testPods(t, 1) })
	retained := unownedObjects(m.mustListObjects())
	m.mustKubectl("", "delete", "cluster", "cloudy", "--timeout=2m")
	m.expectNothingLeft(append(before, retained...))
}

// addSettings adds settingsOfCloud, a provider ID and ignored checks to the manifests of the control plane and the workers.
func addSettings(t *testing.T, manifests string) string {
	t.Helper()
	var documents []string
	changed := 0
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		object := map[string]any{}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}
		path := map[any][]string{"KubeadmControlPlane": {"spec", "kubeadmConfigSpec"}, "KubeadmConfigTemplate": {"spec", "template", "spec"}}[object["kind"]]
		if path != nil {
			changed++
			spec, _, err := unstructured.NestedMap(object, path...)
			if err != nil {
				t.Fatal(err)
			}
			if err := yaml.Unmarshal([]byte(settingsOfCloud), &spec); err != nil {
				t.Fatal(err)
			}
			for _, configuration := range []string{"initConfiguration", "joinConfiguration"} {
				if spec[configuration] != nil {
					registerInCloud(t, spec, configuration)
				}
			}
			if err := unstructured.SetNestedMap(object, spec, path...); err != nil {
				t.Fatal(err)
			}
		}
		text, err := yaml.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		documents = append(documents, string(text))
	}
	if changed != 2 {
		t.Fatalf("changed %d manifests, want those of the control plane and the workers:\n%s", changed, manifests)
	}
	return strings.Join(documents, "---\n")
}

func registerInCloud(t *testing.T, spec map[string]any, configuration string) {
	t.Helper()
	arguments, _, err := unstructured.NestedSlice(spec, configuration, "nodeRegistration", "kubeletExtraArgs")
	if err != nil {
		t.Fatal(err)
	}
	arguments = append(arguments, map[string]any{"name": "provider-id", "value": "docker:////{{ ds.meta_data.local_hostname }}"})
	if err := unstructured.SetNestedSlice(spec, arguments, configuration, "nodeRegistration", "kubeletExtraArgs"); err != nil {
		t.Fatal(err)
	}
	ignored := []string{"Swap", "SystemVerification", "FileContent--proc-sys-net-bridge-bridge-nf-call-iptables"}
	if err := unstructured.SetNestedStringSlice(spec, ignored, configuration, "nodeRegistration", "ignorePreflightErrors"); err != nil {
		t.Fatal(err)
	}
}

// seedMachines gives each machine its user data, as a cloud's metadata service does, until the context ends.
func (m *managementCluster) seedMachines(ctx context.Context, cluster client.ObjectKey) {
	seeded := map[string]bool{}
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		found, err := m.docker.Machines(ctx, cluster)
		if err != nil {
			continue
		}
		for _, container := range found {
			if !seeded[container.Name] && m.seed(ctx, container) {
				seeded[container.Name] = true
			}
		}
	}
}

// seed reports whether the machine has its user data.
func (m *managementCluster) seed(ctx context.Context, container containers.Machine) bool {
	w := workloadCluster{management: m, key: keyOf("cloudy")}
	machines, err := w.listMachines(ctx)
	if err != nil {
		return false
	}
	for _, machine := range machines {
		name := machine.Spec.Bootstrap.DataSecretName
		if machine.Spec.InfrastructureRef.Name != container.Key.Name || name == nil {
			continue
		}
		secret := &corev1.Secret{}
		if err := m.api.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: *name}, secret); err != nil {
			return false
		}
		script := fmt.Sprintf(`set -e
mkdir -p /var/lib/cloud/seed/nocloud
cd /var/lib/cloud/seed/nocloud
printf 'instance-id: %%s\nlocal-hostname: %%s\n' %s %s >meta-data
cat >next
mv next user-data`, machine.UID, container.Name)
		got, err := m.docker.Exec(ctx, container.Key, []string{"sh", "-c", script}, strings.NewReader(string(secret.Data["value"])))
		return err == nil && got.ExitCode == 0
	}
	return false
}
