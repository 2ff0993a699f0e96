// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/plantest"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// randomCluster is a random Snapshot with the scenario of each Machine by its name.
type randomCluster struct {
	Snapshot
	scenarioOf map[string]string
	limit      int
}

var scenarios = []string{"healthy", "healthy", "healthy", "healthy", "unhealthy", "node-deleted", "annotated", "timeout-running", "starting", "deleting", "skipped", "paused"}

func newRandomCluster(random *rand.Rand) randomCluster {
	yes := true
	c := randomCluster{scenarioOf: map[string]string{}}
	c.Now = testTime
	c.HealthCheck = &clusterv1.MachineHealthCheck{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "workers", UID: "hc", CreationTimestamp: metav1.NewTime(testTime.Add(-2 * time.Hour)), Generation: 1},
		Spec: clusterv1.MachineHealthCheckSpec{
			ClusterName: "demo", Selector: metav1.LabelSelector{MatchLabels: map[string]string{"pool": "workers"}},
			Checks: clusterv1.MachineHealthCheckChecks{UnhealthyNodeConditions: []clusterv1.UnhealthyNodeCondition{{Type: "Ready", Status: "Unknown", TimeoutSeconds: new(int32(60))}}},
		},
	}
	c.Cluster = &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "c"}}
	c.Cluster.Status.Initialization = clusterv1.ClusterInitializationStatus{InfrastructureProvisioned: &yes, ControlPlaneInitialized: &yes}
	c.Connection = Connection{Connected: true, LastSuccess: testTime, ReachableSince: testTime.Add(-time.Hour)}
	count := random.Intn(9)
	for i := range count {
		c.addMachine(fmt.Sprintf("m%d", i), scenarios[random.Intn(len(scenarios))], random)
	}
	c.limit = random.Intn(count + 1)
	limit := intstr.FromInt32(int32(c.limit))
	c.HealthCheck.Spec.Remediation.TriggerIf.UnhealthyLessThanOrEqualTo = &limit
	if random.Intn(3) == 0 {
		c.HealthCheck.Spec.Remediation.TemplateRef = clusterv1.MachineHealthCheckRemediationTemplateReference{
			APIVersion: "infrastructure.cluster.x-k8s.io/v1alpha1", Kind: "RebootTemplate", Name: "reboot",
		}
		c.Template = plan.KnownValue(&contract.Object{Contract: contract.V1Beta2, Unstructured: &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "infrastructure.cluster.x-k8s.io/v1alpha1", "kind": "RebootTemplate",
			"metadata": map[string]any{"namespace": "default", "name": "reboot"}, "spec": map[string]any{"template": map[string]any{"spec": map[string]any{}}},
		}}}, testTime)
		c.Requests = plan.KnownValue(map[string]*contract.Object{}, testTime)
	}
	switch random.Intn(5) {
	case 0:
		c.Connection = Connection{LastSuccess: testTime.Add(-time.Minute), ReachableSince: testTime.Add(-time.Hour), Err: "no answer"}
		c.Nodes = plan.Known[[]Node]{Err: "not connected"}
	case 1:
		c.Connection.LastSuccess = testTime.Add(-2 * unreachableAfter)
	}
	return c
}

func (c *randomCluster) addMachine(name, scenario string, random *rand.Rand) {
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, UID: types.UID("uid-" + name), Labels: map[string]string{"pool": "workers"}, Annotations: map[string]string{},
			CreationTimestamp: metav1.NewTime(testTime.Add(-time.Hour)), Generation: 1,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "MachineSet", Name: "workers", UID: "ms", Controller: new(true)}},
		},
		Spec:   clusterv1.MachineSpec{ClusterName: "demo", ProviderID: "test:////" + name},
		Status: clusterv1.MachineStatus{NodeRef: clusterv1.MachineNodeReference{Name: name}},
	}
	node := Node{Name: name, ProviderID: machine.Spec.ProviderID, Conditions: []corev1.NodeCondition{{Type: "Ready", Status: "True", LastTransitionTime: metav1.NewTime(testTime.Add(-30 * time.Minute))}}}
	setUnhealthy := func(ago time.Duration) {
		node.Conditions[0].Status, node.Conditions[0].LastTransitionTime = "Unknown", metav1.NewTime(testTime.Add(-ago))
	}
	hasNode := true
	switch scenario {
	case "unhealthy":
		setUnhealthy(time.Minute + time.Duration(random.Intn(100))*time.Second)
	case "node-deleted":
		hasNode = false
	case "annotated":
		machine.Annotations[clusterv1.RemediateMachineAnnotation] = ""
	case "timeout-running":
		setUnhealthy(time.Duration(random.Intn(60)) * time.Second)
	case "starting":
		hasNode, machine.Status.NodeRef.Name = false, ""
		machine.CreationTimestamp = metav1.NewTime(testTime.Add(-time.Minute))
	case "deleting":
		machine.DeletionTimestamp, machine.Finalizers = &metav1.Time{Time: testTime.Add(-time.Minute)}, []string{clusterv1.MachineFinalizer}
	case "skipped":
		machine.Annotations[clusterv1.MachineSkipRemediationAnnotation] = ""
		setUnhealthy(time.Hour)
	case "paused":
		machine.Annotations[clusterv1.PausedAnnotation] = ""
		setUnhealthy(time.Hour)
	}
	if hasNode {
		c.Nodes.Value = append(c.Nodes.Value, node)
	}
	c.Machines = append(c.Machines, machine)
	c.scenarioOf[name] = scenario
}

