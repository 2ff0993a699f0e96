// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestRefusedServiceIsAFinding(t *testing.T) {
	for _, warning := range []string{"", "Service shop/git gets no address"} {
		cluster := &clusterv1.Cluster{}
		cluster.Annotations = map[string]string{addons.SelectionAnnotation: addons.LoadBalancer}
		entries := map[string]addons.Entry{addons.LoadBalancer: {State: addons.Installed, Warning: warning}}
		cluster.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(cluster), Addons: entries}.Encode()
		found := Findings(clustertree.Tree{Cluster: cluster}, clustertree.OfCluster(cluster))
		if slices.ContainsFunc(found, func(f Finding) bool {
			return f.Level == Warning && f.Condition.Reason == ServiceRefusedReason && f.Condition.Message == warning
		}) != (warning != "") {
			t.Errorf("with the warning %q, the findings are %v", warning, found)
		}
	}
}

func TestPodsOfANewNodeAreANormalStep(t *testing.T) {
	now, cluster := time.Now(), &clusterv1.Cluster{}
	starting := conditions.False(addons.ReadyCondition, addons.StartingReason, "")
	starting.LastTransitionTime = metav1.NewTime(now)
	cluster.Status.Conditions = []metav1.Condition{starting}
	tree := clustertree.Tree{Cluster: cluster, Now: now}
	if until := OrdinaryUntil(tree, AddonProblems(tree)[0]); !until.After(now) || until.After(now.Add(addons.QuietPeriod)) {
		t.Errorf("the start is normal for %s", until.Sub(now))
	}
}

func TestHeldNodeIsExplainedByItsAgent(t *testing.T) {
	const answer = "Pods are cut off: no other node answers on UDP port 8483: allow it"
	now, cluster, machine := time.Now(), &clusterv1.Cluster{}, clusterv1.Machine{}
	trouble := addons.Trouble{Pod: "slipway-network-a", Node: "new"}.WithAnswer(answer)
	view := addons.View{Read: true, DNSServed: true, Addons: []addons.Addon{{Name: addons.Network, Desired: 2, Ready: 1, Trouble: trouble}}}
	cluster.Status.Conditions, _ = view.Conditions(addons.Circumstances{Now: now, NotReadySince: now})
	cluster.Status.Conditions = append(cluster.Status.Conditions, conditions.False(clusterv1.AvailableCondition, clusterv1.NotAvailableReason, ""))
	machine.Name, machine.Status.NodeRef.Name = "worker", "new"
	machine.Status.Conditions = []metav1.Condition{
		conditions.False(clusterv1.ReadyCondition, clusterv1.NotReadyReason, ""),
		conditions.False(clusterv1.NodeHealthyCondition, nodestart.NoNetworkReason, "Node new waits for a Pod network"),
		nodestart.Network.Condition(facts.Subject{Kind: "Pod", Namespace: "kube-system", Name: trouble.Pod}, string(addons.Unready)),
	}
	tree := clustertree.Tree{Cluster: cluster, Machines: []clusterv1.Machine{machine}, Now: now}
	for _, start := range []clustertree.Object{clustertree.OfCluster(cluster), clustertree.OfMachine(machine)} {
		if root := RootCause(tree, start).root(); !strings.Contains(root.Condition.Message, answer) {
			t.Errorf("the root cause for the %s is %+v", start.Kind, root.Condition)
		}
		if found := Findings(tree, start); len(found) == 0 || !strings.Contains(found[0].Condition.Message, answer) {
			t.Errorf("the findings for the %s are %v", start.Kind, found)
		}
	}
}
