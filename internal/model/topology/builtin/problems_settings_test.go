// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"fmt"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestPathsOfFiles(t *testing.T) {
	for advice, paths := range map[string][]string{
		"": {
			"/etc/motd", ControlPlaneFolder + "/a/b.yaml", "/etc/containerd/conf.d/gpu.toml", "/etc/containerd/runsc.toml", "/usr/local/bin/runsc", "/runner",
			"/var/lib/kubelet/seccomp/a.json", "/etc/systemd/system/containerd.service.d/limits.conf", "/etc/kubernetes-a", "/etc/modprobe.d/a.conf",
			"/etc/slipway/no-trial",
		},
		"plain path":    {"/", "etc/a", "/etc/a/", "/etc//a", ControlPlaneFolder + "/../admin.conf", "/a\nb", "/{{ v1.region }}", "/a b"},
		"begin with /":  {"", strings.Repeat("/a", 257)},
		"is a folder":   {"/etc", "/var/lib", "/etc/containerd", ControlPlaneFolder, "/etc/containerd/conf.d"},
		"slipway":       {SysctlFile, ModulesFile, KubeletPatchFile, "/opt/slipway-host/a", "/etc/containerd/conf.d/slipway.toml"},
		"is reserved":   {"/etc/slipway", "/etc/slipway/no-trial/a", "/etc/slipway/no-trial.a", "/etc/kubernetes/slipway-cluster-files"},
		"to kubeadm":    {"/etc/kubernetes/manifests/a.yaml", "/etc/kubernetes/pki/ca.crt", ControlPlaneFolder + "-a/b", "/var/lib/etcd/a"},
		"the kubelet":   {"/var/lib/kubelet/config.yaml", "/etc/default/kubelet"},
		"to containerd": {"/etc/containerd/config.toml"},
		"a program":     {"/usr/local/sbin/runc", "/usr/bin/kubelet"},
		"reboot":        {"/run/a", "/var/run/a", "/tmp/a"},
		"sysctls":       {"/proc/sys/a", "/etc/sysctl.d/a.conf"},
	} {
		for _, path := range paths {
			if got := pathProblem(path); (got == "") != (advice == "") || !strings.Contains(got, advice) {
				t.Errorf("%q: got %q, want %q", path, got, advice)
			}
		}
	}
}

func TestProblemsOfAddedVariables(t *testing.T) {
	files := func(variable string, count, size int) string {
		var items []string
		for i := range count {
			items = append(items, fmt.Sprintf("{path: /%s%d, content: '%s'}", variable, i, strings.Repeat("x", size)))
		}
		return variable + ": [" + strings.Join(items, ",") + "]"
	}
	for _, c := range []struct{ class, variables, overrides, advice string }{
		{Hosts, `files: [{path: /a, content: ""}, {path: /b, secret: {name: s, key: k}, permissions: "400"}]`, `groupFiles: [{path: /a, content: b}]`, ""},
		{Hosts, `files: [{path: /a}]`, "", "needs content or secret"},
		{Hosts, `files: [{path: /a, content: hidden, secret: {name: s, key: k}}]`, "", "both"},
		{Hosts, `files: [{path: /a, secret: {name: other/s, key: k}}]`, "", "invalid secret"},
		{Hosts, `files: [{path: /a, content: hidden, permissions: "4755"}]`, "", "octal"},
		{Hosts, `files: [{path: /a, content: hidden}, {path: /a, content: b}]`, "", "twice"},
		{Hosts, `files: [{path: /a, content: hidden}]`, `groupFiles: [{path: /a/b, content: b}]`, "also a folder"},
		{Hosts, "", `groupFiles: [{path: /etc/kubernetes/control-plane/a, content: b}]`, "only control planes"},
		{Hosts, files("files", 3, 10240), "", ""},
		{Hosts, files("files", 1, 10241), "", "limit for this content is 10240"},
		{Hosts, `files: [{path: /a, content: "{{` + strings.Repeat("x", 7679) + `"}]`, "", "limit for this content is 7680"},
		{Hosts, files("files", 2, 10240), files("groupFiles", 2, 10240), "32 KiB"},
		{Hosts, "", secretFiles(25), ""},
		{Hosts, "", secretFiles(26), "more than 10000 bytes"},
		{Hosts, files("files", 50, 1), files("groupFiles", 1, 1), "at most 50"},
		{Hosts, `sysctls: {vm.max_map_count: 262144, net.ipv4.ip_forward: 1, net.ipv4.tcp_rmem: "1 2 3"}, kernelModules: [ip_vs, dm-crypt]`, "", ""},
		{Hosts, `sysctls: {net.ipv4.ip_forward: 0}`, "", "needs net.ipv4.ip_forward = 1"},
		{Hosts, `sysctls: {net/ipv4/ip_forward: 0}`, "", "with dots"},
		{Hosts, `sysctls: {vm.swappiness: "1\nhidden = 2"}`, "", "one line"},
		{Hosts, `sysctls: {vm.swappiness: ""}`, "", "one line"},
		{Hosts, `sysctls: {net.ipv4.tcp_sack: true}`, "", "1 or 0"},
		{Containers, `sysctls: {net.core.somaxconn: 1000}`, "", ""},
		{Containers, `sysctls: {vm.max_map_count: 262144}`, "", "share with your machine"},
		{Containers, `kernelModules: [ip_vs]`, "", "load the modules there"},
		{Memory, `kernelModules: ["-r ip_vs"]`, "", "not the name of a module"},
		{Memory, `etcdQuota: 8Gi, certificateRenewalDays: 300, kubeProxy: false`, "", ""},
		{Memory, `etcdQuota: 8GB`, "", "like 8Gi"},
		{Memory, `etcdQuota: 8Mi`, "", "from 256Mi"},
		{Memory, `etcdQuota: 999999Gi`, "", "to 32Gi"},
		{Memory, `etcdQuota: 8Gi, etcdFlags: {--quota-backend-bytes: 1}`, "", "sets it too"},
		{Memory, `certificateRenewalDays: 365`, "", "7 to 300"},
		{Memory, `certificateRenewalDays: 0`, "", "7 to 300"},
		{Memory, "", `etcdQuota: 8Gi`, "no effect there"},
	} {
		cluster, group := &clusterv1.Cluster{}, clusterv1.MachineDeploymentTopology{Name: "a"}
		cluster.Spec.Topology = clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: c.class}, Version: "v1.37.3"}
		cluster.Spec.Topology.Variables = variablesOf(t, c.variables)
		group.Variables.Overrides = variablesOf(t, c.overrides)
		cluster.Spec.Topology.Workers.MachineDeployments = []clusterv1.MachineDeploymentTopology{group}
		problems := Problems(cluster, Situation{IsNew: true})
		if got := fmt.Sprint(problems); len(problems) != min(len(c.advice), 1) || !strings.Contains(got, c.advice) || strings.Contains(got, "hidden") {
			t.Errorf("%s with %.100s: got %v, want %q", c.class, c.variables, problems, c.advice)
		}
		if problems := Problems(cluster, Situation{IsNew: true, UsersVariables: AddedVariables(c.class)}); len(problems) > 0 {
			t.Errorf("%s with a user's %.100s: got %v", c.class, c.variables, problems)
		}
	}
}

// secretFiles returns files whose paths take 400 bytes each in the marker.
func secretFiles(count int) string {
	var items []string
	for i := range count {
		items = append(items, fmt.Sprintf("{path: /%0200d/%0197d, secret: {name: s, key: k}}", 0, i))
	}
	return "groupFiles: [" + strings.Join(items, ", ") + "]"
}
