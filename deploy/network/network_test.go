// SPDX-License-Identifier: Apache-2.0

package network

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// TestImage verifies that encryption uses the agent of this tree, by version or series, and that
// nodes never pull the image.
func TestImage(t *testing.T) {
	version, err := os.ReadFile("../../internal/podnetwork/version.txt")
	if err != nil {
		t.Fatal(err)
	}
	repository, tag, _ := strings.Cut(EncryptionImage, ":")
	if own := strings.TrimSpace(string(version)); repository != "slipway.dev/network" || tag == "" || !strings.HasPrefix(own+".", tag+".") {
		t.Errorf("image is %s, want that of version %s", EncryptionImage, own)
	}
	if images := imageLine.FindAllString(Manifest(), -1); len(images) != 1 {
		t.Errorf("got images %q, want one", images)
	}
	if !strings.Contains(Manifest(), "\n        imagePullPolicy: Never\n") {
		t.Error("nodes would pull the image")
	}
}

func TestPolicies(t *testing.T) {
	for manifest, want := range map[string]string{
		Manifest():        "slipway.dev/network:v0.1 [] 128Mi [nodes] /var/lib/cni/results /proc/sys/net:/run/sysctl-net /etc/cni/net.d /etc/kubernetes/kubelet.conf",
		WithoutPolicies(): "slipway.dev/network:v0.2 [] 128Mi [nodes] /etc/cni/net.d /etc/kubernetes/kubelet.conf",
		WithPolicies(): "slipway.dev/network:v0.2 [--network-policies] 512Mi [namespaces pods] [networkpolicies] [nodes] " +
			"/var/lib/cni/results /run/slipway-network /etc/cni/net.d /etc/kubernetes/kubelet.conf",
		strings.TrimPrefix(WithEncryption("required", []string{"10.0.0.0/16", "fd00::/56"}, []string{"10.1.0.0/16"}, true), keysManifest+"---\n"): "" +
			"slipway.dev/network:v0.3 [--network-policies --encryption=required --pod-ranges=10.0.0.0/16,fd00::/56 --service-ranges=10.1.0.0/16] " +
			"512Mi [namespaces pods] [networkpolicies] [nodes] " +
			"/run/slipway-network /run/wireguard /var/lib/cni/slipway-network /var/lib/cni/results /proc/sys/net:/run/sysctl-net /etc/cni/net.d " +
			"/etc/kubernetes/kubelet.conf",
	} {
		var role rbacv1.ClusterRole
		var set appsv1.DaemonSet
		documents := strings.Split(manifest, "\n---\n")
		if err := errors.Join(yaml.UnmarshalStrict([]byte(documents[1]), &role), yaml.UnmarshalStrict([]byte(documents[3]), &set)); err != nil {
			t.Fatal(err)
		}
		agent := set.Spec.Template.Spec.Containers[0]
		got := fmt.Sprint(agent.Image, " ", agent.Args, agent.Resources.Limits.Memory())
		for _, rule := range role.Rules {
			got += fmt.Sprint(" ", rule.Resources)
		}
		for i, volume := range set.Spec.Template.Spec.Volumes {
			if mount := agent.VolumeMounts[i]; mount.Name == volume.Name && mount.MountPath == volume.HostPath.Path {
				got += " " + mount.MountPath
			} else if mount.Name == volume.Name {
				got += " " + volume.HostPath.Path + ":" + mount.MountPath
			}
		}
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
