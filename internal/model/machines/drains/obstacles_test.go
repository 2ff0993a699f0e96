// SPDX-License-Identifier: Apache-2.0

package drains

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// scene has the Pods web-0 and web-1 on Node a, a budget that needs one of them, and the free Node b.
type scene struct {
	Drain
	pods   []*corev1.Pod
	other  *corev1.Node
	budget *policyv1.PodDisruptionBudget
}

func webPod(name, node string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{"app": "web"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Controller: new(true)}}},
		Spec:   corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{}}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
	}
}

func newScene() *scene {
	never := func(*corev1.Pod) bool { return false }
	s := &scene{pods: []*corev1.Pod{webPod("web-0", "a"), webPod("web-1", "a")}}
	s.Drain = Drain{Now: time.Unix(1e9, 0), Node: "a", Leaving: s.pods, Pinned: never, Stays: never, Budgets: []policyv1.PodDisruptionBudget{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
		Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}},
	}}}
	s.Around.Nodes = []corev1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "a"}}, {
		ObjectMeta: metav1.ObjectMeta{Name: "b", Labels: map[string]string{corev1.LabelHostname: "b"}},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}}
	s.other, s.budget = &s.Around.Nodes[1], &s.Budgets[0]
	s.counts(2, 2, 1)
	return s
}

func (s *scene) counts(expected, healthy, desired int32) {
	s.budget.Status = policyv1.PodDisruptionBudgetStatus{
		ExpectedPods: expected, CurrentHealthy: healthy, DesiredHealthy: desired, DisruptionsAllowed: max(healthy-desired, 0),
	}
}

func (s *scene) each(change func(*corev1.Pod)) {
	for _, pod := range s.pods {
		change(pod)
	}
}

func (s *scene) alone() { s.Around.Nodes = s.Around.Nodes[:1] }

func (s *scene) cordon(by string) {
	s.other.Spec.Unschedulable, s.other.Annotations = true, map[string]string{inplace.CordonAnnotation: by}
}

// withResident gives the Pods and a third one on Node b the same property.
func (s *scene) withResident(change func(*corev1.Pod)) {
	resident := webPod("other", "b")
	resident.Labels = map[string]string{"app": "other"}
	change(resident)
	s.each(change)
	s.Around.Pods = append(s.Around.Pods, *resident)
}

func (s *scene) crowd() {
	s.other.Status.Allocatable = corev1.ResourceList{"cpu": resource.MustParse("3")}
	s.withResident(func(pod *corev1.Pod) {
		pod.Spec.Containers[0].Resources.Requests = corev1.ResourceList{"cpu": resource.MustParse("2")}
	})
}

func avoid(pod *corev1.Pod) {
	pod.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
		{TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{}},
	}}}
}

func unready(pod *corev1.Pod) { pod.Status.Conditions = nil }

func (s *scene) expect(t *testing.T, name, want, message string) {
	t.Helper()
	var got, messages []string
	for _, obstacle := range s.Obstacles() {
		got = append(got, fmt.Sprint(obstacle.Pod.Name, " ", []string{"lasting", "brief", "cordon", "drain"}[obstacle.Kind]))
		messages = append(messages, obstacle.Message)
	}
	if strings.Join(got, ", ") != want || !strings.Contains(strings.Join(messages, "\n"), message) {
		t.Errorf("%s: got %q with %q; want %q with %q", name, got, messages, want, message)
	}
	// The Machine's controller reads the other Nodes only for a drain that has obstacles without them.
	if s.Around = (Around{}); len(s.Obstacles()) == 0 && len(got) > 0 {
		t.Errorf("%s: there is no obstacle without other Nodes", name)
	}
}

