// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, controlplanev1.KubeadmControlPlaneStatus]{
		Plan: Plan, Invariants: invariants,
		Now: func(s Snapshot) time.Time { return s.Now },
	})
}

// TestJoinTimeoutStartsWithData checks that a Machine that waited long for its turn gets the full
// timeout when its data exists, although the Machine does not show the data yet.
func TestJoinTimeoutStartsWithData(t *testing.T) {
	created := testTime.Add(-2 * kubeadmJoinTimeout)
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "m", CreationTimestamp: metav1.NewTime(created)}}
	machine.Status.Conditions = conditions.Update(nil, 0, created, conditions.False(clusterv1.BootstrapConfigReadyCondition, "NotReady", ""))
	config := &bootstrapv1.KubeadmConfig{}
	config.Status.Conditions = conditions.Update(nil, 0, testTime, conditions.True(bootstrapv1.DataSecretAvailableCondition, "Available", ""))
	s := Snapshot{Now: testTime.Add(time.Second), ControlPlane: &controlplanev1.KubeadmControlPlane{}, Machines: []*clusterv1.Machine{machine}, Objects: map[string]MachineObjects{"m": {Config: config}}}
	if !newState(s).all[0].mayStillJoin {
		t.Error("the Machine counts as failed as soon as it has its data")
	}
	s.Now = testTime.Add(kubeadmJoinTimeout)
	if newState(s).all[0].mayStillJoin {
		t.Error("the Machine may still join after kubeadm has given up")
	}
}

func TestPodCondition(t *testing.T) {
	waiting := func(reason string) []corev1.ContainerStatus {
		return []corev1.ContainerStatus{{Name: "c", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}}}
	}
	ready := []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	for name, test := range map[string]struct {
		status corev1.PodStatus
		want   string
	}{
		"ready":              {corev1.PodStatus{Phase: corev1.PodRunning, Conditions: ready}, "Running"},
		"starting":           {corev1.PodStatus{Phase: corev1.PodRunning}, "Provisioning"},
		"creating":           {corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: waiting("ContainerCreating")}, "Provisioning"},
		"no image":           {corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: waiting("ErrImagePull")}, "Failed"},
		"crashing":           {corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: waiting("CrashLoopBackOff")}, "Failed"},
		"ended":              {corev1.PodStatus{Phase: corev1.PodFailed}, "Failed"},
		"no phase":           {corev1.PodStatus{}, "InspectionFailed"},
		"ready, then failed": {corev1.PodStatus{Phase: corev1.PodFailed, Conditions: ready}, "Failed"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := podCondition("X", &test.status); got.Reason != test.want {
				t.Errorf("the reason is %s, not %s", got.Reason, test.want)
			}
		})
	}
}

func TestFailureDomain(t *testing.T) {
	yes := true
	controlPlane, cluster, _ := newTestObjects()
	in := func(domain string) *clusterv1.Machine {
		return &clusterv1.Machine{Spec: clusterv1.MachineSpec{FailureDomain: domain, Version: "v1.37.1"}}
	}
	old := in("a")
	old.Spec.Version = "v1.36.3"
	moved := in("a")
	moved.Status.FailureDomain = "b"
	for name, test := range map[string]struct {
		domains  []clusterv1.FailureDomain
		machines []*clusterv1.Machine
		want     string
	}{
		"none":               {nil, nil, ""},
		"only workers":       {[]clusterv1.FailureDomain{{Name: "a"}}, nil, ""},
		"first by name":      {[]clusterv1.FailureDomain{{Name: "b", ControlPlane: &yes}, {Name: "a", ControlPlane: &yes}}, nil, "a"},
		"fewest":             {[]clusterv1.FailureDomain{{Name: "b", ControlPlane: &yes}, {Name: "a", ControlPlane: &yes}}, []*clusterv1.Machine{in("a")}, "b"},
		"status before spec": {[]clusterv1.FailureDomain{{Name: "b", ControlPlane: &yes}, {Name: "a", ControlPlane: &yes}}, []*clusterv1.Machine{moved}, "a"},
		"fewest up to date":  {[]clusterv1.FailureDomain{{Name: "b", ControlPlane: &yes}, {Name: "a", ControlPlane: &yes}}, []*clusterv1.Machine{old, old, in("b")}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster.Status.FailureDomains = test.domains
			if got := failureDomain(newState(Snapshot{ControlPlane: controlPlane, Cluster: cluster, Machines: test.machines})); got != test.want {
				t.Errorf("the failure domain is %q, not %q", got, test.want)
			}
		})
	}
}
