// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// updateDrain is an upgrade in place of Node a, with the Pods other, web-0 and web-1, and a budget that needs one Pod of web.
type updateDrain struct {
	Snapshot
	t *testing.T
}

func newUpdateDrain(t *testing.T) *updateDrain {
	web := map[string]string{"app": "web"}
	u := &updateDrain{drainingSnapshot(newPod("shop", "other", nil), newPod("shop", "web-0", web), newPod("shop", "web-1", web)), t}
	for pod := range pointers(u.Drain.Value.Pods) {
		pod.Spec.NodeName, pod.OwnerReferences = "a", []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Controller: new(true)}}
	}
	record := inplace.Record{ID: "id", Change: "change", Version: "v1.37.0"}.At(inplace.Draining, u.Now)
	u.Machine.DeletionTimestamp, u.Machine.Annotations = nil, map[string]string{inplace.RecordAnnotation: records.Encode(record)}
	u.Node.Value.Spec.Unschedulable = false
	u.Drain.Value.Budgets = []policyv1.PodDisruptionBudget{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
		Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: web}},
	}}
	u.healthy(2)
	return u
}

func (u *updateDrain) healthy(count int32) {
	u.Drain.Value.Budgets[0].Status = policyv1.PodDisruptionBudgetStatus{
		ExpectedPods: 2, DesiredHealthy: 1, CurrentHealthy: count, DisruptionsAllowed: count - 1,
	}
}

func (u *updateDrain) addNode(name string) *corev1.Node {
	around := &u.Drain.Value.Around
	around.Nodes = append(around.Nodes, corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: u.Node.Value.Status})
	return &around.Nodes[len(around.Nodes)-1]
}

// evictFirst leaves web-1 on the Node, and a successor of web-0 that does not serve: on another Node, or without one.
func (u *updateDrain) evictFirst(node string) {
	successor := u.Drain.Value.Pods[1]
	successor.Spec.NodeName, successor.Status = node, corev1.PodStatus{Phase: corev1.PodPending}
	if node == "" {
		successor.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Reason: corev1.PodReasonUnschedulable}}
	}
	u.Drain.Value.Pods, u.Drain.Value.Around.Pods = u.Drain.Value.Pods[2:], []corev1.Pod{successor, u.Drain.Value.Pods[2]}
	u.healthy(1)
}

// expect applies the writes to the record and the cordon until there is none, and compares the steps and the last outcome.
func (u *updateDrain) expect(want string) {
	u.t.Helper()
	var steps []string
	for range 10 {
		s, node := newState(u.Snapshot), u.Node.Value
		if liftCordon(s) != nil {
			steps, node.Spec.Unschedulable, node.Annotations = append(steps, "uncordon"), false, nil
			continue
		}
		if !drainsForUpdate(u.Machine) {
			steps = append(steps, string(s.update.Step))
			break
		}
		decided, patches := drainForUpdate(s), 0
		if violations := invariants(u.Snapshot, plan.New(decided, clusterv1.MachineStatus{})); len(violations) > 0 {
			u.t.Error(violations)
		}
		for _, action := range decided.Actions {
			switch patch, isPatch := action.(plan.Patch); {
			case !isPatch:
				steps = append(steps, action.Verb()+" "+action.Target().Name)
			case patch.Ref.Kind == nodeKind.Kind:
				steps, node.Spec.Unschedulable, node.Annotations = append(steps, "cordon"), true, map[string]string{inplace.CordonAnnotation: "id"}
				patches++
			default:
				u.Machine.Annotations[inplace.RecordAnnotation] = fmt.Sprint(patch.Operations[2].Value)
				patches++
			}
		}
		if patches == 0 {
			steps = append(steps, fmt.Sprint(decided.Outcome.Kind))
			break
		}
	}
	if got := strings.Join(steps, ", "); got != want {
		u.t.Fatalf("got %q, want %q: %+v", got, want, inplace.RecordOf(u.Machine))
	}
}

const begins = "cordon, evict other, evict web-0, Acting"

func TestEndlessDrainStopsNoPod(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*updateDrain)
		want   string
	}{
		"a second worker": {func(u *updateDrain) { u.addNode("b") }, begins},
		"one that starts": {func(u *updateDrain) { u.Drain.Value.Around.Joining = true }, "Waiting"},
		"no budget":       {func(u *updateDrain) { u.Drain.Value.Budgets = nil }, "cordon, evict other, evict web-0, evict web-1, Acting"},
		"a timeout":       {func(u *updateDrain) { u.Machine.Spec.Deletion.NodeDrainTimeoutSeconds = new(int32(1)) }, begins},
		"a backup has stopped the Pods": {func(u *updateDrain) {
			u.Drain.Value.Pods = []corev1.Pod{u.Drain.Value.Pods[0], newPod("kube-system", "hold", map[string]string{volumetasks.HoldLabel: "task"})}
		}, "Blocked"},
		"no drain": {func(u *updateDrain) { u.Machine.Annotations[clusterv1.ExcludeNodeDrainingAnnotation] = "" }, "HandingOver"},
		"a Pod is skipped": {func(u *updateDrain) {
			u.Drain.Value.Pods[2].Labels = map[string]string{"app": "web", clusterv1.PodDrainLabel: "skip"}
		}, begins},
		"consent":            {func(u *updateDrain) { u.Machine.Annotations[drains.ConsentAnnotation] = "v1.37.0" }, begins},
		"an earlier consent": {func(u *updateDrain) { u.Machine.Annotations[drains.ConsentAnnotation] = "v1.36.0" }, "Blocked"},
		"an unread cluster":  {func(u *updateDrain) { u.Drain = plan.Known[*Drain]{Err: "no answer"} }, "Waiting"},
		"hours later":        {func(u *updateDrain) { u.addNode("b"); u.Now = u.Now.Add(3 * time.Hour) }, "CleaningUp"},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUpdateDrain(t)
			u.expect("Blocked")
			u.Now = u.Now.Add(time.Minute)
			test.change(u)
			u.expect(test.want)
		})
	}
}

