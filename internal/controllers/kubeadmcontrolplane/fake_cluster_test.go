// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// fakeCluster simulates a control plane with its hosts and its etcd in memory. A tick is a second. It
// carries out plans and the work of the hosts.
type fakeCluster struct {
	*testing.T
	controlPlane *controlplanev1.KubeadmControlPlane
	cluster      *clusterv1.Cluster
	template     *contract.Object
	machines     []*clusterv1.Machine
	objects      map[string]MachineObjects
	orphans      []*clusterv1.Machine
	members      []etcd.Member
	leader       uint64
	lastID       uint64
	// deadHosts do not run, joined Machines run all components, and stuckHosts never start.
	deadHosts, joined, stuckHosts map[string]bool
	// noHostJoins is true when new hosts never join.
	noHostJoins bool
	// hasDisruptionBudgets is true when a drain has to wait until spec.replicas other Machines are
	// healthy.
	hasDisruptionBudgets bool
	// noHealthChecks is true when no health check reports a failed join.
	noHealthChecks bool
	// initialized is true after the first kubeadm init. A second one is an error.
	initialized bool
	// healthCheckDelay is the number of ticks until a health check reports a dead host.
	healthCheckDelay int
	// diedAt is the time at which a host failed.
	diedAt map[string]time.Time
	// refusedObject is an object that the API refuses; failure is the last failed action.
	refusedObject string
	failure       *plan.Failure
	// progress is the step of a join, and joinTicks the number of ticks since it began.
	progress, joinTicks map[string]int
	now                 time.Time
	lines               []string
}

func newFakeCluster(t *testing.T, replicas int32) *fakeCluster {
	controlPlane, cluster, template := newTestObjects()
	controlPlane.Spec.Replicas = &replicas
	controlPlane.Labels = map[string]string{clusterv1.ClusterNameLabel: cluster.Name}
	w := &fakeCluster{
		T: t, controlPlane: controlPlane, cluster: cluster, template: &contract.Object{Unstructured: template},
		objects: map[string]MachineObjects{}, deadHosts: map[string]bool{}, joined: map[string]bool{}, stuckHosts: map[string]bool{}, progress: map[string]int{}, joinTicks: map[string]int{}, diedAt: map[string]time.Time{}, now: testTime,
	}
	for _, domain := range []string{"a", "b", "c"} {
		yes := true
		cluster.Status.FailureDomains = append(cluster.Status.FailureDomains, clusterv1.FailureDomain{Name: domain, ControlPlane: &yes})
	}
	return w
}

func (w *fakeCluster) setMaxSurge(n int) {
	value := intstr.FromInt(n)
	w.controlPlane.Spec.Rollout.Strategy.RollingUpdate.MaxSurge = &value
}

func (w *fakeCluster) etcdView() plan.Known[etcd.View] {
	view := etcd.View{Members: slices.Clone(w.members), Statuses: map[string]etcd.MemberStatus{}}
	for _, machine := range w.machines {
		if name := machine.Status.NodeRef.Name; name != "" {
			view.Statuses[name] = w.memberStatus(machine.Name)
		}
	}
	if len(w.members) > 0 && !view.Without().HasQuorum() {
		return plan.Known[etcd.View]{Err: "no quorum", At: w.now}
	}
	return plan.KnownValue(view, w.now)
}

func (w *fakeCluster) memberStatus(name string) etcd.MemberStatus {
	index := slices.IndexFunc(w.members, func(member etcd.Member) bool { return member.Name == name })
	if w.deadHosts[name] || index < 0 {
		return etcd.MemberStatus{Err: "no answer"}
	}
	return etcd.MemberStatus{ID: w.members[index].ID, Leader: w.leader, Learner: w.members[index].Learner}
}

