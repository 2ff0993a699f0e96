// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const manifestPath = "../../deploy/network/network.yaml"

// TestManifest verifies the image, the permissions and the arguments in the manifest.
func TestManifest(t *testing.T) {
	b, err := os.ReadFile(manifestPath)
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]string{}
	for _, doc := range strings.Split(string(b), "\n---\n") {
		var head struct{ Kind string }
		if err := yaml.Unmarshal([]byte(doc), &head); err != nil {
			t.Fatal(err)
		}
		kinds[head.Kind] = doc
	}
	var pod struct {
		Spec struct {
			Template struct{ Spec corev1.PodSpec }
		}
	}
	if err := yaml.UnmarshalStrict([]byte(kinds["ServiceAccount"]), &corev1.ServiceAccount{}); err != nil {
		t.Errorf("ServiceAccount: %v", err)
	}
	if err := yaml.Unmarshal([]byte(kinds["DaemonSet"]), &pod); err != nil {
		t.Fatal(err)
	}
	spec := pod.Spec.Template.Spec
	if len(spec.Containers) != 1 || !spec.HostNetwork {
		t.Fatalf("want one container in the host's network, got %+v", spec)
	}
	c := spec.Containers[0]
	// Node images tag the agent with its version and all its series. Clusters keep their manifest, so it
	// must use a series, which the node images of later versions also have.
	series := "slipway.dev/network:v0.1"
	if c.Image != series || c.ImagePullPolicy != corev1.PullNever {
		t.Errorf("image %s, policy %s; want %s, Never", c.Image, c.ImagePullPolicy, series)
	}
	s := c.SecurityContext
	if s.Privileged != nil || sprint(s.Capabilities.Add) != "[NET_ADMIN]" || sprint(s.Capabilities.Drop) != "[ALL]" || !*s.ReadOnlyRootFilesystem {
		t.Errorf("security context: %+v", s)
	}
	if tol := spec.Tolerations; len(tol) != 1 || tol[0] != (corev1.Toleration{Operator: corev1.TolerationOpExists}) {
		t.Errorf("tolerations: %+v; want all", tol)
	}
	var role struct {
		Rules []struct{ APIGroups, Resources, Verbs []string }
	}
	if err := yaml.Unmarshal([]byte(kinds["ClusterRole"]), &role); err != nil {
		t.Fatal(err)
	}
	if got := sprint(role.Rules); got != "[{[] [nodes] [get list watch]}]" {
		t.Errorf("rights: %s", got)
	}
	if o, err := parseOptions(append(c.Args, "--cni-config-dir", t.TempDir()), func(string) string { return "one" }, io.Discard); err != nil || o.nodeName != "one" {
		t.Errorf("the agent rejects the manifest's arguments %q: %v", c.Args, err)
	}
}
