// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// TestEventSequences runs control planes through series of events. It checks the quorum of etcd and the
// rules of plans after each plan. testdata/transcripts records the actions with their times; go test
// -update writes them.
func TestEventSequences(t *testing.T) {
	scale := func(w *fakeCluster, replicas int32) {
		w.controlPlane.Spec.Replicas = &replicas
		w.record("spec.replicas is %d", replicas)
		w.reconcileUntilSettled()
	}
	upgrade := func(w *fakeCluster, version string) {
		w.controlPlane.Spec.Version = version
		w.record("spec.version is %s", version)
		w.reconcileUntilSettled()
		for _, machine := range w.machines {
			if machine.Spec.Version != version {
				w.Errorf("Machine %s is at %s", machine.Name, machine.Spec.Version)
			}
		}
	}
	deleteByHand := func(w *fakeCluster, machines ...*clusterv1.Machine) {
		for _, machine := range machines {
			machine.DeletionTimestamp = &metav1.Time{Time: w.now}
			w.record("a user deletes %s", machine.Name)
		}
		w.reconcileUntilSettled()
	}
	for name, play := range map[string]func(w *fakeCluster){
		"scale": func(w *fakeCluster) {
			for _, replicas := range []int32{3, 5, 3, 1} {
				scale(w, replicas)
			}
		},
		"upgrade_one": func(w *fakeCluster) { upgrade(w, "v1.38.0") },
		"upgrade_surge": func(w *fakeCluster) {
			scale(w, 3)
			upgrade(w, "v1.38.0")
		},
		"upgrade_no_surge": func(w *fakeCluster) {
			scale(w, 3)
			w.setMaxSurge(0)
			upgrade(w, "v1.38.0")
		},
		"upgrade_changed_midway": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			w.reconcile()
			for range 3 {
				w.tick()
				w.reconcile()
			}
			upgrade(w, "v1.37.2")
		},
		"remediation_one_of_three": func(w *fakeCluster) {
			scale(w, 3)
			w.killHost(w.machines[1].Name)
			w.reconcileUntilSettled()
		},
		"remediation_two_of_five": func(w *fakeCluster) {
			scale(w, 5)
			w.killHost(w.machines[0].Name)
			w.killHost(w.machines[3].Name)
			w.reconcileUntilSettled()
		},
		"remediation_node_never_came": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			w.reconcile()
			w.stuckHosts[w.machines[1].Name] = true
			for range 10 {
				w.tick()
				w.reconcile()
			}
			w.record("%s does not start", w.machines[1].Name)
			w.failHealthCheck(w.machines[1].Name)
			w.reconcileUntilSettled()
		},
		"remediation_member_never_started": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			for range 2 { // the member is added, and then its host fails
				w.reconcile()
				w.tick()
			}
			w.killHost(w.machines[1].Name)
			w.reconcileUntilSettled()
		},
		// etcd refuses the joining member while the dead one is listed.
		"leader_dies_while_another_joins": func(w *fakeCluster) {
			scale(w, 3)
			w.controlPlane.Spec.Version = "v1.38.0"
			w.record("spec.version is v1.38.0")
			w.reconcile()
			w.tick()
			for _, machine := range w.machines {
				if member, _ := w.etcdView().Value.MemberOnNode(machine.Name); member.ID == w.leader {
					w.killHost(machine.Name)
					break
				}
			}
			w.reconcileUntilSettled()
		},
		"only_one_deleted_by_hand": func(w *fakeCluster) { deleteByHand(w, w.machines...) },
		"all_deleted_at_once": func(w *fakeCluster) {
			scale(w, 3)
			deleteByHand(w, w.machines...)
		},
		// maxSurge allows no new Machine, and none may be deleted before a new one is healthy.
		"all_deleted_at_once_no_surge": func(w *fakeCluster) {
			scale(w, 3)
			w.setMaxSurge(0)
			deleteByHand(w, w.machines...)
		},
		// The Pods can be evicted only after the next Machine has joined.
		"deleted_with_budget": func(w *fakeCluster) {
			scale(w, 3)
			w.hasDisruptionBudgets = true
			deleteByHand(w, w.machines[0])
		},
		// etcd accepts no member before the dead one is removed, and no health check reports it.
		"all_deleted_one_dead": func(w *fakeCluster) {
			scale(w, 3)
			name := w.machines[1].Name
			w.deadHosts[name] = true
			w.record("%s fails, and no health check reports it", name)
			w.electLeader()
			deleteByHand(w, w.machines...)
		},
		// A member that gets its vote without a host would be half of two voters.
		"deleted_while_it_joins": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			w.reconcile()
			w.tick()
			deleteByHand(w, w.machines[1])
		},
		"deleted_while_it_learns": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			for range 2 {
				w.reconcile()
				w.tick()
			}
			deleteByHand(w, w.machines[1])
		},
		// The retries are used up, and there are no health checks. The correction of the spec is
		// enough.
		"join_fails_until_corrected": func(w *fakeCluster) {
			w.noHealthChecks = true
			w.controlPlane.Spec.Replicas = new(int32(3))
			w.reconcile()
			w.stuckHosts[w.machines[1].Name] = true
			for range kubeadmJoinTicks + 10 {
				w.tick()
				w.reconcile()
			}
			w.record("%s", w.reconcile().Outcome)
			w.controlPlane.Spec.KubeadmConfigSpec.PreKubeadmCommands = []string{"true"}
			w.record("spec.kubeadmConfigSpec is corrected")
			w.reconcileUntilSettled()
		},
		// A refused object must not block other actions.
		"refused_object": func(w *fakeCluster) {
			w.controlPlane.Spec.Replicas = new(int32(3))
			w.refusedObject = "KubeadmConfig cp-hrxn2"
			w.record("the API refuses %s", w.refusedObject)
			for range 10 {
				w.reconcile()
				w.tick()
			}
			w.refusedObject = ""
			w.record("the API accepts it again")
			w.reconcileUntilSettled()
		},
		"status_lost": func(w *fakeCluster) {
			scale(w, 3)
			w.controlPlane.Status, w.cluster.Status.Initialization.ControlPlaneInitialized = controlplanev1.KubeadmControlPlaneStatus{}, nil
			w.record("the objects are restored without their status")
			upgrade(w, "v1.38.0")
		},
		"deleted_by_hand": func(w *fakeCluster) {
			scale(w, 3)
			for _, machine := range w.machines[:2] {
				machine.DeletionTimestamp = &metav1.Time{Time: w.now}
				w.record("a user deletes %s", machine.Name)
			}
			w.reconcileUntilSettled()
		},
		"all_deleted_by_hand": func(w *fakeCluster) {
			scale(w, 3)
			for _, machine := range w.machines[:2] {
				machine.DeletionTimestamp = &metav1.Time{Time: w.now}
				w.record("a user deletes %s", machine.Name)
			}
			w.reconcile()
			machine := w.machines[2]
			machine.DeletionTimestamp = &metav1.Time{Time: w.now}
			w.record("and then %s", machine.Name)
			w.reconcileUntilSettled()
		},
		"adoption": func(w *fakeCluster) {
			scale(w, 3)
			w.orphans, w.machines = w.machines, nil
			for _, machine := range w.orphans {
				machine.OwnerReferences, machine.Annotations = nil, nil
			}
			w.record("the control plane is deleted without its Machines, and created again")
			// The Nodes of orphans are not read.
			w.reconcile()
			w.reconcileUntilSettled()
			if len(w.machines) != 3 {
				w.Errorf("there are %d Machines", len(w.machines))
			}
			if _, kept := w.machines[0].Annotations[preTerminateHook]; !kept {
				w.Error("an adopted Machine has no hook")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFakeCluster(t, 1)
			w.reconcileUntilSettled()
			play(w)
			domains := map[string]int{}
			for _, machine := range w.machines {
				domains[machine.Spec.FailureDomain]++
				if domains[machine.Spec.FailureDomain] > (len(w.machines)+2)/3 {
					t.Errorf("%d of %d machines are in failure domain %s", domains[machine.Spec.FailureDomain], len(w.machines), machine.Spec.FailureDomain)
				}
			}
			compareTranscript(t, filepath.Join("testdata", "transcripts", name+".txt"), strings.Join(w.lines, "\n")+"\n")
		})
	}
}

