// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// TestRandomStates checks the plans for control planes in random states. It counts voters and Machines
// itself, independently of the controller.
func TestRandomStates(t *testing.T) {
	const states = 400
	reasons := map[string]int{}
	for seed := range int64(states) {
		w := randomControlPlane(t, rand.New(rand.NewSource(seed)))
		s := w.snapshot()
		if seed%17 == 0 {
			s.Etcd = plan.Known[etcd.View]{Err: "no answer"}
		}
		decided := validPlan(t, s)
		if decided.Outcome.Reason == "UpdatingMachines" { // updates of conditions come first and block nothing
			for _, action := range decided.Actions {
				w.execute(action)
			}
			seen := s.Etcd
			s = w.snapshot()
			s.Etcd = seen
			decided = validPlan(t, s)
		}
		if again := plan.Print(Plan(s), s.Now); again != plan.Print(decided, s.Now) {
			t.Errorf("one snapshot gave two plans:\n%s\n%s", plan.Print(decided, s.Now), again)
		}
		reasons[decided.Outcome.Reason]++
		for _, broken := range violations(w, s, decided.Actions) {
			t.Errorf("state %d: %s\n%s\nmembers %+v", seed, broken, plan.Print(decided, s.Now), s.Etcd)
		}
		if t.Failed() {
			return
		}
	}
	// The test is useful only if the random states lead to all of these decisions.
	for _, reason := range []string{"RemovingMember", "MovingLeader", "RemovingStrayMember", "ReleasingHosts", "Remediating", "RollingOut", "ScalingUp", "ScalingDown", "DepartureHeld"} {
		if reasons[reason] == 0 {
			t.Errorf("none of %d states led to %s: %v", states, reason, reasons)
		}
	}
}

// violations returns the broken invariants of etcd and of Machines.
func violations(w *fakeCluster, s Snapshot, actions []plan.Action) []string {
	var broken []string
	created, changes := 0, 0
	for _, action := range actions {
		switch action := action.(type) {
		case plan.Create:
			if action.Object.GetKind() == machineKind.Kind {
				created++
			}
		case plan.Operate:
			changes++
			if remove, ok := action.Operation.(etcd.RemoveMember); ok {
				if voters, healthy := w.votersWithout(remove.Member.Name, remove.Member.ID); healthy < voters/2+1 {
					broken = append(broken, fmt.Sprintf("%s leaves %d healthy of %d voters", action, healthy, voters))
				}
				if remove.Member.ID == w.leader {
					broken = append(broken, fmt.Sprintf("%s removes the leader", action))
				}
			}
			if !s.Etcd.OK() {
				broken = append(broken, fmt.Sprintf("%s: etcd was unreachable", action))
			}
		case plan.Delete:
			machine := newState(s).machine(action.Ref.Name)
			if machine.joinHeld {
				continue
			}
			if index := slices.IndexFunc(w.members, func(member etcd.Member) bool { return member.Name == machine.Name }); index >= 0 {
				changes++
				if voters, healthy := w.votersWithout(machine.Name, w.members[index].ID); healthy < voters/2+1 {
					broken = append(broken, fmt.Sprintf("%s leaves %d healthy of %d voters", action, healthy, voters))
				}
			}
		case plan.Patch:
			if removesAnnotation(action, bootstrapv1.HoldJoinAnnotation) {
				changes++
				if w.membershipChanging() {
					broken = append(broken, fmt.Sprintf("%s while the membership is changing", action))
				}
				if why := w.addMemberRefusal(); why != "" {
					broken = append(broken, fmt.Sprintf("%s: etcd refuses a new member: %s", action, why))
				}
			}
			if !removesAnnotation(action, preTerminateHook) {
				continue
			}
			if slices.ContainsFunc(w.members, func(member etcd.Member) bool { return slices.Contains(member.PeerURLs, "https://"+action.Ref.Name) }) {
				broken = append(broken, fmt.Sprintf("%s: its member still exists", action))
			}
			voters, healthy := w.votersWithout("", 0)
			if w.kubeadmMayAddMember(w.machineNamed(action.Ref.Name)) && healthy < (voters+1)/2+1 {
				broken = append(broken, fmt.Sprintf("%s: its host may still add a voter, and %d of %d are healthy", action, healthy, voters))
			}
		}
	}
	if changes > 1 {
		broken = append(broken, fmt.Sprintf("%d membership changes at once", changes))
	}
	// One Machine more is allowed when no healthy Machine is active, because the deleted ones wait for
	// it.
	stays := slices.ContainsFunc(w.machines, func(machine *clusterv1.Machine) bool { return machine.DeletionTimestamp == nil && w.isHealthy(machine) })
	if limit := newState(s).replicas + newState(s).maxSurge; created+len(s.Machines) > limit && (created > 1 || created == 1 && stays) {
		broken = append(broken, fmt.Sprintf("%d Machines are created beside %d, and at most %d are allowed", created, len(s.Machines), limit))
	}
	return broken
}

// kubeadmMayAddMember reports whether kubeadm runs on the host and may still add a member. It gives up
// after half an hour.
func (w *fakeCluster) kubeadmMayAddMember(machine *clusterv1.Machine) bool {
	config := w.objects[machine.Name].Config
	return config != nil && w.now.Sub(machine.CreationTimestamp.Time) < 30*time.Minute && ptr.Deref(config.Status.Initialization.DataSecretCreated, false) && !w.joined[machine.Name] && !w.deadHosts[machine.Name] && !w.bootstrapEnded(machine.Name)
}

