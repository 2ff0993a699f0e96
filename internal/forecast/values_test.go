// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// withVariables is the Cluster a, with variables as NAME: VALUE.
func withVariables(class string, variables ...string) files {
	var list []string
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, ": ")
		list = append(list, fmt.Sprintf("{name: %s, value: %s}", name, value))
	}
	return files{}.cluster("a", class, laterPatch, "").edited("controlPlane:", "variables: ["+strings.Join(list, ", ")+"], controlPlane:")
}

func (f files) edited(before, after string) files {
	return f.with("Cluster/a", "edited", strings.Replace(f["Cluster/a"], before, after, 1))
}

func (f files) withSpec(fields string) files { return f.edited("spec: {", "spec: {"+fields+", ") }

func (f files) withWorkers(count int) files {
	return f.edited("name: a, replicas: 1", fmt.Sprint("name: a, replicas: ", count))
}

func newRepositoryWithHosts(t *testing.T, first files) *repository {
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3)
	r.commit(first)
	r.expect(r.condition(clusterv1.AvailableCondition), "Status:True")
	return r
}

func (r *repository) condition(name string) string {
	return fmt.Sprint(conditions.Find(r.cluster("a").Status.Conditions, name))
}

func (r *repository) specs(group, kind string) (text string) {
	for _, object := range r.Store.All(schema.GroupKind{Group: group, Kind: kind}) {
		text += fmt.Sprintln(object.Object["spec"])
	}
	return text
}

func (r *repository) patchCluster(patch string) {
	r.t.Helper()
	if err := r.Store.Patch(r.t.Context(), r.cluster("a").DeepCopy(), client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		r.t.Fatal(err)
	}
	r.run(r.t)
}

func TestTheSecondClassesKeepAllMachines(t *testing.T) {
	common := []string{
		`apiServerFlags: {event-ttl: 2h, audit-log-path: "-"}`, `controllerManagerFlags: {terminated-pod-gc-threshold: "1000000"}`, `schedulerFlags: {v: "2"}`,
		`kubeletFlags: {max-pods: "64", eviction-hard: "memory.available<5%"}`, `nodeLabels: {example.com/rack: a, empty: "", node.cluster.x-k8s.io/b: "1"}`,
		`nodeTaints: [{key: a, value: b, effect: NoSchedule}, {key: c, effect: NoExecute}, {key: d, value: "", effect: NoExecute}]`,
	}
	for class, own := range map[string][]string{
		builtin.HostsV1:      {"endpoint: 192.0.2.100", "certNames: [api.example.com]", "hostSelector: {}"},
		builtin.ContainersV1: {"image: example.com/node", "certNames: [api.example.com]"}, builtin.MemoryV1: nil,
	} {
		t.Run(class, func(t *testing.T) {
			r := newRepositoryWithHosts(t, withVariables(class, append(own, common...)...))
			machines := r.machineNames()
			r.commit(r.applied.edited(class, builtin.Latest(class)).edited(`"64"`, "64").edited(`v: "2"`, "--v: 2"))
			r.expect(r.machineNames(), regexp.QuoteMeta(fmt.Sprint(machines)))
			r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True.*nothing is logged")
		})
	}
}

func TestClustersKeepTheKeysOfTheirFirstClass(t *testing.T) {
	for first, second := range map[string]string{builtin.ContainersV1: builtin.Containers, builtin.Containers: builtin.ContainersV1} {
		r := newRepository(t, withVariables(first))
		machines := r.machineNames()
		r.commit(r.applied.edited(first, second))
		r.expect(r.machineNames(), regexp.QuoteMeta(fmt.Sprint(machines)))
		r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
		if has := strings.Contains(r.specs("controlplane.cluster.x-k8s.io", "KubeadmControlPlane"), "ECDSA"); has != (first == builtin.Containers) {
			t.Errorf("after a change from %s, ECDSA is %t", first, has)
		}
	}
}