// After a backup has stopped a Pod, its successor is on no Node for a moment, so the drain seems to have nothing in its way.
func TestBlockOutlastsAnUnplacedSuccessor(t *testing.T) {
	u := newUpdateDrain(t)
	u.expect("Blocked")
	u.Machine.Annotations[volumes.RecordAnnotation] = volumes.Encode("a", []volumes.Volume{{Name: "pv", Claim: "shop/data"}})
	successor := newPod("shop", "web-0", nil)
	successor.CreationTimestamp, successor.Spec.NodeName = metav1.NewTime(u.Now), ""
	successor.Spec.Volumes = []corev1.Volume{{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
	u.Drain.Value.Pods, u.Drain.Value.Around.Pods = u.Drain.Value.Pods[:1], []corev1.Pod{successor}
	u.Now = u.Now.Add(budgetPatience - time.Second)
	u.expect("Blocked")
	u.Now = u.Now.Add(time.Second)
	u.expect("cordon, evict other, Acting")
}

func TestAllowedOutageStopsTheLastPod(t *testing.T) {
	u := newUpdateDrain(t)
	u.Machine.Annotations[drains.ConsentAnnotation] = "v1.37.0"
	u.expect(begins)
	u.evictFirst("")
	u.expect("delete web-1, Acting")
}

func TestAllowedOutageSparesAReplicaWhileAnotherStarts(t *testing.T) {
	u := newUpdateDrain(t)
	u.Machine.Annotations[drains.ConsentAnnotation] = "v1.37.0"
	u.addNode("b")
	u.expect(begins)
	u.evictFirst("b")
	u.expect("Waiting")
	u.Now = u.Now.Add(budgetPatience)
	u.expect("delete web-1, Acting")
}

func TestSettingStopsNoPodOfADrainThatCanEnd(t *testing.T) {
	u := newUpdateDrain(t)
	u.Cluster.Annotations = map[string]string{keys.AppliedAnnotation: effective.DrainOutage + "=true prod\n"}
	u.addNode("b")
	u.expect(begins)
	u.evictFirst("b")
	u.Now = u.Now.Add(recoveryPatience - time.Second)
	u.expect("Waiting")
	u.Now = u.Now.Add(time.Second)
	u.expect("delete web-1, Acting")
}

func TestRebootWaitsForASlowReplica(t *testing.T) {
	u := newUpdateDrain(t)
	u.Machine.Annotations = map[string]string{hostcare.RecordAnnotation: records.Encode(hostcare.Record{Run: "run"}.At(hostcare.Draining, u.Now))}
	u.addNode("b")
	u.evictFirst("b")
	for waited, blocks := range map[time.Duration]bool{recoveryPatience - time.Second: false, recoveryPatience: true} {
		s := newState(u.Snapshot)
		s.Now = s.Now.Add(waited)
		if got := followBlock(s); (got != nil) != blocks {
			t.Errorf("after %s: got %v", waited, got)
		}
	}
}

func TestBudgetAtZeroIsAWait(t *testing.T) {
	u := newUpdateDrain(t)
	u.addNode("b")
	u.evictFirst("b")
	u.expect("Waiting")
	u.Now = u.Now.Add(recoveryPatience - time.Second)
	u.expect("Waiting")
	u.Now = u.Now.Add(time.Second)
	u.expect("Blocked")
}

// The prediction knows no constraints of spread, for example.
func TestEndlessDrainIsGivenUpOnce(t *testing.T) {
	u := newUpdateDrain(t)
	u.addNode("b")
	all := u.Drain.Value.Pods
	u.expect(begins)
	u.evictFirst("")
	u.expect("Waiting")
	u.Now = u.Now.Add(budgetPatience)
	u.expect("uncordon, Blocked")
	u.Drain.Value.Pods, u.Drain.Value.Around.Pods = all, all
	u.healthy(2)
	u.expect("Blocked")
	u.addNode("c")
	u.expect(begins)
}

func TestOperatorGetsTheCordon(t *testing.T) {
	u := newUpdateDrain(t)
	u.addNode("b")
	budget := &u.Drain.Value.Budgets[0]
	budget.OwnerReferences, budget.Status.DesiredHealthy, budget.Status.DisruptionsAllowed = []metav1.OwnerReference{{}}, 2, 0
	u.expect("cordon, Waiting")
	u.Now = u.Now.Add(budgetPatience)
	u.expect("uncordon, Blocked")
	u.Now = u.Now.Add(retryPause)
	u.expect("CleaningUp")
}

func TestDrainWaitsForANodeThatReturns(t *testing.T) {
	u := newUpdateDrain(t)
	other := u.addNode("b")
	other.Spec.Unschedulable, other.Annotations = true, map[string]string{inplace.CordonAnnotation: "id"}
	u.Now = u.Now.Add(recoveryPatience)
	u.expect("Waiting")
	other.Spec.Unschedulable, other.Annotations = false, nil
	u.expect(begins)
}