// notHealthy counts the Machines that count for triggerIf while the cluster is reachable.
func (c randomCluster) notHealthy() (count int) {
	for _, scenario := range c.scenarioOf {
		if scenario != "healthy" && scenario != "skipped" && scenario != "paused" {
			count++
		}
	}
	return count
}

// TestInvariantsOnRandomClusters checks plans until no actions are left.
func TestInvariantsOnRandomClusters(t *testing.T) {
	requested := 0
	for seed := range int64(150) {
		c := newRandomCluster(rand.New(rand.NewSource(seed)))
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			for round := 0; ; round++ {
				raw, err := json.Marshal(c.Snapshot)
				if err != nil {
					t.Fatal(err)
				}
				decided := plantest.CheckPlan(t, subject, raw)
				requested += c.checkPlan(t, decided)
				if len(decided.Actions) == 0 {
					return
				}
				if round == 5 {
					t.Fatalf("still acting: %s", plan.Print(decided, c.Now))
				}
				c.applyActions(t, decided.Actions)
			}
		})
	}
	if requested < 40 {
		t.Errorf("only %d remediations were requested", requested)
	}
}

// checkPlan checks a plan against the scenarios, and counts the requested remediations.
func (c randomCluster) checkPlan(t *testing.T, decided plan.Plan[clusterv1.MachineHealthCheckStatus]) (requested int) {
	t.Helper()
	reachable := c.Connection.Connected && c.Now.Sub(c.Connection.LastSuccess) <= unreachableAfter
	for _, action := range decided.Actions {
		if action.Target().Kind == "MachineHealthCheck" {
			continue
		}
		scenario := c.scenarioOf[action.Target().Name]
		if scenario == "paused" || scenario == "deleting" {
			t.Errorf("%s: the Machine is %s", action, scenario)
		}
		apply, isApply := action.(plan.Apply)
		_, isCreate := action.(plan.Create)
		if !isCreate && !(isApply && requestsOwnerRemediation(apply)) {
			continue
		}
		requested++
		if scenario != "unhealthy" && scenario != "node-deleted" && scenario != "annotated" {
			t.Errorf("%s: the Machine is %s", action, scenario)
		}
		if scenario != "annotated" && !reachable {
			t.Errorf("%s: the cluster is unreachable", action)
		}
		if reachable && c.notHealthy() > c.limit {
			t.Errorf("%s: %d Machines are not healthy, the limit is %d", action, c.notHealthy(), c.limit)
		}
	}
	status := decided.Status
	checked := 0
	for _, scenario := range c.scenarioOf {
		if scenario != "skipped" && scenario != "paused" {
			checked++
		}
	}
	if int(*status.ExpectedMachines) != checked || len(status.Targets) != checked || !slices.IsSorted(status.Targets) {
		t.Errorf("%d Machines are checked, but the status has %d: %v", checked, *status.ExpectedMachines, status.Targets)
	}
	if healthy := int(*status.CurrentHealthy); reachable && healthy != checked-c.notHealthy() {
		t.Errorf("%d Machines are healthy, want %d", healthy, checked-c.notHealthy())
	}
	return requested
}

// applyActions has the effects of an API server.
func (c *randomCluster) applyActions(t *testing.T, actions []plan.Action) {
	t.Helper()
	for _, action := range actions {
		switch action := action.(type) {
		case plan.Create:
			c.Requests.Value[action.Object.GetName()] = &contract.Object{Contract: contract.V1Beta2, Unstructured: action.Object}
		case plan.Delete:
			delete(c.Requests.Value, action.Ref.Name)
		case plan.Apply:
			if action.Target().Kind == "MachineHealthCheck" {
				c.HealthCheck.Finalizers, c.HealthCheck.Labels, c.HealthCheck.OwnerReferences = action.Object.GetFinalizers(), action.Object.GetLabels(), action.Object.GetOwnerReferences()
				continue
			}
			i := slices.IndexFunc(c.Machines, func(m *clusterv1.Machine) bool { return m.UID == action.Object.GetUID() })
			applyStatus(t, c.Machines[i], action)
		default:
			t.Fatalf("unexpected action %T", action)
		}
	}
}