func TestPlacesOfEvictedPods(t *testing.T) {
	const stuck, waits = "web-1 lasting", "web-1 brief"
	taint := func(key string) func(*scene) {
		return func(s *scene) { s.other.Spec.Taints = []corev1.Taint{{Key: key, Effect: corev1.TaintEffectNoSchedule}} }
	}
	for name, test := range map[string]struct {
		change        func(*scene)
		want, message string
	}{
		"another Node":    {func(*scene) {}, "", ""},
		"the only Node":   {(*scene).alone, stuck, "no other Node"},
		"all may be down": {func(s *scene) { s.alone(); s.counts(2, 2, 0) }, "", ""},
		"a third replica": {func(s *scene) { s.alone(); s.counts(3, 3, 1) }, "", ""},
		"a taint":         {taint("gpu"), stuck, "b has the taint gpu"},
		"a full disk":     {taint(corev1.TaintNodeDiskPressure), waits, ""},
		"a toleration": {func(s *scene) {
			taint("gpu")(s)
			s.each(func(pod *corev1.Pod) {
				pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
			})
		}, "", ""},
		"a selector":    {func(s *scene) { s.pods[0].Spec.NodeSelector = map[string]string{"disk": "ssd"} }, stuck, "node selector"},
		"anti-affinity": {func(s *scene) { s.withResident(avoid) }, stuck, "anti-affinity with Pod other"},
		"room for one":  {func(s *scene) { s.each(avoid) }, "", ""},
		"a hostPort": {func(s *scene) {
			s.withResident(func(p *corev1.Pod) { p.Spec.Containers[0].Ports = []corev1.ContainerPort{{HostPort: 80}} })
		}, stuck, "80"},
		"a full Node":      {(*scene).crowd, stuck, "too little cpu"},
		"preemption":       {func(s *scene) { s.crowd(); s.pods[0].Spec.Priority = new(int32(1)) }, "", ""},
		"a local volume":   {func(s *scene) { s.Pinned = func(*corev1.Pod) bool { return true } }, stuck, "has a volume on this Node"},
		"it may stay":      {func(s *scene) { s.alone(); s.Stays = func(*corev1.Pod) bool { return true } }, "", ""},
		"no controller":    {func(s *scene) { s.pods[0].OwnerReferences = nil }, stuck, "nothing would create Pod web-0"},
		"a user's cordon":  {func(s *scene) { s.cordon("") }, stuck, "b is cordoned"},
		"a maintenance":    {func(s *scene) { s.cordon(hostcare.MaintenanceReason) }, stuck, "b is cordoned"},
		"another reboot":   {func(s *scene) { s.cordon(hostcare.RebootingReason) }, waits, ""},
		"a Node is down":   {func(s *scene) { s.other.Status.Conditions = nil }, waits, ""},
		"a Machine starts": {func(s *scene) { s.alone(); s.Around.Joining = true }, waits, ""},
		"an autoscaler":    {func(s *scene) { s.alone(); s.Around.Autoscaled = true }, "", ""},
		"the drain has begun": {func(s *scene) {
			s.alone()
			s.counts(2, 1, 1)
			s.Leaving, s.Around.Pods = s.pods[1:], []corev1.Pod{*webPod("web-2", "")}
		}, stuck, "no other Node"},
	} {
		s := newScene()
		test.change(s)
		s.expect(t, name, test.want, test.message)
	}
}

func TestKindsOfBudgets(t *testing.T) {
	both := func(kind string) string { return "web-0 " + kind + ", web-1 " + kind }
	owned := func(s *scene) { s.counts(2, 2, 2); s.budget.OwnerReferences = []metav1.OwnerReference{{}} }
	for name, test := range map[string]struct {
		change        func(*scene)
		want, message string
	}{
		"no room":          {func(s *scene) { s.counts(2, 2, 2) }, both("lasting"), "never allows"},
		"two budgets":      {func(s *scene) { s.Budgets = append(s.Budgets, *s.budget) }, both("lasting"), "more than one"},
		"a replica starts": {func(s *scene) { s.counts(3, 2, 2) }, both("brief"), "has 2"},
		"a new budget":     {func(s *scene) { s.budget.Generation = 1 }, both("brief"), "not computed"},
		"a StatefulSet replaces a Pod": {func(s *scene) {
			s.counts(2, 2, 2)
			s.budget.Status.Conditions = []metav1.Condition{{Type: policyv1.DisruptionAllowedCondition, LastTransitionTime: metav1.NewTime(s.Now)}}
		}, both("brief"), ""},
		"both have failed": {func(s *scene) { s.each(unready); s.counts(2, 0, 1) }, both("brief"), "AlwaysAllow"},
		"which may leave": {func(s *scene) {
			s.each(unready)
			s.counts(2, 0, 2)
			s.budget.Spec.UnhealthyPodEvictionPolicy = new(policyv1.AlwaysAllow)
		}, "", ""},
		"one may work elsewhere": {func(s *scene) { unready(s.pods[1]); s.counts(2, 1, 1) }, "", ""},
		"but has no Node":        {func(s *scene) { unready(s.pods[1]); s.counts(2, 1, 1); s.alone() }, "web-0 lasting", "no other Node"},
		"an owner":               {owned, both("cordon"), ""},
		"an owner and one Node":  {func(s *scene) { owned(s); s.alone() }, both("lasting"), ""},
		"Pods of an operator": {func(s *scene) {
			s.counts(2, 2, 2)
			s.each(func(pod *corev1.Pod) { pod.OwnerReferences[0].APIVersion = "storage.example/v1" })
		}, both("drain"), ""},
		"a rule waits for a server": {func(s *scene) {
			s.Leaving, s.Completing, s.pods[1].Spec.RestartPolicy = nil, s.pods, corev1.RestartPolicyAlways
		}, "web-1 lasting", "restartPolicy Always"},
	} {
		s := newScene()
		test.change(s)
		s.expect(t, name, test.want, test.message)
	}
}
