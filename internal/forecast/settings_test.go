// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestSettingsPrecedeTheFirstMachine(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: settingsControllers()})
	apply := func(name, fields string) {
		s.forceApply(t, fmt.Sprintf("{apiVersion: %s, kind: ClusterSettings, metadata: {namespace: default, name: %s}, spec: {className: %s, %s}}",
			configv1.GroupVersion, name, builtin.ContainersV1, fields))
		s.run(t)
	}
	apply("one", "addons: [storage]") // server-side apply would drop an emptied list of the type set
	apply("one", "addons: [], updateStrategy: InPlaceOnly")
	s.forceApply(t, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo}, spec: {topology: {version: v1.37.3,
  classRef: {name: slipway-containers-v1}, controlPlane: {replicas: 1}, workers: {machineDeployments: [{class: worker, name: a, replicas: 1}]}}}}`)
	apply("two", "addons: [metrics]")
	if got := fmt.Sprint(s.clusterObjects()[0].Status); !strings.Contains(got, "differ in addons") ||
		slices.ContainsFunc(s.machineObjects(), machines.IsControlPlane) {
		t.Fatalf("the conflict has not held the control plane: %s", got)
	}
	apply("two", "network: {policies: false}")
	cluster := s.clusterObjects()[0]
	if !meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.AvailableCondition) || len(addons.Selection(cluster)) > 0 ||
		cluster.Labels["cni"] != "default" || len(cluster.Spec.ClusterNetwork.Pods.CIDRBlocks) == 0 || strings.Contains(fmt.Sprint(cluster.Status), "differ") {
		t.Fatalf("got %v %v\n%s", cluster.Annotations, cluster.Status, s.Report(false).Text())
	}
	before := len(s.actions)
	apply("one", "updateStrategy: InPlaceIfPossible")
	for _, kind := range []schema.GroupKind{{Group: clusterGroup, Kind: "MachineDeployment"},
		{Group: "controlplane." + clusterGroup, Kind: "KubeadmControlPlane"}} {
		if strategy, err := inplace.StrategyOf(s.Store.All(kind)[0]); strategy != inplace.IfPossible {
			t.Errorf("%s has %s: %v", kind, strategy, err)
		}
	}
	if got := s.machineActionsSince(before); len(got) != 1 || !strings.Contains(got[0], "update") {
		t.Errorf("the plan of the change is %q", got)
	}
}

const earlierPatch, laterPatch = "v1.37.2", "v1.37.3"

func TestARevertTakesASettingBack(t *testing.T) {
	base := files{}.cluster("new", builtin.Containers, laterPatch, "").cluster("old", builtin.ContainersV1, laterPatch, "").
		settings("all", "clusterSelector: {}, addons: [storage]")
	r := newRepository(t, base)
	r.commit(base.settings("all", "clusterSelector: {}, addons: [storage], volumes: {allowOutage: true}"))
	r.expect(r.plan(base).Text(), `default/new: volumes.allowOutage: true -> unset \(default\)`, "default/old: volumes.allowOutage=true is kept")
	r.commit(base)
	r.expect(r.values("new"), "!allowOutage")
	r.expect(r.values("old"), "allowOutage:true")

	r.commit(base.settings("all", ""))
	r.expect(r.values("new"), `addons:storage,load-balancer,metrics \(ClusterClass/`)
	r.expect(r.remarks("old"), "addons=storage is kept")
	r.expect(r.states(), "^$")

	machines, rebased := r.machineNames(), r.applied.cluster("old", builtin.Containers, laterPatch, "")
	r.expect(r.plan(rebased).Text(), `default/old: addons: storage -> storage,load-balancer,metrics`, "!does not exist", "replaces no machine")
	r.commit(rebased)
	r.expect(r.machineNames(), regexp.QuoteMeta(fmt.Sprint(machines)))
	r.expect(r.values("old"), regexp.QuoteMeta(fmt.Sprint(r.values("new"))))
}

func TestARenameOfSettingsRemovesNothing(t *testing.T) {
	const spec = "clusterName: a, addons: [storage, metrics], updateStrategy: InPlaceOnly"
	r := newRepository(t, files{}.cluster("a", builtin.Memory, laterPatch, "").settings("before", spec))
	r.write("ClusterSettings/before", "")
	for range 5 {
		r.rounds(5)
		r.now = r.now.Add(time.Second)
	}
	r.expect(r.states(), "before-removed-.*RemovalStartsSoon")
	r.applied = r.applied.settings("before", "")
	since := len(r.actions)
	r.commit(r.applied.settings("after", spec))
	r.expect(r.actions[since:], "!default of")
	r.expect(r.states(), "^after .*Status:True[^\n]*\n$")
}

func TestOneCommitChangesStrategyAndVersion(t *testing.T) {
	fleet := func(version, strategy string) files {
		return files{}.cluster("a", builtin.Containers, version, "").cluster("b", builtin.Containers, version, "").
			settings("all", "clusterSelector: {}, rollout: {minHealthySeconds: 86400}, updateStrategy: "+strategy)
	}
	r := newRepository(t, fleet(earlierPatch, "Replace"))
	machines, next := r.machineNames(), fleet(laterPatch, "InPlaceOnly")
	r.expect(r.plan(next).Text(), "!create Machine", "!Not ready", "default/a, default/b: updateStrategy: Replace -> InPlaceOnly")
	r.commit(next)
	r.expect(r.machineNames(), regexp.QuoteMeta(fmt.Sprint(machines)))
	for _, machine := range r.machineObjects() {
		r.expect(machine.Spec.Version, laterPatch)
	}
}

func TestLateSafeDefaultsAreNoSuccess(t *testing.T) {
	r := newRepository(t, files{}.cluster("a", builtin.Memory, laterPatch, ""))
	next := r.applied.settings("late", "clusterName: a, safeDefaults: true")
	r.expect(r.plan(next).Text(), "Blocked WithoutEffect: .*Secrets are not encrypted")
	r.commit(next)
	r.expect(r.states(), "Status:False.*WithoutEffect")
	r.commit(next.settings("exception", "clusterName: a, priority: 1, safeDefaults: false")) // one advice
	r.expect(r.states(), "!Status:False")
	r.commit(next)
	r.commit(next.settings("late", "")) // the other
	r.expect(fmt.Sprint(r.values("a"), r.remarks("a"), r.settingOwners()), "!safeDefaults", "!FieldsIgnored")
}

func TestSettingsWithoutAClusterGetAWarning(t *testing.T) {
	r := newRepository(t, nil)
	next := files{}.cluster("eu-prod", builtin.Memory, laterPatch, "").settings("eu-prod", "clusterName: prod, addons: []").
		settings("fleet", "clusterSelector: {}, rollout: {changeFirst: stage=canry}")
	r.expect(r.plan(next).Warnings, "eu-prod: it selects no Cluster; did you mean clusterName: eu-prod", "fleet: no Cluster has the labels stage=canry")
}

func TestTwoClustersCannotShareAddresses(t *testing.T) {
	addresses := func(name, text string) string {
		return fmt.Sprintf("clusterName: %s, addons: [load-balancer], loadBalancer: {addresses: [%s]}", name, text)
	}
	base := files{}.cluster("a", builtin.Memory, laterPatch, "").cluster("b", builtin.Memory, laterPatch, "").settings("a", addresses("a", "10.0.0.8/29"))
	r := newRepository(t, base.settings("b", addresses("b", "10.0.0.15-10.0.0.20")))
	r.expect(r.states(), "a .*Status:True", "b .*overlaps the load balancer of Cluster default/a")
	r.expect(r.values("b"), "!loadBalancer")
	r.commit(base.settings("b", addresses("b", "10.0.0.16-10.0.0.20")))
	r.expect(r.states(), "!Status:False")
}
