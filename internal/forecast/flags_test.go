// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestAFileThatAFlagNamesMustStay(t *testing.T) {
	const (
		path   = builtin.ControlPlaneFolder + "/audit.yaml"
		flags  = "apiServerFlags: {audit-policy-file: " + path + "}"
		others = "sysctls: {net.core.somaxconn: 4096}"
	)
	policy := func(level string) string {
		return `files: [{path: ` + path + `, content: "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: ` + level + `}]"}]`
	}
	r := newRepository(t, nil)
	r.expect(r.plan(withVariables(builtin.Memory, flags, others)).Text(), "Blocked .*does not have this file", "!create Machine")
	r.commit(withVariables(builtin.Memory, flags, others, policy("None")))
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
	r.expect(r.plan(withVariables(builtin.Memory, flags, others, policy("All"))).Text(), `Blocked .*rules\[0\].level`, "!create Machine")
	r.expect(r.plan(withVariables(builtin.Memory, flags, others)).Text(), "Blocked .*no longer in the variable files", "!create Machine")
	r.expect(r.plan(withVariables(builtin.Memory, others)).Text(), "!Blocked", "create Machine")
	overridden := withVariables(builtin.Memory, "kubeletConfig: {maxPods: 50}", "kubeletFlags: {max-pods: 60}")
	r.expect(r.plan(overridden).Text(), "!Blocked", "create Machine", "the flag max-pods of kubeletFlags overrides it")
}

func TestPlanWarnsOfFlagsInOwnClasses(t *testing.T) {
	class := files{}
	for _, object := range builtin.Objects("default", builtin.Memory) {
		if object.GetKind() == clusterv1.ClusterClassKind {
			object.SetName("own")
		}
		text, _ := object.MarshalJSON()
		class[object.GetKind()+"/"+object.GetName()] = string(text)
	}
	with := func(flags string) files {
		return class.with("Cluster/a", "own", withVariables("own", "kubeletFlags: "+flags)["Cluster/a"])
	}
	r := newRepository(t, class)
	r.commit(with("{max-pods: 60}"))
	r.expect(r.plan(with("{max-pods: 70}")).Warnings, `^\[\]$`)
	wrong := r.plan(with("{max-pods: hush}"))
	r.expect(wrong.Warnings, "Cluster default/a: KubeadmControlPlane .*max-pods: the value must be a whole number", "KubeadmConfigTemplate", "!hush")
	r.expect(wrong.Text(), "!Blocked", "create Machine")

	r.commit(with("{max-pod: 70}"))
	r.expect(r.condition(clusterv1.AvailableCondition), "Status:True")
	id := "DevMachineTemplate/" + builtin.Memory
	labeled := r.applied.with(id, "labeled", fmt.Sprintf(`{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate,
  metadata: {namespace: default, name: %s, labels: {a: b}}, spec: {template: {spec: {backend: {inMemory: {}}}}}}`, builtin.Memory))
	r.expect(r.plan(labeled).Warnings, "Cluster default/a: .*did you mean max-pods")

	unused := r.applied.with("KubeadmConfigTemplate/new", "new", `{apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate,
  metadata: {namespace: default, name: new}, spec: {template: {spec: {joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: --v, value: "2"}]}}}}}}`)
	r.expect(r.plan(unused).Warnings, "KubeadmConfigTemplate default/new: .*leading dashes", "!Cluster default/a")
}