func TestCommonValuesReachTheMachines(t *testing.T) {
	r := newRepositoryWithHosts(t, withVariables(builtin.Hosts, "endpoint: 192.0.2.100", "endpointPort: 8443", "kubeletFlags: {--max-pods: 1000000}",
		"apiServerFlags: {--profiling: true}", `nodeLabels: {node-role.kubernetes.io/edge: "", gpu: true}`, "nodeTaints: [{key: a, value: 1, effect: NoSchedule}]"))
	r.expect(r.specs("bootstrap."+clusterGroup, "KubeadmConfig"), "name:max-pods value:1000000", "name:profiling value:true", `value:gpu=true\]`, "key:a value:1")
	r.expect(hosts.APIServerPort(r.cluster("a")), "8443")
	for _, node := range r.clusters[client.ObjectKeyFromObject(r.cluster("a"))].store.All(nodeKind.GroupKind()) {
		r.expect(node.GetLabels(), "node-role.kubernetes.io/edge")
	}
	for _, c := range []struct{ before, after, advice string }{
		{"192.0.2.100", "192.0.2.101", "set the variable endpoint to 192.0.2.100"}, {"8443", "9443", "set the variable endpointPort to 8443"},
		{"variables: [", "variables: [{name: endpointType, value: LoadBalancer}, ", "set the variable endpointType to VirtualIP"},
	} {
		r.expect(r.plan(r.applied.edited(c.before, c.after)).Pending, "Blocked .*"+c.advice)
	}
}

func TestTheDerivedPortFollowsACorrection(t *testing.T) {
	r := newRepository(t, withVariables(builtin.Hosts, "endpoint: api.example.com", "endpointPort: 8443"))
	r.expect(r.machineNames(), `^\[\]$`)
	r.addHosts(t, 1, 2)
	r.commit(withVariables(builtin.Hosts, "endpoint: 192.0.2.100", "endpointPort: 9443"))
	r.expect(r.condition(clusterv1.AvailableCondition), "Status:True")
	r.expect(hosts.APIServerPort(r.cluster("a")), "9443")
}

func TestAValueThatCannotWorkStopsNoScaling(t *testing.T) {
	for _, class := range []string{builtin.ContainersV1, builtin.Containers} {
		r, wrong := newRepository(t, nil), withVariables(class, `kubeletFlags: {maxPods: "200"}`)
		r.expect(r.plan(wrong).Text(), "Blocked .*did you mean max-pods", "!create Machine")
		r.commit(withVariables(class, `kubeletFlags: {max-pods: "100"}`))
		machines := r.machineNames()
		r.expect(r.plan(wrong).Text(), "Blocked .*did you mean max-pods", "!create Machine")
		r.commit(wrong.withWorkers(2))
		r.expect(r.machineNames(), machines...)
		r.expect(len(r.machineNames()), "3")
		r.expect(r.specs("bootstrap."+clusterGroup, "KubeadmConfig"), "!maxPods")
		r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:False.*variable kubeletFlags: maxPods")
	}
}

func TestFixedFieldsAreBlockedAndTakenBack(t *testing.T) {
	base := files{}.cluster("a", builtin.Containers, laterPatch, "")
	r := newRepository(t, base)
	spec := r.cluster("a").Spec
	for advice, changed := range map[string]files{
		"pods.cidrBlocks to 10.244.0.0/16":    base.withSpec("clusterNetwork: {pods: {cidrBlocks: [10.99.0.0/16]}}"),
		"services.cidrBlocks to 10.96.0.0/16": base.withSpec("clusterNetwork: {pods: {cidrBlocks: [10.99.0.0/16]}, services: {cidrBlocks: [10.98.0.0/16]}}"),
		"serviceDomain to cluster.local":      base.withSpec("clusterNetwork: {serviceDomain: other.local}"),
		"apiServerPort to 6443":               base.withSpec("clusterNetwork: {apiServerPort: 9999}"),
		"controlPlaneEndpoint to ":            base.withSpec("controlPlaneEndpoint: {host: api.example.com, port: 9999}"),
		"label cni to default":                base.edited("labels: {}", "labels: {cni: calico}"),
	} {
		r.expect(r.plan(changed).Pending, "Blocked .*"+advice)
		r.commit(changed)
		r.expect(r.condition(clusterv1.FieldsIgnoredCondition), advice)
		cluster := r.cluster("a")
		r.expect([]any{hosts.PodRanges(cluster), hosts.APIServerPort(cluster), fixed.Labels(cluster)["cni"]}, `10.244.0.0/16\] 6443 default`)
		r.expect(settings.RangesToRelease(cluster), "-1") // otherwise a real API server refuses the revert
		r.commit(base)
		r.expect(r.condition(clusterv1.FieldsIgnoredCondition), "nil")
		r.expect(r.cluster("a").Spec, regexp.QuoteMeta(fmt.Sprint(spec.ClusterNetwork, spec.ControlPlaneEndpoint)))
	}
	// kubectl apply takes a change back with null.
	r.patchCluster(`{"spec": {"clusterNetwork": {"pods": {"cidrBlocks": ["10.99.0.0/16"]}}}}`)
	r.patchCluster(`{"spec": {"clusterNetwork": null}}`)
	r.expect(r.cluster("a").Spec.ClusterNetwork, "10.244.0.0/16")
	r.expect(r.condition(clusterv1.FieldsIgnoredCondition), "nil")
}

