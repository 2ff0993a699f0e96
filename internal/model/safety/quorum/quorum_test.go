// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestStopRefusal(t *testing.T) {
	// The first Machine is to stop. An e has a healthy member without an API server, an x an API server with an external etcd.
	for members, want := range map[string]string{
		"h": "only", "hh": "quorum", "hhh": "", "hhd": "quorum", "dhh": "", "dhd": "quorum", "nhn": "", "hhhhn": "", "hhhnd": "quorum",
		"hee": "API server", "xx": "", "xn": "API server",
	} {
		c := ControlPlane{Voters: len(members)}
		for i, letter := range members {
			vote := map[rune]Vote{'h': Healthy, 'e': Healthy, 'd': Doubtful, 'n': None, 'x': None}[letter]
			c.Members = append(c.Members, Member{Name: fmt.Sprint(i), Vote: vote, ServesAPI: letter == 'h' || letter == 'x'})
		}
		if got := c.StopRefusal("0"); !strings.Contains(got, want) || want == "" && got != "" || c.StopRefusal("worker") != "" {
			t.Errorf("%s: got %q, want %q", members, got, want)
		}
	}
}

func TestOnlyFailedHandoversCountAsAttempts(t *testing.T) {
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"hook": ""}}}
	machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.DeletingCondition, Reason: clusterv1.WaitingForPreTerminateHookReason}}
	h := Handover{Hook: "hook", Cluster: &clusterv1.Cluster{}, Machine: machine, Others: 2, Operation: hostcare.Withdraw{}, LastFailure: &plan.Failure{Count: 3}}
	if hold := h.Hold(); hold != nil {
		t.Errorf("failures of another action end the handover: %+v", hold)
	}
	h.LastFailure.Key = plan.KeyOf(plan.Operate{Operation: h.Operation})
	if hold := h.Hold(); hold == nil || len(hold.Actions) != 1 {
		t.Errorf("the hook stays after three attempts: %+v", hold)
	}
}
