// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustersettings"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestSettingsPrecedeTheFirstMachine(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: append(shippedControllers(), newController(clusterclass.Controller()),
		newController(clustertopology.Controller()),
		newController(clustersettings.Controller(true)), newController(clustersettings.ClusterController()))})
	apply := func(name, fields string) {
		s.forceApply(t, fmt.Sprintf("{apiVersion: %s, kind: ClusterSettings, metadata: {namespace: default, name: %s}, spec: {className: %s, %s}}",
			configv1.GroupVersion, name, builtin.Containers, fields))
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