func TestNewMachinesGetTheFixedFieldsOfTheRunningOnes(t *testing.T) {
	base := files{}.cluster("a", builtin.Containers, laterPatch, "")
	r := newRepository(t, base.withSpec("clusterNetwork: {pods: {cidrBlocks: [10.50.0.0/16]}}"))
	r.expect(r.plan(base).Pending, "Blocked .*is missing.* to 10.50.0.0/16")
	changed := base.withSpec("clusterNetwork: {apiServerPort: 9999}, controlPlaneEndpoint: {host: api.example.com, port: 9999}")
	r.commit(changed.edited("replicas: 1", "replicas: 3"))
	r.expect(len(r.machineNames()), "4")
	secrets := &corev1.SecretList{}
	if err := r.Store.List(t.Context(), secrets); err != nil {
		t.Fatal(err)
	}
	for _, secret := range secrets.Items {
		r.expect(string(secret.Data["value"]), "!api.example.com", `![ :]9999\b`)
	}
}

func TestAClusterThatDiffersAlreadyCanBeCorrected(t *testing.T) {
	base := files{}.cluster("a", builtin.ContainersV1, laterPatch, "")
	r := newRepository(t, base)
	workload := r.clusters[client.ObjectKeyFromObject(r.cluster("a"))].store
	config := workload.Find(schema.GroupKind{Kind: "ConfigMap"}, client.ObjectKey{Namespace: "kube-system", Name: "kubeadm-config"})
	workload.MustModify(config, "", func(content map[string]any) {
		text, _, _ := unstructured.NestedString(content, "data", "ClusterConfiguration")
		_ = unstructured.SetNestedField(content, text+"\nnetworking: {podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/16}\n", "data", "ClusterConfiguration")
	})
	r.commit(base.withSpec("clusterNetwork: {pods: {cidrBlocks: [10.99.0.0/16]}}"))
	r.patchCluster(`{"metadata": {"annotations": {"` + fixed.Annotation + `": null}}}`) // as an earlier version has left it
	r.expect(r.cluster("a").Annotations, "!"+fixed.Annotation)
	r.expect(r.condition(clusterv1.FieldsIgnoredCondition), "nil")
	r.commit(base)
	r.expect(r.cluster("a").Annotations[fixed.Annotation], "10.244.0.0/16")
	r.expect(r.cluster("a").Spec.ClusterNetwork, "10.96.0.0/16.*10.244.0.0/16")
}

func TestARefusedGroupTakesNoWorkersAway(t *testing.T) {
	r := newRepository(t, withVariables(builtin.Memory))
	machines := r.machineNames()
	r.commit(withVariables(builtin.Memory, `kubeletFlags: {maxPods: "200"}`).edited("name: a, replicas: 1", "name: a, replicas: 0}, {class: worker, name: b"))
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:False.*maxPods")
	r.expect(r.machineNames(), machines...)
}

func TestALoadBalancerMayBeInTheClusterAlone(t *testing.T) {
	first := withVariables(builtin.HostsV1, "endpointType: LoadBalancer").withSpec("controlPlaneEndpoint: {host: lb.example.com, port: 6443}")
	r := newRepositoryWithHosts(t, first)
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
}

func TestTheFirstEndpointCanReturn(t *testing.T) {
	at := func(host string) files {
		return withVariables(builtin.Containers, "certNames: [api.example.com]").withSpec("controlPlaneEndpoint: {port: 6443, host: " + host + "}")
	}
	r := newRepository(t, at("lb.example.com"))
	for _, step := range [][2]string{{"localhost", "lb.example.com"}, {"api.example.com", "api.example.com"}, {"lb.example.com", "lb.example.com"}} {
		r.commit(at(step[0]))
		r.expect(fixed.Endpoint(r.cluster("a")).Host, "^"+step[1]+"$")
	}
}
