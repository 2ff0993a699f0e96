// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// crowded is a cluster after its second control plane has joined.
func crowded() *Snapshot {
	const role = "node-role.kubernetes.io/control-plane"
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "kube-system", Name: name, Labels: addons.DNSPods, Annotations: map[string]string{"revision": "1"}}
	}
	spec := corev1.PodSpec{
		Affinity: &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{}}, Containers: []corev1.Container{{Name: "a", Image: "a"}},
		Tolerations: []corev1.Toleration{{Key: role, Effect: corev1.TaintEffectNoSchedule}},
	}
	s := &Snapshot{Now: time.Unix(1e9, 0), Cluster: &clusterv1.Cluster{}, Set: &appsv1.ReplicaSet{ObjectMeta: named("coredns-1"), Spec: appsv1.ReplicaSetSpec{
		Replicas: new(int32(2)), Selector: &metav1.LabelSelector{MatchLabels: addons.DNSPods}, Template: corev1.PodTemplateSpec{ObjectMeta: named(""), Spec: spec},
	}}}
	spec.NodeName = "a"
	for _, name := range []string{"a", "b"} {
		node, pod := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}, corev1.Pod{ObjectMeta: named("dns-" + name), Spec: *spec.DeepCopy()}
		node.Spec = corev1.NodeSpec{ProviderID: "test://" + name, Taints: []corev1.Taint{{Key: role, Effect: corev1.TaintEffectNoSchedule}}}
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		s.Nodes, s.Pods = append(s.Nodes, node), append(s.Pods, pod)
	}
	return s
}

// carryOut plays a scheduler that chooses the same Node again.
func carryOut(s *Snapshot) (evicted string) {
	for _, action := range Plan(*s).Actions {
		if patch, ok := action.(plan.Patch); ok {
			s.Set.Annotations[attemptsAnnotation], _ = patch.Operations[len(patch.Operations)-1].Value.(string)
		} else {
			evicted += action.Target().Name
		}
	}
	return evicted
}

func TestWhichPodMoves(t *testing.T) {
	avoided := []corev1.Taint{{Key: "a", Effect: corev1.TaintEffectPreferNoSchedule}}
	budgets := make([]policyv1.PodDisruptionBudget, 1)
	budgets[0].Name, budgets[0].Spec.Selector = "a", &metav1.LabelSelector{}
	for name, test := range map[string]struct {
		change func(*Snapshot)
		want   string
	}{
		"after a join":      {func(*Snapshot) {}, "dns-b"},
		"without workers":   {func(s *Snapshot) { s.Nodes[0].Spec.Taints, s.Nodes[1].Spec.Taints = avoided, avoided }, "dns-b"},
		"only one serves":   {func(s *Snapshot) { s.Pods[0].Status.Conditions = nil }, "dns-a"},
		"spread":            {func(s *Snapshot) { s.Pods[0].Spec.NodeName = "b" }, ""},
		"one is missing":    {func(s *Snapshot) { s.Pods = s.Pods[:1] }, ""},
		"one replica":       {func(s *Snapshot) { s.Pods, *s.Set.Spec.Replicas = s.Pods[:1], 1 }, ""},
		"drain":             {func(s *Snapshot) { s.Nodes[0].Spec.Unschedulable = true }, ""},
		"other is cordoned": {func(s *Snapshot) { s.Nodes[1].Spec.Unschedulable = true }, ""},
		"other is down":     {func(s *Snapshot) { s.Nodes[1].Status.Conditions = nil }, ""},
		"other is tainted":  {func(s *Snapshot) { s.Nodes[1].Spec.Taints[0].Key = "gpu" }, ""},
		"other is avoided":  {func(s *Snapshot) { s.Nodes[1].Spec.Taints = avoided }, ""},
		"user's selector":   {func(s *Snapshot) { s.Set.Spec.Template.Spec.NodeSelector = map[string]string{"a": "b"} }, ""},
		"rule is removed":   {func(s *Snapshot) { s.Set.Spec.Template.Spec.Affinity = nil }, ""},
		"user's budget":     {func(s *Snapshot) { s.Budgets = budgets }, ""},
	} {
		s := crowded()
		if test.change(s); test.want == "" && len(Plan(*s).Actions) > 0 || carryOut(s) != test.want {
			t.Errorf("%s: the plan does not evict exactly %q", name, test.want)
		}
	}
}

func TestEvictionsEndUntilSomethingChanges(t *testing.T) {
	s := crowded()
	expect := func(when string, want int) {
		count := 0
		for range 100 {
			if s.Now = s.Now.Add(time.Minute); carryOut(s) != "" {
				count++
			}
		}
		if count != want || len(Plan(*s).Actions) > 0 {
			t.Errorf("%s: %d evictions, want %d and then no write", when, count, want)
		}
	}
	expect("at first", 3)
	s.Nodes[1].Status.NodeInfo.BootID = "2"
	expect("after a reboot", 3)
	s.Pods[0].Spec.NodeName = "b"
	expect("spread", 0)
	s.Pods[0].Spec.NodeName = "a"
	expect("after a drain", 3)
}

func TestOnlyANewCoreDNSGetsAQuickProbe(t *testing.T) {
	for name, change := range map[string]func(*appsv1.Deployment){
		"new":         func(*appsv1.Deployment) {},
		"old":         func(d *appsv1.Deployment) { d.CreationTimestamp.Time = d.CreationTimestamp.Add(-time.Hour) },
		"edited":      func(d *appsv1.Deployment) { d.Generation = 2 },
		"other probe": func(d *appsv1.Deployment) { d.Spec.Template.Spec.Containers[0].ReadinessProbe.PeriodSeconds = 5 },
		"no probe":    func(d *appsv1.Deployment) { d.Spec.Template.Spec.Containers[0].ReadinessProbe = nil },
	} {
		s := Snapshot{Now: time.Unix(1e9, 0), Cluster: &clusterv1.Cluster{}, Deployment: &appsv1.Deployment{}}
		s.Deployment.Generation, s.Deployment.CreationTimestamp.Time = 1, s.Now
		s.Deployment.Spec.Template.Spec.Containers = []corev1.Container{{ReadinessProbe: &corev1.Probe{PeriodSeconds: 10, FailureThreshold: 3}}}
		change(s.Deployment)
		if actions := Plan(s).Actions; len(actions) > 0 != (name == "new") {
			t.Errorf("%s: the actions are %v", name, actions)
		}
	}
}
