// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestDoubtfulFlags(t *testing.T) {
	kubelet := func(flags string) string {
		return "joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [" + flags + "]}}"
	}
	server := func(flags, more string) string {
		return "clusterConfiguration: {apiServer: {extraArgs: [" + flags + "], " + more + "}}"
	}
	const policy, anonymous = "{name: audit-policy-file, value: /etc/secret/audit.yaml}", `{name: anonymous-auth, value: "false"}`
	const oldEtcd = `extraArgs: [{name: experimental-initial-corrupt-check, value: "true"}]`
	for _, c := range []struct{ spec, want string }{
		{kubelet(`{name: max-pod, value: "1"}`), "spec.kubeadmConfigSpec.joinConfiguration.nodeRegistration.kubeletExtraArgs: max-pod: kubelet v1.37.3 has no"},
		{kubelet(`{name: max-pods, value: secret}, {name: max-pods, value: "1"}`), "whole number"},
		{kubelet(`{name: token=secret}`), "NAME: VALUE"},
		{kubelet(`{name: node-labels, value: "a=b,secret=a/secret"}`), "entry 2 is no label"},
		{kubelet(`{name: feature-gates, value: secret=true}`), "entry 1"},
		{kubelet(`{name: node-labels, value: "zone={{ ds.meta_data.zone }}"}, {name: max-pods, value: $PODS}, {name: windows-priorityclass, value: a}`), ""},
		{kubelet(`{name: max-pods, value: PODS}`) + ", preKubeadmCommands: [sed -i s/PODS/9/ /run/kubeadm/kubeadm.yaml]", ""},
		{kubelet(`{name: eviction-soft, value: memory.available<1Gi}, {name: image-credential-provider-config, value: /opt/of-the-image}`), ""},
		{server(policy, ""), "add it to extraVolumes"},
		{server(policy, "extraVolumes: [{name: a, hostPath: /srv, mountPath: /etc/secret/}]"), ""},
		{server(policy, "extraVolumes: [{name: a, hostPath: /srv, mountPath: /etc/secret/audit.yaml}]"), ""},
		{server(policy, "extraVolumes: [{name: a, hostPath: /srv, mountPath: /etc/sec}]"), "extraVolumes"},
		{server("{name: oidc-ca-file, value: /etc/ssl/certs/of-the-image.pem}", ""), ""},
		{server(anonymous, ""), "without credentials"},
		{server(policy+", "+anonymous, "") + ", initConfiguration: {patches: {directory: /etc/patches}}", ""},
		{server(policy, "") + ", postKubeadmCommands: [/opt/edit-manifests]", ""},
		{"clusterConfiguration: {etcd: {local: {" + oldEtcd + "}}}", "the etcd of Kubernetes v1.37.3 has no such flag"},
		{"clusterConfiguration: {etcd: {local: {imageTag: 3.6.8-0, " + oldEtcd + "}}}", ""},
		{"clusterConfiguration: {etcd: {local: {extraArgs: [{name: data-dir, value: /var/lib/etcd/data}]}}}", ""},
	} {
		object := &unstructured.Unstructured{}
		text := "apiVersion: controlplane.cluster.x-k8s.io/v1beta2\nkind: KubeadmControlPlane\nspec: {kubeadmConfigSpec: {" + c.spec + "}}"
		if err := yaml.Unmarshal([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		got := DoubtfulFlags(object, "v1.37.3")
		if text := fmt.Sprint(got); len(got) != min(len(c.want), 1) || !strings.Contains(text, c.want) || strings.Contains(text, "secret") {
			t.Errorf("%s: got %v, want %q", c.spec, got, c.want)
		}
	}
}