func (w *fakeCluster) snapshot() Snapshot {
	s := Snapshot{
		Now: w.now, ControlPlane: w.controlPlane.DeepCopy(), Cluster: w.cluster.DeepCopy(), Template: plan.KnownValue(w.template, w.now),
		Objects: maps.Clone(w.objects), Certificates: map[credentials.Purpose]Certificate{}, Kubeconfig: Kubeconfig{Managed: true, UID: "kubeconfig"}, LastContact: w.now,
		Etcd: w.etcdView(), LastFailure: w.failure,
	}
	for _, purpose := range credentials.Purposes() {
		s.Certificates[purpose] = Certificate{}
	}
	shown := Workload{Initialized: len(w.members) > 0, Pods: map[string]*corev1.PodStatus{}, Nodes: map[string]Node{}}
	for _, machine := range w.machines {
		s.Machines = append(s.Machines, machine.DeepCopy())
		name := machine.Status.NodeRef.Name
		if name == "" {
			continue
		}
		marks := map[string]string{}
		if w.joined[name] {
			marks[controlPlaneRole] = "" // the last step of kubeadm
		}
		shown.Nodes[name] = Node{Labels: marks, Taints: []corev1.Taint{{Key: controlPlaneRole, Effect: corev1.TaintEffectNoSchedule}}}
		for _, part := range components(s.ControlPlane) {
			ready := corev1.ConditionFalse
			if w.isHealthy(machine) && (part.name != "kube-apiserver" || !w.apiServerStopped(machine)) {
				ready = corev1.ConditionTrue
			}
			shown.Pods[part.name+"-"+name] = &corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}}
		}
	}
	for _, orphan := range w.orphans {
		s.Orphans = append(s.Orphans, orphan.DeepCopy())
	}
	s.Workload = plan.KnownValue(shown, w.now)
	return s
}

// tick simulates a second of the hosts and the Machine controller.
func (w *fakeCluster) tick() {
	w.now = w.now.Add(time.Second)
	yes := true
	var left []*clusterv1.Machine
	for _, machine := range w.machines {
		name := machine.Name
		if machine.DeletionTimestamp != nil {
			w.progressDeletion(machine)
			if _, kept := machine.Annotations[preTerminateHook]; !kept {
				w.removeHost(machine)
				continue
			}
		}
		left = append(left, machine)
		if w.healthCheckDelay > 0 && w.deadHosts[name] && w.now.Equal(w.diedAt[name].Add(time.Duration(w.healthCheckDelay)*time.Second)) {
			w.failHealthCheck(name)
		}
		config := w.objects[name].Config
		if config == nil || w.noHostJoins || w.joined[name] || w.deadHosts[name] || w.bootstrapEnded(name) {
			continue
		}
		machine.Status.Initialization.InfrastructureProvisioned = &yes
		machine.Status.Addresses = clusterv1.MachineAddresses{{Type: clusterv1.MachineInternalIP, Address: name}}
		_, waits := config.Annotations[bootstrapv1.HoldJoinAnnotation]
		if waits || machine.DeletionTimestamp != nil && w.progress[name] == 0 {
			continue
		}
		machine.Status.Initialization.BootstrapDataSecretCreated, config.Status.Initialization.DataSecretCreated = &yes, &yes
		w.progressJoin(machine)
	}
	w.machines = left
}

// providerHook is the hook of a provider that stops the API server of a deleted Machine.
const providerHook = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/provider"

// progressDeletion simulates the Machine controller and the provider for a deleted Machine. They drain
// the Node and remove their hook only after another active Machine is healthy.
func (w *fakeCluster) progressDeletion(machine *clusterv1.Machine) {
	reason := clusterv1.WaitingForPreTerminateHookReason
	_, kept := machine.Annotations[preTerminateHook]
	staying := int32(0)
	for _, other := range w.machines {
		if other.DeletionTimestamp == nil && w.isHealthy(other) {
			staying++
		}
	}
	succeeded := staying > 0
	switch {
	case kept && machine.Status.NodeRef.IsDefined() && !succeeded:
		reason = "WaitingForSuccessor"
	case w.hasDisruptionBudgets && staying < *w.controlPlane.Spec.Replicas:
		reason, succeeded = clusterv1.DrainingNodeReason, false
		if machine.Status.Deletion == nil {
			machine.Status.Deletion = &clusterv1.MachineDeletionStatus{NodeDrainStartTime: metav1.NewTime(w.now)}
		}
	}
	w.setCondition(machine, conditions.True(clusterv1.DeletingCondition, reason, ""))
	if succeeded || !kept || w.deadHosts[machine.Name] {
		delete(machine.Annotations, providerHook)
	}
}

// kubeadmJoinTicks is the number of ticks after which kubeadm gives up.
const kubeadmJoinTicks = 30

