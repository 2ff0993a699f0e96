// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func TestAdmissionIsProbedOnlyOnSuspicion(t *testing.T) {
	machine := &clusterv1.Machine{}
	machine.Status.NodeRef.Name, machine.Status.Conditions = "a", []metav1.Condition{conditions.True(clusterv1.ReadyCondition, "", "")}
	s := Snapshot{Cluster: &clusterv1.Cluster{}, Machines: []*clusterv1.Machine{machine}, Addons: &addons.View{}}
	expect := func(when string, suspected bool, reported int) {
		t.Helper()
		s.Cluster.Status.Conditions = admissionCondition(state{Snapshot: s})
		if mayLackPods(s) != suspected || len(s.Cluster.Status.Conditions) != reported {
			t.Errorf("%s: suspected %t, reported %v", when, mayLackPods(s), s.Cluster.Status.Conditions)
		}
	}
	expect("settled", false, 0)
	s.Addons.Addons = []addons.Addon{{Desired: 1}}
	expect("an add-on lacks a Pod", true, 0)
	s.Addons.Addons, s.Webhook = nil, &podadmission.Webhook{Name: "pods.example.com"}
	expect("refused", true, 2)
	s.Webhook = nil
	expect("after a restart", true, 2)
	s.Webhook = &podadmission.Webhook{}
	expect("admitted again", false, 0)
	machine.Annotations = map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"Verifying"}`}
	expect("during an update in place", true, 0)
	machine.Annotations = nil
	missing := conditions.False(controlplanev1.SchedulerPodHealthyCondition, controlplanev1.DoesNotExistReason, "")
	machine.Status.Conditions = append(machine.Status.Conditions, missing)
	expect("a mirror Pod is missing", true, 0)
	machine.Status.Conditions = nil
	expect("a Machine is not ready", true, 0)
}