// TestFirstMachineRemediation checks that before the initialization each failed Machine is replaced,
// and that retries are counted.
func TestFirstMachineRemediation(t *testing.T) {
	w := newFakeCluster(t, 1)
	w.controlPlane.Spec.Remediation.MaxRetry, w.noHostJoins = new(int32(2)), true
	for round := range 4 {
		w.reconcile()
		if len(w.machines) != 1 {
			t.Fatalf("there are %d Machines in round %d", len(w.machines), round)
		}
		name := w.machines[0].Name
		w.failHealthCheck(name)
		for range 3 {
			w.tick()
			w.reconcile()
		}
		if replaced := w.machines[0].Name != name; replaced != (round < 3) {
			t.Errorf("round %d: replaced %t", round, replaced)
		}
	}
	last := w.controlPlane.Status.LastRemediation
	if last.Machine == "" || *last.RetryCount != 2 || last.Time.IsZero() || last.Time.Sub(testTime) > time.Minute {
		t.Errorf("the last remediation is %+v", last)
	}
	if told := w.machines[0].Status.Conditions; told[len(told)-1].Reason != clusterv1.CannotBeRemediatedReason {
		t.Errorf("the conditions of the last Machine are %+v", told[len(told)-1])
	}
}

func compareTranscript(t *testing.T, path, got string) {
	t.Helper()
	if flag.Lookup("update").Value.String() == "true" {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("the run differs from %s (-recorded +made; run with -update if it is right):\n%s", path, diff)
	}
}