func applyStatus(t *testing.T, machine *clusterv1.Machine, apply plan.Apply) {
	t.Helper()
	manager := plan.FieldManager(name, apply.Aspect)
	machine.ManagedFields = slices.DeleteFunc(machine.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == manager })
	for conditionType, aspect := range aspects {
		if aspect == apply.Aspect {
			machine.Status.Conditions = slices.DeleteFunc(machine.Status.Conditions, func(c metav1.Condition) bool { return c.Type == conditionType })
		}
	}
	var read clusterv1.Machine
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(apply.Object.Object, &read); err != nil {
		t.Fatal(err)
	}
	for _, condition := range read.Status.Conditions {
		machine.Status.Conditions = append(machine.Status.Conditions, condition)
		fields := fmt.Sprintf(`{"f:status":{"f:conditions":{"k:{\"type\":\"%s\"}":{".":{},"f:type":{},"f:status":{},"f:reason":{},"f:message":{},"f:lastTransitionTime":{},"f:observedGeneration":{}}}}}`, condition.Type)
		machine.ManagedFields = append(machine.ManagedFields, metav1.ManagedFieldsEntry{
			Manager: manager, Operation: metav1.ManagedFieldsOperationApply, Subresource: "status", APIVersion: "cluster.x-k8s.io/v1beta2", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(fields),
		})
	}
}

// TestRecoveryWithdrawsRequests checks that all requests are removed after all Machines are healthy.
func TestRecoveryWithdrawsRequests(t *testing.T) {
	for seed := range int64(60) {
		c := newRandomCluster(rand.New(rand.NewSource(seed)))
		reconcileUntilStable(t, &c)
		c.Connection = Connection{Connected: true, LastSuccess: testTime, ReachableSince: testTime.Add(-time.Hour)}
		c.Nodes = plan.KnownValue([]Node(nil), testTime)
		for _, machine := range c.Machines {
			machine.Annotations, machine.Status.NodeRef.Name = nil, machine.Name
			c.Nodes.Value = append(c.Nodes.Value, Node{Name: machine.Name})
		}
		reconcileUntilStable(t, &c)
		for _, machine := range c.Machines {
			if machines.Deleting(machine) {
				continue
			}
			list := machine.Status.Conditions
			if !conditions.HasStatus(list, clusterv1.HealthCheckSucceededCondition, metav1.ConditionTrue) || len(list) != 1 || c.Requests.Value[machine.Name] != nil {
				t.Errorf("seed %d: Machine %s is healthy, but has the conditions %+v", seed, machine.Name, list)
			}
		}
	}
}

func reconcileUntilStable(t *testing.T, c *randomCluster) {
	t.Helper()
	for range 6 {
		decided := Plan(c.Snapshot)
		if len(decided.Actions) == 0 {
			return
		}
		c.applyActions(t, decided.Actions)
	}
	t.Fatal("still acting after 6 plans")
}

// TestUnhealthyAt checks that timeouts do not run during an outage.
func TestUnhealthyAt(t *testing.T) {
	at := func(seconds int) time.Time { return testTime.Add(time.Duration(seconds) * time.Second) }
	outage := Connection{PreviousSuccess: at(100), ReachableSince: at(300)}
	for _, test := range []struct {
		name       string
		connection Connection
		since      time.Time
		want       time.Time
	}{
		{"no outage", Connection{}, at(0), at(60)},
		{"expired before the outage", outage, at(20), at(80)},
		{"expired at its start", outage, at(40), at(100)},
		{"began before the outage", outage, at(80), at(340)},
		{"began during the outage", outage, at(200), at(360)},
		{"began at its end", outage, at(300), at(360)},
		{"began after the outage", outage, at(310), at(370)},
		{"began before this process started", Connection{ReachableSince: at(300)}, at(20), at(360)},
		{"unknown start", Connection{ReachableSince: at(300)}, time.Time{}, at(360)},
	} {
		if got := unhealthyAt(Snapshot{Connection: test.connection}, test.since, time.Minute); !got.Equal(test.want) {
			t.Errorf("%s: unhealthy at %s, want %s", test.name, got, test.want)
		}
	}
}
