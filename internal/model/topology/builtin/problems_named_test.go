// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"fmt"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestProblemsOfNamedFilesAndContents(t *testing.T) {
	const (
		policy   = `files: [{path: @/a, content: "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]"}], `
		byPath   = `{path: @/a, content: "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\nplugins: [{name: PodSecurity, path: b}]"}`
		open     = `files: [{path: @/a, content: "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\nanonymous: {enabled: true}"}], `
		audits   = `apiServerFlags: {audit-policy-file: @/a}`
		admits   = `apiServerFlags: {admission-control-config-file: @/a}`
		byHand   = `apiServerFlags: {oidc-ca-file: /etc/ssl/certs/ours.pem}`
		provider = `kubeletFlags: {image-credential-provider-config: /etc/provider.yaml}`
	)
	ofControlPlane := func(machines Machines) Situation { return Situation{Machines: map[string]Machines{"": machines}} }
	secret := Situation{SecretContent: func(string, string) []byte { return []byte("a: *hush") }}
	for _, c := range []struct {
		class, variables, advice string
		Situation
	}{
		{class: Hosts, variables: policy + audits},
		{class: Hosts, variables: policy + `apiServerFlags: {audit-policy-file: @/a, audit-log-path: /var/log/slipway-audit/own.log}`},
		{class: Hosts, variables: policy + `apiServerFlags: {audit-policy-file: @/a, audit-log-path: @/log}`, advice: "cannot write"},
		{class: Memory, variables: audits, advice: "add it to the variable files, with a path in /etc/kubernetes/control-plane/"},
		{class: Hosts, variables: policy + `apiServerFlags: {audit-policy-file: @/b}`, advice: "correct a mistyped path"},
		{class: HostsV1, variables: audits, advice: "change to the class " + Hosts},
		{class: Hosts, variables: `apiServerFlags: {tls-sni-cert-key: "@/a,@/b:example.com"}, files: [{path: @/a, content: a}]`, advice: "does not have this file"},
		{class: Hosts, variables: `files: [{path: /etc/a, content: a}], apiServerFlags: {token-auth-file: /etc/a}`, advice: "move the file into"},
		{class: Hosts, variables: `files: [{path: @/a, content: "kind: Policy"}], ` + audits, advice: "audit-policy-file: its file in files: it needs the lines"},
		{class: Hosts, variables: `files: [` + byPath + `], ` + admits, advice: "plugins[0].path: the Pod of kube-apiserver does not have"},
		{class: Hosts, variables: `files: [` + byPath + `, {path: @/b, content: "a: b"}], ` + admits, advice: "kind: PodSecurityConfiguration"},
		{class: Hosts, variables: open + `apiServerFlags: {authentication-config: @/a}`},
		{class: Hosts, variables: open + `apiServerFlags: {authentication-config: @/a, anonymous-auth: true}`, advice: "has the field anonymous"},
		{class: Hosts, variables: open + `apiServerFlags: {authentication-config: @/a, oidc-groups-claim: a}`, advice: "under jwt"},
		{class: Hosts, variables: `files: [{path: @/a, content: "profiles: []"}], schedulerFlags: {config: @/a}`, advice: "clientConnection.kubeconfig"},
		{class: Hosts, variables: `files: [{path: @/a, secret: {name: s, key: k}}], ` + audits},
		{Hosts, `files: [{path: @/a, secret: {name: s, key: k}}], ` + audits, "from Secret s: it is not a YAML map: correct", secret},

		{class: Hosts, variables: byHand},
		{Hosts, byHand, "no longer in the variable files", ofControlPlane(Machines{HadFiles: []string{"/etc/ssl/certs/ours.pem"}})},
		{Containers, audits, "does not have this file", ofControlPlane(Machines{Files: []string{SysctlFile, KubeletPatchFile, ModulesFile}})},
		{Containers, audits, "", ofControlPlane(Machines{Files: []string{"/etc/of-an-edited-class"}})},
		{Containers, audits, "", Situation{HasOwnFiles: true}},

		{class: Hosts, variables: provider},
		{class: Containers, variables: provider, advice: "the machines do not have this file"},
		{class: Containers, variables: provider + `, files: [{path: /etc/provider.yaml, content: a}]`},
		{class: Containers, variables: `kubeletFlags: {resolv-conf: /run/systemd/resolve/resolv.conf, tls-cert-file: /var/lib/kubelet/pki/kubelet.crt}`},
		{class: Hosts, variables: `kubeletConfig: {resolvConf: @/a}, files: [{path: @/a, content: a}]`, advice: "only control planes get"},
		{class: Hosts, variables: `kubeletConfig: {maxPod: 1}`, advice: "variable kubeletConfig: maxPod: there is no such field: did you mean maxPods? false false"},
		{class: Hosts, variables: `kubeletConfig: {maxPods: 1}, kubeletFlags: {--max-pods: 2}`, advice: "remove one false true"},
		{class: Hosts, variables: `kubeletConfig: {protectKernelDefaults: true}`, advice: "kernel.panic_on_oops to 1 false true"},
		{class: Containers, variables: `kubeletConfig: {kubeReserved: {cpu: "1"}}, kubeletFlags: {cpu-manager-policy: static}`},

		{class: Hosts, variables: `etcdFlags: {--snapshot-count: 5000, listen-metrics-urls: "http://0.0.0.0:2381"}`},
		{class: Hosts, variables: `etcdFlags: {snapshot-cont: 5000}`, advice: "did you mean snapshot-count?"},
		{class: Hosts, variables: `etcdFlags: {force-new-cluster: true}`, advice: "kubeadm sets"},
		{class: Hosts, variables: `etcdFlags: {peer-cert-file: /etc/a}`, advice: "kubeadm sets"},
		{class: Hosts, variables: `etcdFlags: {listen-metrics-urls: "http://10.0.0.1:2381"}`, advice: "probes"},
		{class: Hosts, variables: `etcdFlags: {client-crl-file: @/a}, files: [{path: @/a, content: a}]`, advice: "the Pod of etcd has only"},
	} {
		cluster := &clusterv1.Cluster{}
		cluster.Spec.Topology = clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: c.class}, Version: "v1.37.3"}
		cluster.Spec.Topology.Variables = variablesOf(t, strings.ReplaceAll(c.variables, "@", ControlPlaneFolder))
		cluster.Spec.Topology.Workers.MachineDeployments = []clusterv1.MachineDeploymentTopology{{Name: "a"}}
		problems := Problems(cluster, c.Situation)
		if len(problems) != min(len(c.advice), 1) || !strings.Contains(fmt.Sprint(problems), c.advice) {
			t.Errorf("%s with %s: got %v, want %q", c.class, c.variables, problems, c.advice)
		}
	}
}
