// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestBetweenWindows(t *testing.T) {
	plantest.BetweenWindows(t, Plan, func(s *Snapshot) (*windows.Gate, time.Time) { return &s.Gate, s.Now }, map[string]string{
		"config_and_template_change": plantest.Held,
		"rollout_without_surge":      plantest.Held,
		// The Machines get their condition UpToDate, and no successor.
		"care_waits_for_rollout": "Acting UpdatingMachines",
		"rollout_after":          "Acting UpdatingMachines",
		"rollout_after_moved":    "Acting UpdatingMachines",
		"rollout_surge":          "Acting UpdatingMachines",
	})
}

func TestNoMachineIsDeletedForASuccessorThatWouldBeRefused(t *testing.T) {
	for _, closed := range []bool{false, true} {
		s := plantest.Load[Snapshot](t, "care_quota_too_low")
		s.Gate = windows.Gate{Closed: closed, Opens: s.Now.Add(time.Hour)}
		withoutSurge := newState(s)
		withoutSurge.maxSurge = 0
		if got := decideMachines(withoutSurge); got.Outcome.Reason != "InvalidSpec" || len(got.Actions) > 0 {
			t.Errorf("closed %t: %s %v", closed, got.Outcome, got.Actions)
		}
	}
}

func TestOnlyNearlyExpiredCertificatesPassTheGate(t *testing.T) {
	for days, want := range map[time.Duration]plan.OutcomeKind{29: plan.Acting, 31: plan.Waiting} {
		s := plantest.Load[Snapshot](t, "three_converged")
		s.Gate = windows.Gate{Closed: true, Opens: s.Now.Add(time.Hour)}
		s.ControlPlane.Spec.Rollout.Before.CertificatesExpiryDays = 60
		metav1.SetMetaDataAnnotation(&s.Machines[1].ObjectMeta, clusterv1.MachineCertificatesExpiryDateAnnotation, s.Now.Add(days*day).Format(time.RFC3339))
		if got := decideMachines(newState(s)).Outcome; got.Kind != want {
			t.Errorf("%d days before the expiry: %s, want %s", days, got, want)
		}
	}
}

func TestMaximumAge(t *testing.T) {
	for _, c := range []struct {
		gate     windows.Gate
		strategy inplace.Strategy
		actions  int
	}{
		{windows.Gate{MaxAge: day}, inplace.Replace, 1},
		{windows.Gate{MaxAge: day}, inplace.IfPossible, 1},
		{windows.Gate{MaxAge: day}, inplace.Only, 0},
		{windows.Gate{MaxAge: day, Closed: true}, inplace.Replace, 0},
		{windows.Gate{MaxAge: 3 * day}, inplace.Replace, 0},
	} {
		s := plantest.Load[Snapshot](t, "three_converged")
		s.Gate, s.Now = c.gate, s.Now.Add(2*day)
		metav1.SetMetaDataAnnotation(&s.ControlPlane.ObjectMeta, inplace.StrategyAnnotation, string(c.strategy))
		if got := decideMachines(newState(s)); len(got.Actions) != c.actions || c.actions == 0 && got.Outcome.Kind != plan.Converged {
			t.Errorf("%+v: %s %v", c, got.Outcome, got.Actions)
		}
	}
}

// kubeadm would fail without the folder, which the files of the waiting upgrade fill.
func TestRepairBetweenWindowsKeepsTheRunningPatches(t *testing.T) {
	s := plantest.Load[Snapshot](t, "three_converged")
	s.Gate, s.RunningTemplate = windows.Gate{Closed: true}, &s.Template
	s.ControlPlane.Spec.Version = "v1.99.0"
	wanted := &s.ControlPlane.Spec.KubeadmConfigSpec
	wanted.InitConfiguration.Patches.Directory, wanted.JoinConfiguration.Patches.Directory = "/patches", "/patches"
	s.Objects[runningMachine(s).Name].Config.Spec.JoinConfiguration.ControlPlane = nil // it has initialized the cluster
	if got := newState(s).asRunning().ControlPlane.Spec.KubeadmConfigSpec.JoinConfiguration.Patches; got.Directory != "" {
		t.Errorf("the new Machine gets the patches in %s", got.Directory)
	}
}
