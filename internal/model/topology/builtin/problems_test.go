// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestProblems(t *testing.T) {
	for _, c := range []struct{ class, variables, advice string }{
		{Hosts, `endpoint: 10.0.0.1, site: north-1, hostSelector: {rack: 1, fast: true}, certNames: ["*.example.com", "::1"]`, ""},
		{Hosts, `endpoint: "https://10.0.0.1"`, "leave out https://"},
		{HostsV1, `endpoint: "api.example.com:6443", endpointType: LoadBalancer`, "put a port into endpointPort"},
		{Hosts, `endpoint: 10.0.0.1/24`, "/24"},
		{Hosts, `endpoint: api.example.com`, "set endpointType to LoadBalancer"},
		{Hosts, `endpoint: api.example.com, endpointType: LoadBalancer, endpointPort: 443`, ""},
		{Hosts, `endpointType: LoadBalancer`, "address of your load balancer"},
		{HostsV1, `endpoint: 10.0.0.1, endpointPort: 443`, "spec.clusterNetwork.apiServerPort"},
		{Hosts, `site: North`, "lower-case"},
		{Hosts, `hostSelector: {rack: "a b"}`, "not a valid value"},
		{Containers, `image: "https://example.com/node"`, "name of an image"},
		{Containers, `certNames: ["API.example.com"]`, "lower case"},
		{ContainersV1, `certNames: ["api.example.com:6443"]`, "a port"},
		{Containers, `kubeletFlags: {--max-pods: 200, fail-swap-on: false}, apiServerFlags: {goaway-chance: 0.001}`, ""},
		{ContainersV1, `kubeletFlags: {--max-pods: "200"}`, "without its leading dashes"},
		{Containers, `kubeletFlags: {--v: 1, v: 2}`, "remove one"},
		{Containers, `apiServerFlags: {enable-admission-plugins: [NodeRestriction]}`, `write a list as "a,b"`},
		{Containers, `schedulerFlags: {profiling: null}`, "no value"},
		{Hosts, `kubeletFlags: {image-gc-high-threshold: 75}`, "image-gc-low-threshold is 80"},
		{Containers, `kubeletFlags: {cpu-manager-policy: static}`, "kube-reserved"},
		{Containers, `kubeletFlags: {node-labels: a=b}, nodeLabels: {c: d}`, "move its labels there true"},
		{Containers, `apiServerFlags: {audit-log-path: /var/log/audit.log}`, "/var/log/slipway-audit true"},
		{Containers, `apiServerFlags: {secure-port: 443}`, "apiServerPort"},
		{Hosts, `apiServerFlags: {oidc-ca-file: /etc/ssl/certs/oidc.pem}`, ""},
		{Hosts, `apiServerFlags: {oidc-ca-file: /etc/kubernetes/oidc.pem}`, "add it to the variable files, with a path in /etc/kubernetes/control-plane/"},
		{Containers, `apiServerFlags: {oidc-ca-file: /etc/kubernetes/pki/oidc.crt}`, "does not have this file"},
		{Containers, `apiServerFlags: {kubelet-certificate-authority: /etc/kubernetes/pki/ca.crt}`, ""},
		{Hosts, `schedulerFlags: {config: /etc/kubernetes/scheduler.yaml}`, "the variable files"},
		{Containers, `nodeLabels: {node-role.kubernetes.io/worker: "", a.node-restriction.kubernetes.io/b: c, gpu: true}`, ""},
		{ContainersV1, `nodeLabels: {node-role.kubernetes.io/worker: ""}`, "change to the class " + Containers},
		{MemoryV1, `nodeLabels: {node-role.kubernetes.io/worker: ""}`, ""},
		{Memory, `nodeLabels: {node-role.kubernetes.io/control-plane: ""}`, "look like control planes"},
		{Containers, `nodeLabels: {kubernetes.io/role: worker}`, "domain of your own"},
		{Containers, `nodeLabels: {team: "a,b"}`, "not a valid value"},
		{Containers, `nodeLabels: {version: 1.10}`, "in quotes"},
		{Containers, `nodeTaints: [{key: gpu, value: true, effect: NoSchedule}, {key: gpu, effect: NoExecute}]`, ""},
		{Containers, `nodeTaints: [{key: "gpu=true", effect: NoSchedule}]`, "not a valid key"},
		{Containers, `nodeTaints: [{key: a, value: b, effect: NoSchedule}, {key: a, effect: NoSchedule}]`, "twice"},
	} {
		cluster := &clusterv1.Cluster{}
		cluster.Spec.Topology = clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: c.class}, Version: "v1.37.3", Variables: variablesOf(t, c.variables)}
		cluster.Spec.Topology.Workers.MachineDeployments = []clusterv1.MachineDeploymentTopology{{Name: "a"}}
		problems := Problems(cluster, Situation{IsNew: true})
		if len(problems) != min(len(c.advice), 1) || !strings.Contains(fmt.Sprint(problems), c.advice) {
			t.Errorf("%s with %s: got %v, want %q", c.class, c.variables, problems, c.advice)
		}
	}
}

func TestProblemsOfOverrides(t *testing.T) {
	cluster, group := &clusterv1.Cluster{}, clusterv1.MachineDeploymentTopology{Name: "a", Version: "v1.36.1"}
	group.Variables.Overrides = variablesOf(t, `schedulerFlags: {v: 2}, nodeLabels: {"a b": c}, kubeletFlags: {feature-gates: SidecarContainers=true}`)
	cluster.Spec.Topology = clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: Containers}, Version: "v1.37.3"}
	cluster.Spec.Topology.Workers.MachineDeployments = append(cluster.Spec.Topology.Workers.MachineDeployments, group)
	if got := Problems(cluster, Situation{}); len(got) != 2 ||
		!strings.Contains(got[0].Text, "schedulerFlags of MachineDeployment a: an override has no effect") ||
		!strings.Contains(got[1].Text, "nodeLabels of MachineDeployment a") {
		t.Errorf("got %v", got)
	}
}

func variablesOf(t *testing.T, text string) (variables []clusterv1.ClusterVariable) {
	t.Helper()
	var values map[string]clusterv1.JSON
	if err := yaml.Unmarshal([]byte("{"+text+"}"), &values); err != nil {
		t.Fatal(err)
	}
	for name, value := range values {
		variables = append(variables, clusterv1.ClusterVariable{Name: name, Value: value})
	}
	return variables
}
