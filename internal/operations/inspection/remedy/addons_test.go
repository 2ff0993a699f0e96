// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestOutagesOfAddonsHaveCures(t *testing.T) {
	dns := func(trouble addons.Trouble) addons.View {
		return addons.View{Addons: []addons.Addon{{Name: addons.CoreDNS, Desired: 2, Trouble: trouble}}}
	}
	agent := func(answer string) addons.View {
		trouble := addons.Trouble{Pod: "slipway-network-a", Node: "n"}.WithAnswer(answer)
		return addons.View{DNSServed: true, Addons: []addons.Addon{{Name: addons.Network, Desired: 3, Ready: 2, Trouble: trouble}, {Name: addons.KubeProxy}}}
	}
	served := func(list ...addons.Addon) addons.View { return addons.View{DNSServed: true, Addons: list} }
	const pod, reinstall = "coredns-a", addons.ReinstallAnnotation
	network, proxy, coreDNS := addons.Addon{Name: addons.Network}, addons.Addon{Name: addons.KubeProxy}, []addons.Addon{{Name: addons.CoreDNS}}
	unmounted := addons.KubeletFault(pod, `MountVolume.SetUp failed: configmap "coredns" not found`)
	machine := clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "cp", Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}}
	machine.Spec.InfrastructureRef.Kind = "HostMachine"
	machine.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.NodeReadyCondition, "Ready", "")}
	for _, c := range []struct {
		view addons.View
		cure string
	}{
		{dns(addons.Trouble{Pod: pod, Node: "n", NodeSilent: true}), "delete pod coredns-a --wait=false"},
		{addons.View{Addons: []addons.Addon{{Name: addons.CoreDNS, Absence: addons.ScaledToZero}}}, "scale deployment coredns --replicas=2"},
		{addons.View{Addons: coreDNS, DNSAbsence: addons.Deleted}, reinstall + "=coredns"},
		{addons.View{Addons: coreDNS, DNSAbsence: addons.OfNoPod}, "set selector service kube-dns"},
		{served(network), reinstall + "=kube-proxy"},
		{served(network, addons.Addon{Name: addons.KubeProxy, Absence: addons.OnNoNode}), "rollout undo daemonset kube-proxy"},
		{
			addons.View{DNSServed: true, NetworkDeleted: true, Addons: []addons.Addon{proxy}},
			`'jsonpath={.data.network\.yaml}' | kubectl --kubeconfig demo.kubeconfig apply -f -`,
		},
		{dns(addons.Trouble{Cause: "exceeded quota"}), "rollout restart deployment coredns"},
		{served(addons.Addon{Name: addons.KubeProxy, Desired: 1, Trouble: addons.Trouble{Cause: "denied"}}), "rollout restart daemonset kube-proxy"},
		{dns(addons.Trouble{Pod: pod, Node: "n", Cause: "x", Fault: addons.Exits}), "delete configmap coredns --ignore-not-found && kubectl annotate"},
		{dns(addons.Trouble{Pod: pod, Node: "n", Cause: "x", Fault: unmounted}), reinstall + "=coredns"},
		{agent("Pods are cut off: no other node answers on UDP port 8484: allow it"), "allow UDP port 8484 in both directions between Node n"},
		{agent("Services fail: kube-proxy hangs"), "k8s-app=kube-proxy --field-selector spec.nodeName=n"},
		{agent("DNS fails: the Service kube-dns at 10.96.0.10 does not answer"), "rollout restart deployment coredns"},
		{agent("DNS fails: NetworkPolicy kube-system/deny admits no queries"), "admit-dns"},
		{agent("Pods are cut off: the nftables chain ip filter FORWARD has the policy drop"), "nft 'add chain ip filter FORWARD { policy accept; }'"},
		{agent("Pods are cut off: the route fd00:1::/64 of another program discards their packets"), "ip route flush exact fd00:1::/64"},
	} {
		tree := clustertree.Tree{Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}, Machines: []clusterv1.Machine{machine}}
		c.view.Read = true
		tree.Cluster.Status.Conditions, _ = c.view.Conditions(addons.Circumstances{Now: time.Now(), Expected: addons.Names})
		tree.Cluster.Status.Conditions[0].Message = "" // the facts alone select the cure
		if got := fmt.Sprint(Advisor{Tree: tree}.forAddons(diagnosis.AddonProblems(tree)[0])); !strings.Contains(got, c.cure) {
			t.Errorf("%v: want %s in %s", tree.Cluster.Status.Conditions, c.cure, got)
		}
	}
}

func TestOnlyMissingImagesOfEncryptionAreDelivered(t *testing.T) {
	for _, noImage := range []bool{false, true} {
		cluster := &metav1.ObjectMeta{Name: "demo", Annotations: map[string]string{}}
		entries := map[string]addons.Entry{addons.Encryption: {State: addons.Lacking, NoImage: noImage}}
		cluster.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(cluster), Addons: entries}.Encode()
		if notes := AddonNotes(cluster); len(notes) != 1 || strings.Contains(notes[0], "slipway addons enable") != noImage {
			t.Errorf("without an image: %t, notes: %q", noImage, notes)
		}
	}
}

func TestTheCommandForALoadBalancerGivesAddresses(t *testing.T) {
	const selected, addresses = "addons=load-balancer ClusterSettings/a\n", "loadBalancer.addresses=10.0.0.1 ClusterSettings/a\n"
	for _, test := range []struct {
		annotations map[string]string
		hasCommand  bool
	}{
		{map[string]string{addons.SelectionAnnotation: addons.LoadBalancer}, true},
		{map[string]string{keys.AppliedAnnotation: selected, addons.AddressesAnnotation: "wrong"}, true},
		{map[string]string{keys.AppliedAnnotation: selected}, false},
		{map[string]string{keys.AppliedAnnotation: addresses, addons.SelectionAnnotation: addons.LoadBalancer}, false},
	} {
		cluster := &metav1.ObjectMeta{Name: "demo", Annotations: test.annotations}
		entries := map[string]addons.Entry{addons.LoadBalancer: {State: addons.Lacking}}
		cluster.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(cluster), Addons: entries}.Encode()
		notes := strings.Join(AddonNotes(cluster), "\n")
		if notes == "" || strings.Contains(notes, "addons enable") != test.hasCommand || strings.Contains(notes, "--load-balancer-addresses") != test.hasCommand {
			t.Errorf("%v: got %q", test.annotations, notes)
		}
	}
}