// votersWithout counts the voters and the healthy voters except one member.
func (w *fakeCluster) votersWithout(name string, id uint64) (voters, healthy int) {
	for _, member := range w.members {
		if member.ID == id || member.Learner {
			continue
		}
		voters++
		// A member without a Machine does not answer.
		there := slices.ContainsFunc(w.machines, func(machine *clusterv1.Machine) bool { return machine.Status.NodeRef.Name == member.Name })
		if member.Name != "" && member.Name != name && there && !w.deadHosts[member.Name] {
			healthy++
		}
	}
	return voters, healthy
}

// membershipChanging reports whether a member is unstarted, a learner, or about to be removed. The
// last healthy member is not removed before another is healthy.
func (w *fakeCluster) membershipChanging() bool {
	for _, member := range w.members {
		if member.Learner || member.Name == "" {
			return true
		}
	}
	return slices.ContainsFunc(w.machines, func(machine *clusterv1.Machine) bool {
		listed := slices.ContainsFunc(w.members, func(member etcd.Member) bool { return member.Name == machine.Name })
		last := w.isHealthy(machine) && !slices.ContainsFunc(w.machines, func(other *clusterv1.Machine) bool { return other != machine && w.isHealthy(other) })
		return machine.DeletionTimestamp != nil && listed && !last
	})
}

func (w *fakeCluster) isHealthy(machine *clusterv1.Machine) bool {
	return w.joined[machine.Name] && !w.deadHosts[machine.Name]
}

// randomControlPlane has one to five Machines in random states, most of them healthy.
func randomControlPlane(t *testing.T, random *rand.Rand) *fakeCluster {
	w := newFakeCluster(t, []int32{1, 3, 5}[random.Intn(3)])
	yes := true
	w.controlPlane.Status.Initialization.ControlPlaneInitialized = &yes
	w.controlPlane.Annotations = map[string]string{controlplanev1.InitializedAnnotation: ""}
	if *w.controlPlane.Spec.Replicas > 1 {
		w.setMaxSurge(random.Intn(2))
	}
	count := 1 + random.Intn(5)
	for i := range count {
		w.addRandomMachine(random, i)
	}
	if random.Intn(6) == 0 { // a member without a Machine
		w.lastID++
		w.members = append(w.members, etcd.Member{ID: w.lastID, Name: []string{"", "gone"}[random.Intn(2)], PeerURLs: []string{"https://gone"}, Learner: random.Intn(2) == 0})
	}
	for _, member := range w.members {
		if member.Name != "" && member.Name != "gone" && !member.Learner && !w.deadHosts[member.Name] && (w.leader == 0 || random.Intn(3) == 0) {
			w.leader = member.ID
		}
	}
	return w
}

func (w *fakeCluster) addRandomMachine(random *rand.Rand, i int) {
	yes := true
	s := w.snapshot()
	name := fmt.Sprintf("cp-%d", i)
	machine := newMachine(s, name, []string{"a", "b", "c"}[random.Intn(3)])
	machine.UID, machine.CreationTimestamp = "uid-"+machine.UID, metav1.NewTime(w.now.Add(-time.Duration(random.Intn(100))*time.Minute))
	if random.Intn(4) == 0 {
		machine.Spec.Version = "v1.36.3"
	}
	w.machines = append(w.machines, machine)
	w.create(newConfig(s, machine))
	infrastructure, err := newInfrastructure(s, machine)
	if err != nil {
		w.Fatal(err)
	}
	w.create(infrastructure)
	machine.Status.Initialization.InfrastructureProvisioned = &yes
	machine.Status.Addresses = clusterv1.MachineAddresses{{Type: clusterv1.MachineInternalIP, Address: name}}
	if state := random.Intn(10); state > 0 { // else the join is held
		w.objects[name].Config.Annotations = nil
		w.objects[name].Config.Status.Initialization.DataSecretCreated, machine.Status.Initialization.BootstrapDataSecretCreated = &yes, &yes
		w.lastID++
		member := etcd.Member{ID: w.lastID, Name: name, PeerURLs: []string{"https://" + name}, Learner: state == 1}
		if state == 2 {
			member.Name = ""
		}
		if state != 3 { // else it has no member
			w.members = append(w.members, member)
		}
		if state <= 3 && random.Intn(2) == 0 {
			w.objects[name].Infrastructure.BootstrapEnded = true
		}
		if state > 3 || random.Intn(2) == 0 {
			machine.Status.NodeRef.Name = name
		}
		w.joined[name], w.deadHosts[name] = state > 3, state == 4
		if state > 4 {
			w.setCondition(machine, conditions.True(clusterv1.ReadyCondition, clusterv1.ReadyReason, ""))
		} else if random.Intn(2) == 0 {
			w.failHealthCheck(name)
		}
	}
	if random.Intn(7) == 0 {
		machine.DeletionTimestamp = &metav1.Time{Time: w.now.Add(-time.Duration(random.Intn(10)) * time.Second)}
		if random.Intn(3) > 0 {
			w.setCondition(machine, conditions.True(clusterv1.DeletingCondition, clusterv1.WaitingForPreTerminateHookReason, ""))
		}
	}
	if random.Intn(10) == 0 {
		machine.Annotations = withAnnotation(machine.Annotations, clusterv1.DeleteMachineAnnotation, "")
	}
}
