// SPDX-License-Identifier: Apache-2.0

package rebooting

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// blockedRun is a Cluster with a Machine whose drain is blocked. Another host reboots until busyUntil.
type blockedRun struct {
	client.Reader
	busyUntil time.Time
}

func (b blockedRun) Get(_ context.Context, _ client.ObjectKey, cluster client.Object, _ ...client.GetOption) error {
	run := hostcare.Run{ID: "run"}
	if time.Now().After(b.busyUntil) {
		run.Waiting = "the reboot of Machine a has to wait"
	}
	cluster.SetAnnotations(map[string]string{hostcare.RequestAnnotation: records.Encode(run)})
	return nil
}

func (blockedRun) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*clusterv1.MachineList).Items = []clusterv1.Machine{*blockedMachine()}
	return nil
}

func blockedMachine() *clusterv1.Machine {
	record := hostcare.Record{Step: hostcare.Waiting, Run: "run", Blocked: true}
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "a", Annotations: map[string]string{hostcare.RecordAnnotation: records.Encode(record)}}}
	machine.Status.Conditions = []metav1.Condition{outcomes.New("machine", outcomes.Blocked, facts.Subject{}, drains.BlockedReason, "the choices").Condition}
	return machine
}

func TestBlockedDrainEndsTheWaitAfterTheOtherHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := blockedRun{busyUntil: time.Now().Add(5 * time.Minute)}
		err := Wait(t.Context(), cluster, &clusterv1.Cluster{}, "run", time.Hour, nil)
		if late := time.Since(cluster.busyUntil); err == nil || !strings.HasSuffix(err.Error(), "the choices") || late < blockGrace || late > time.Minute {
			t.Errorf("got %v, %s after the other hosts", err, late)
		}
	})
}

func TestPassingBlockEndsNoWait(t *testing.T) {
	var drain BlockedDrain
	for i, machine := range []*clusterv1.Machine{blockedMachine(), {}, blockedMachine()} {
		if err := drain.Check(time.Unix(0, 0).Add(time.Duration(i)*blockGrace), machine); err != nil {
			t.Errorf("check %d: %v", i, err)
		}
	}
}
