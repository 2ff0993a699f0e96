// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func demo() *clusterv1.Cluster {
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", Labels: map[string]string{"cni": "default"}}}
	cluster.Annotations = map[string]string{
		addons.SelectionAnnotation: "storage,load-balancer,metrics", addons.PoliciesAnnotation: "true", addons.AddressesAnnotation: "10.0.0.200-10.0.0.220",
	}
	cluster.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.slipway.dev", Kind: "HostCluster", Name: "demo"}
	cluster.Status.Initialization.ControlPlaneInitialized = new(true)
	return cluster
}

func readyNode(name, address string) corev1.Node {
	return corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: corev1.NodeStatus{
		Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(testTime)}},
		Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address}},
		Images:     []corev1.ContainerImage{{Names: []string{"pause"}}}, NodeInfo: corev1.NodeSystemInfo{KubeletVersion: "v1.36.1"},
	}}
}

func twoNodes() *Snapshot {
	return &Snapshot{Now: testTime, Cluster: demo(), Nodes: []corev1.Node{readyNode("a", "10.0.0.1"), readyNode("b", "10.0.1.1")}, Addons: map[string]Found{}}
}

// carryOut returns the objects that a plan applies to the workload cluster, and puts its effects into the snapshot.
func carryOut(s *Snapshot) (written []*unstructured.Unstructured) {
	for _, name := range due(*s) {
		s.Addons[name] = Found{Objects: s.Addons[name].Objects}
	}
	for _, action := range Plan(*s).Actions {
		if apply, ok := action.(plan.Apply); ok && apply.Cluster.Name == "" {
			maps.Copy(s.Cluster.Annotations, apply.Object.GetAnnotations())
		} else if ok {
			live, name := meta.AsPartialObjectMetadata(apply.Object), apply.Object.GetLabels()[addons.Label]
			live.Kind = apply.Object.GetKind()
			s.Addons[name] = Found{Objects: slices.Insert(s.Addons[name].Objects, 0, *live)}
			written = append(written, apply.Object)
		}
	}
	return written
}

func TestOnlyPoliciesPrecedeTheNodes(t *testing.T) {
	s := twoNodes()
	s.Cluster.Status.Workers = &clusterv1.WorkersStatus{DesiredReplicas: new(int32(3))}
	if written := carryOut(s); len(written) != len(parsed()[addons.Policies]) || len(carryOut(s)) > 0 {
		t.Errorf("the plan writes %d objects", len(written))
	}
	s.Now = s.Now.Add(2 * maxQueueTime)
	carryOut(s)
	for _, w := range addons.Workloads {
		if w.Of != "" && addons.ReportOf(s.Cluster).Runs(w, w.Of) && !slices.ContainsFunc(s.Addons[w.Of].Objects, func(o metav1.PartialObjectMetadata) bool {
			return o.Namespace == w.Namespace && o.Name == w.Name && runsPods(o.Kind) && w.DaemonSet == (o.Kind == "DaemonSet")
		}) {
			t.Errorf("AddonsReady would wait for %v forever", w)
		}
	}
}

func TestPodsRestartAfterTheLastNodeIsUpgraded(t *testing.T) {
	s := twoNodes()
	carryOut(s)
	for i, want := range []bool{false, true} {
		s.Nodes[i].Status.NodeInfo.KubeletVersion = "v1.37.1"
		if written := carryOut(s); len(written) > 0 != want {
			t.Errorf("after Node %d, the plan writes %d objects", i, len(written))
		}
	}
}

func TestOnlyNodesOfTheSubnetAnnounce(t *testing.T) {
	s := twoNodes()
	carryOut(s)
	s.Cluster.Annotations[addons.SubnetAnnotation] = "10.0.0.0/24"
	if written := carryOut(s); len(written) != 1 || !strings.Contains(fmt.Sprint(written[0]), "values:[a]") {
		t.Errorf("the plan writes %v", written)
	}
}

func TestRefusedAddonComesLast(t *testing.T) {
	s := twoNodes()
	s.LastFailure = &plan.Failure{Key: plan.ActionKey{Verb: "patch", Kind: "Namespace", Name: "slipway-storage", Cluster: "default/demo"}, Message: "denied"}
	written := carryOut(s)
	entry := addons.ReportOf(s.Cluster).Addons[addons.Storage]
	if written[len(written)-1].GetKind() != "StorageClass" || !strings.Contains(entry.Detail, "denied") {
		t.Errorf("the report has %v, and the last object is %v", entry, written[len(written)-1])
	}
}

