// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestDrainSparesTheLastPodOfDNS(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue}
	dns := func(name, node string, age time.Duration, conditions ...corev1.PodCondition) corev1.Pod {
		meta := metav1.ObjectMeta{Namespace: "kube-system", Name: name, UID: types.UID(name), Labels: addons.DNSPods, CreationTimestamp: metav1.NewTime(at.Add(-age))}
		return corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{NodeName: node}, Status: corev1.PodStatus{Conditions: conditions}}
	}
	deleted := dns("b", "here", time.Hour, ready)
	deleted.DeletionTimestamp = new(metav1.NewTime(at.Add(time.Second)))
	for name, test := range map[string]struct {
		other   corev1.Pod
		evicted string
	}{
		"both on the Node":   {dns("b", "here", time.Hour, ready), "b"},
		"no successor yet":   {deleted, ""},
		"successor starts":   {dns("b", "there", time.Second), ""},
		"successor serves":   {dns("b", "there", time.Second, ready), "a"},
		"successor is stuck": {dns("b", "there", dnsStartLimit), "a"},
		"the only Node":      {dns("b", "", time.Second, corev1.PodCondition{Reason: corev1.PodReasonUnschedulable}), "a"},
	} {
		drain := &Drain{DNS: []corev1.Pod{dns("a", "here", time.Hour, ready), test.other}}
		if drain.Pods = drain.DNS; test.other.Spec.NodeName != "here" {
			drain.Pods = drain.DNS[:1]
		}
		s := state{deleting: true, needsNodeCleanup: true}
		s.Now, s.Machine, s.Cluster = at, &clusterv1.Machine{}, &clusterv1.Cluster{}
		s.Node, s.Drain = plan.KnownValue(&corev1.Node{Spec: corev1.NodeSpec{Unschedulable: true}}, at), plan.KnownValue(drain, at)
		decided, done := drainNode(s)
		evicted := ""
		for _, action := range decided.Actions {
			evicted += action.Target().Name
		}
		if done || evicted != test.evicted {
			t.Errorf("%s: the drain evicts %q, want %q", name, evicted, test.evicted)
		}
	}
}