// progressJoin simulates the steps of kubeadm: the kubelet creates the Node, then the member is added,
// starts as a learner and gets its vote. While etcd refuses the member, kubeadm retries.
func (w *fakeCluster) progressJoin(machine *clusterv1.Machine) {
	name := machine.Name
	first := len(w.members) == 0
	if first && w.initialized {
		w.Fatalf("%s initializes a second cluster\n%s", name, strings.Join(w.lines, "\n"))
	}
	w.progress[name]++
	if w.joinTicks[name]++; w.joinTicks[name] > kubeadmJoinTicks {
		w.failJoin(machine, "it took too long")
		return
	}
	index := slices.IndexFunc(w.members, func(member etcd.Member) bool { return slices.Contains(member.PeerURLs, "https://"+name) })
	switch {
	case w.stuckHosts[name]:
	case w.progress[name] == 2:
		machine.Status.NodeRef.Name = name
		if why := w.addMemberRefusal(); why != "" && !first {
			w.progress[name]-- // retry
			return
		}
		w.lastID++
		w.members = append(w.members, etcd.Member{ID: w.lastID, PeerURLs: []string{"https://" + name}, Learner: !first})
		if first {
			w.members[0].Name, w.leader, w.initialized = name, w.lastID, true
		}
	case w.progress[name] > 2 && index < 0:
		w.failJoin(machine, "its member was removed")
	case w.progress[name] == 3:
		w.members[index].Name = name
	case w.progress[name] == 4:
		w.members[index].Learner = false
		w.joined[name] = true
		machine.Annotations = withAnnotation(machine.Annotations, providerHook, "")
		w.setCondition(machine, conditions.True(clusterv1.ReadyCondition, clusterv1.ReadyReason, ""))
		w.record("%s has joined", name)
	}
}

// addMemberRefusal returns the rule of etcd up to 3.6: all voters have to be connected.
func (w *fakeCluster) addMemberRefusal() string {
	for _, member := range w.members {
		if !member.Learner && !w.isRunning(member) {
			return member.String() + " is down"
		}
	}
	return ""
}

// isRunning reports whether the member has started and its host runs.
func (w *fakeCluster) isRunning(member etcd.Member) bool {
	return member.Name != "" && !w.deadHosts[member.Name]
}

// failJoin ends kubeadm without success, and lets the provider and a health check report it.
func (w *fakeCluster) failJoin(machine *clusterv1.Machine, why string) {
	w.record("kubeadm gives up on %s: %s", machine.Name, why)
	w.endBootstrap(machine.Name, why)
	if !w.noHealthChecks {
		w.failHealthCheck(machine.Name)
	}
}

// endBootstrap lets the provider report the end of the bootstrap.
func (w *fakeCluster) endBootstrap(name, why string) {
	if objects := w.objects[name]; objects.Infrastructure != nil {
		told := *objects.Infrastructure
		told.BootstrapEnded, told.BootstrapFailure = true, why
		objects.Infrastructure = &told
		w.objects[name] = objects
	}
}

// apiServerStopped reports whether the provider has stopped the API server of a deleted Machine, which
// it does as soon as another one is healthy.
func (w *fakeCluster) apiServerStopped(machine *clusterv1.Machine) bool {
	return machine.DeletionTimestamp != nil && w.now.Sub(machine.DeletionTimestamp.Time) >= 4*time.Second &&
		slices.ContainsFunc(w.machines, func(other *clusterv1.Machine) bool { return other.DeletionTimestamp == nil && w.isHealthy(other) })
}

func (w *fakeCluster) bootstrapEnded(name string) bool {
	infrastructure := w.objects[name].Infrastructure
	return infrastructure != nil && infrastructure.BootstrapEnded
}

// removeHost deletes the host of a Machine. If kubeadm runs on it, the worst case happens: the member
// still gets its vote.
func (w *fakeCluster) removeHost(machine *clusterv1.Machine) {
	name := machine.Name
	if w.progress[name] > 0 && !w.joined[name] && !w.deadHosts[name] && !w.stuckHosts[name] && !w.bootstrapEnded(name) {
		index := slices.IndexFunc(w.members, func(member etcd.Member) bool { return slices.Contains(member.PeerURLs, "https://"+name) })
		switch {
		case index >= 0:
			w.members[index].Name, w.members[index].Learner = name, false
			w.record("%s gets its vote after its host is gone", name)
		case w.progress[name] < 3 && w.addMemberRefusal() == "":
			w.lastID++
			w.members = append(w.members, etcd.Member{ID: w.lastID, Name: name, PeerURLs: []string{"https://" + name}})
			w.record("%s gets a member with a vote after its host is gone", name)
		}
	}
	w.record("the host of %s is gone", name)
	delete(w.objects, name)
	w.joined[name], w.deadHosts[name] = false, true
}

// killHost stops a host, and lets a health check report it.
func (w *fakeCluster) killHost(name string) {
	w.deadHosts[name] = true
	w.record("%s fails", name)
	w.endBootstrap(name, "its host does not run")
	w.diedAt[name] = w.now
	if w.healthCheckDelay == 0 {
		w.failHealthCheck(name)
	}
	w.electLeader()
}