func TestMovingClusterIsLeftAlone(t *testing.T) {
	s := twoNodes()
	if s.Cluster.Spec.Paused = new(true); len(carryOut(s)) > 0 {
		t.Error("the plan writes to a paused cluster")
	}
}

func restoreAt(step string) string { return fmt.Sprintf(`{"id":1,"step":%q}`, step) }

func TestWritesFollowARestore(t *testing.T) {
	for step, want := range map[string]bool{"Starting": false, "Done": true} {
		s := twoNodes()
		s.Cluster.Annotations[clusterv1.EtcdRestoreAnnotation] = restoreAt(step)
		if written := carryOut(s); len(written) > 0 != want {
			t.Errorf("at the step %s, the plan writes %d objects", step, len(written))
		}
	}
}

func TestMistypedSettingRemovesNothing(t *testing.T) {
	for _, annotation := range []string{"addons=storage,loadbalancer", "addons=Storage", "network-policies=True", "network-policies=ture"} {
		for _, keepsReport := range []bool{true, false} {
			s := twoNodes()
			carryOut(s)
			key, value, _ := strings.Cut(annotation, "=")
			if s.Cluster.Annotations["slipway.dev/"+key] = value; !keepsReport {
				delete(s.Cluster.Annotations, addons.ReportAnnotation)
			}
			for _, action := range Plan(*s).Actions {
				if action.Target().Cluster.Name != "" && (action.Verb() == "delete" || runsPods(action.Target().Kind)) {
					t.Errorf("%s: %s", annotation, action)
				}
			}
		}
	}
}

func TestAnotherProviderGetsNoPods(t *testing.T) {
	s := twoNodes()
	s.Cluster.Spec.InfrastructureRef.Kind = "AWSCluster"
	if written := carryOut(s); len(written) > 0 {
		t.Errorf("the plan writes %d objects", len(written))
	}
	report := addons.ReportOf(s.Cluster)
	if len(report.In(addons.Aside)) != len(addons.All) || !strings.Contains(report.Summary(), "HelmChartProxy") || Plan(*s).Outcome.Kind != plan.Converged {
		t.Errorf("the outcome is %v, and the report %v", Plan(*s).Outcome, report)
	}
	s.Nodes[0].Spec.ProviderID = "slipway://server/claim"
	if written := carryOut(s); len(written) == 0 {
		t.Error("Hosts in the cluster of another provider get no add-ons")
	}
}

func TestFirstWorkerOnAHostStartsTheAddons(t *testing.T) {
	s := twoNodes()
	s.Cluster.Status.Workers = &clusterv1.WorkersStatus{DesiredReplicas: new(int32(3))}
	s.Nodes[0].Spec.ProviderID, s.Nodes[0].Labels = "slipway://server/claim", map[string]string{controlPlaneLabel: ""}
	if nodesHaveStarted(*s) {
		t.Error("the Pods would all start on the control plane")
	}
	if s.Nodes[1].Spec.ProviderID = "slipway://worker/claim"; !nodesHaveStarted(*s) {
		t.Error("a slow host holds the add-ons back")
	}
}

func TestGroundworkPrecedesTheNodes(t *testing.T) {
	for name, test := range map[string]struct {
		found Found
		want  bool
	}{"new": {Found{FreshKey: "key"}, true}, "rival": {Found{Rival: "another"}, false}, "no image": {Found{MissingImage: "none"}, false}} {
		s := twoNodes()
		s.Cluster.Status.Workers = &clusterv1.WorkersStatus{DesiredReplicas: new(int32(3))}
		carryOut(s)
		carryOut(s)
		s.Queued = map[string]Found{addons.LoadBalancer: test.found}
		actions, kinds := Plan(*s).Actions, map[string]bool{}
		for _, action := range actions {
			kinds[action.Target().Kind] = true
		}
		// A write of the Cluster would report the add-on as begun.
		if kinds["Secret"] != test.want || kinds[addons.CRDKind.Kind] != test.want || kinds["DaemonSet"] || kinds["Deployment"] || kinds["Cluster"] {
			t.Errorf("%s: the plan writes %v", name, kinds)
		}
		if test.want && len(plan.FirstGroup(actions))+len(plan.FirstGroup(actions[len(plan.FirstGroup(actions)):])) != len(actions) {
			t.Errorf("%s: the %d writes are more than two groups", name, len(actions))
		}
	}
}
