// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
)

func beforeRollout(t *testing.T) (s Snapshot) {
	archive, err := txtar.ParseFile("testdata/rollout_surge.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(archive.Files[0].Data, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestMachineOfRemovedMemberStays(t *testing.T) {
	for _, step := range []string{"Joining", "Failed", "unreadable"} {
		s := beforeRollout(t)
		machine := s.Machines[0]
		machine.Annotations[healing.RecordAnnotation] = fmt.Sprintf(`{"id":1,"step":%q,"rebuild":true}`, step)
		s.Etcd.Value.Members = slices.DeleteFunc(s.Etcd.Value.Members, func(m etcd.Member) bool { return m.Name == machine.Status.NodeRef.Name })
		got := decideMachines(newState(s))
		if (got.Outcome.Reason == "RebuildingEtcdMember") == (step == "Failed") || strings.Contains(fmt.Sprint(got.Actions), "delete") {
			t.Errorf("%s: %s, %v", step, got.Outcome, got.Actions)
		}
		metav1.SetMetaDataAnnotation(&s.ControlPlane.ObjectMeta, inplace.StrategyAnnotation, string(inplace.Only))
		if m := newState(s).machine(machine.Name); !m.failedToJoin || !m.stays {
			t.Errorf("%s, in place: without a member %t, stays %t", step, m.failedToJoin, m.stays)
		}
	}
}

func TestStaleMirrorPodIsNotStarting(t *testing.T) {
	for taint, want := range map[string]string{"other": "has started, and is not ready", corev1.TaintNodeUnreachable: "kubelet has stopped reporting"} {
		s := newState(beforeRollout(t))
		machine := s.all[0]
		s.Workload.Value.Nodes[machine.Status.NodeRef.Name] = Node{Taints: []corev1.Taint{{Key: taint}}}
		s.Workload.Value.Pods[podName(etcdPod, machine.Machine)] = &corev1.PodStatus{Phase: "Running", ContainerStatuses: []corev1.ContainerStatus{{Ready: true}}}
		if got := podHealthyCondition(s, machine, etcdPod).Message; !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