func (w *fakeCluster) electLeader() {
	for _, member := range w.members {
		if member.ID == w.leader && w.isRunning(member) {
			return
		}
	}
	for _, member := range w.members {
		if w.isRunning(member) && !member.Learner {
			w.leader = member.ID
		}
	}
}

func (w *fakeCluster) failHealthCheck(name string) {
	machine := w.machineNamed(name)
	w.setCondition(machine, conditions.False(clusterv1.ReadyCondition, clusterv1.NotReadyReason, "the node does not report"))
	w.setCondition(machine, conditions.False(clusterv1.HealthCheckSucceededCondition, clusterv1.UnhealthyNodeReason, "the node does not report"))
	w.setCondition(machine, conditions.False(clusterv1.OwnerRemediatedCondition, clusterv1.WaitingForRemediationReason, ""))
}

func (w *fakeCluster) machineNamed(name string) *clusterv1.Machine {
	for _, machine := range w.machines {
		if machine.Name == name {
			return machine
		}
	}
	w.Fatalf("there is no Machine %s", name)
	return nil
}

func (w *fakeCluster) setCondition(machine *clusterv1.Machine, condition metav1.Condition) {
	machine.Status.Conditions = slices.DeleteFunc(machine.Status.Conditions, func(c metav1.Condition) bool { return c.Type == condition.Type })
	machine.Status.Conditions = append(machine.Status.Conditions, condition)
}

func (w *fakeCluster) record(format string, values ...any) {
	w.lines = append(w.lines, fmt.Sprintf("%4ds  %s", int(w.now.Sub(testTime).Seconds()), fmt.Sprintf(format, values...)))
}

// reconcile plans and executes until there is nothing to do.
func (w *fakeCluster) reconcile() plan.Plan[controlplanev1.KubeadmControlPlaneStatus] {
	w.Helper()
	for range 30 {
		s := w.snapshot()
		decided := validPlan(w.T, s)
		w.controlPlane.Status = decided.Status
		if len(decided.Actions) == 0 {
			return decided
		}
		before := w.failure
		w.failure = nil
		for _, action := range decided.Actions {
			if target := action.Target(); action.Verb() == "create" && w.refusedObject == target.Kind+" "+target.Name {
				w.failure = &plan.Failure{Action: action.String(), Key: plan.KeyOf(action), Reason: "ActionFailed", Message: "the API refuses it", At: w.now, Count: 1}
				break
			}
			if decided.Outcome.Reason != "UpdatingMachines" && !strings.HasPrefix(action.String(), "apply status") && action.Target().Kind != "DockerMachine" {
				w.record("%s: %s", decided.Outcome.Reason, action)
			}
			w.execute(action)
		}
		if before != nil && w.failure != nil && before.Action == w.failure.Action && len(decided.Actions) == 1 {
			return decided // the engine retries after a backoff
		}
		if len(w.members) > 0 && !w.etcdView().OK() {
			w.Fatalf("etcd has no quorum after %v", decided.Actions)
		}
	}
	w.Fatalf("the plans do not stop: %v", w.lines)
	return plan.Plan[controlplanev1.KubeadmControlPlaneStatus]{}
}

// reconcileUntilSettled runs until the control plane has converged for a while.
func (w *fakeCluster) reconcileUntilSettled() {
	w.Helper()
	quiet := 0
	for range 400 {
		decided := w.reconcile()
		if quiet++; decided.Outcome.Kind != plan.Converged {
			quiet = 0
		}
		if quiet == 3 {
			w.record("%s, members: %s", decided.Outcome.Kind, w.memberNames())
			return
		}
		w.tick()
	}
	w.Fatalf("it does not converge: %s\n%s", w.reconcile().Outcome, strings.Join(w.lines, "\n"))
}

func (w *fakeCluster) memberNames() string {
	var names []string
	for _, member := range w.members {
		names = append(names, member.Name)
	}
	return strings.Join(names, ", ")
}

// validPlan plans for a snapshot, and checks the rules of plans and the invariants of the kind.
func validPlan(t *testing.T, s Snapshot) plan.Plan[controlplanev1.KubeadmControlPlaneStatus] {
	t.Helper()
	decided := Plan(s)
	for _, broken := range append(plan.Validate(decided), invariants(s, decided)...) {
		t.Errorf("%s\n%s", broken, plan.Print(decided, s.Now))
	}
	return decided
}
