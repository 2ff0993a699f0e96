// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestOutagesOfAddonsHaveCures(t *testing.T) {
	const (
		dns   = "DNS is down; coredns has 0 of 2 Pods ready: Pod kube-system/coredns-a on Node n: "
		agent = "slipway-network has 2 of 3 Pods ready: Pod kube-system/slipway-network-a on Node n: "
	)
	machine := clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "cp", Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}}
	machine.Spec.InfrastructureRef.Kind = "HostMachine"
	machine.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.NodeReadyCondition, "Ready", "")}
	for reason, cures := range map[string]map[string]string{
		addons.NotServingReason: {
			dns + "the Node does not report":                   "delete pod coredns-a --wait=false",
			"DNS is down; coredns is scaled to 0; other":       "scale deployment coredns --replicas=2",
			"DNS is down; the Service kube-dns does not exist": addons.ReinstallAnnotation + "=coredns",
			"DNS is down; the Service kube-dns selects no Pod": "set selector service kube-dns",
			"kube-proxy does not exist":                        addons.ReinstallAnnotation + "=kube-proxy",
			"kube-proxy selects no Node":                       "rollout undo daemonset kube-proxy",
			"slipway-network does not exist":                   `'jsonpath={.data.network\.yaml}' | kubectl --kubeconfig demo.kubeconfig apply -f -`,
		},
		addons.FailingReason: {
			"DNS is down; coredns has 0 of 2 Pods ready: exceeded quota":    "rollout restart deployment coredns",
			"kube-proxy has 2 of 3 Pods ready":                              "rollout restart daemonset kube-proxy",
			dns + "container coredns exits with code 1 (Error)":             "delete configmap coredns --ignore-not-found && kubectl annotate",
			dns + `MountVolume.SetUp failed: configmap "coredns" not found`: addons.ReinstallAnnotation + "=coredns",
		},
		addons.NetworkFailingReason: {
			agent + "Services fail: kube-proxy hangs":                                            "k8s-app=kube-proxy --field-selector spec.nodeName=n",
			agent + "DNS fails: the Service kube-dns at 10.96.0.10 does not answer":              "rollout restart deployment coredns",
			agent + "DNS fails: NetworkPolicy kube-system/deny admits no queries":                "admit-dns",
			agent + "Pods are cut off: the nftables chain ip filter FORWARD has the policy drop": "nft 'add chain ip filter FORWARD { policy accept; }'",
		},
	} {
		for message, cure := range cures {
			tree := clustertree.Tree{Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}, Machines: []clusterv1.Machine{machine}}
			tree.Cluster.Status.Conditions = []metav1.Condition{conditions.False(addons.ReadyCondition, reason, message)}
			if got := fmt.Sprint(Advisor{Tree: tree}.forAddons(diagnosis.AddonProblems(tree)[0])); !strings.Contains(got, cure) {
				t.Errorf("%s: %s", message, got)
			}
		}
	}
}
