// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/wiring"
)

// testEnv runs the controller. The test writes the Nodes, and acts as the Machine controller and the owner of the Machines.
type testEnv struct{ *wiring.Env }

func newTestEnv(t *testing.T) testEnv {
	t.Helper()
	crds := servers.CRDs(t, "Cluster", "Machine", "MachineHealthCheck")
	env := testEnv{wiring.New(t, append(crds, providerCRD("Reboot", "reboots"), providerCRD("RebootTemplate", "reboottemplates"))...)}
	wiring.AddObserved(env.Env, machinehealthcheck.Controller(), func(s machinehealthcheck.Snapshot) *clusterv1.Cluster { return s.Cluster })
	env.Start()
	return env
}

// providerCRD accepts any fields.
func providerCRD(kind, plural string) *apiextensionsv1.CustomResourceDefinition {
	anything := true
	return &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: plural + ".infrastructure.cluster.x-k8s.io", Labels: map[string]string{"cluster.x-k8s.io/v1beta2": "v1alpha1"}},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: "infrastructure.cluster.x-k8s.io", Scope: apiextensionsv1.NamespaceScoped,
			Names: apiextensionsv1.CustomResourceDefinitionNames{Kind: kind, Plural: plural},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{
				Name: "v1alpha1", Served: true, Storage: true,
				Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: &anything}},
			}},
		},
	}
}

func (env testEnv) machine(name string) *clusterv1.Machine {
	env.Helper()
	machine := &clusterv1.Machine{}
	env.Get(name, machine)
	return machine
}

// conditionOf returns the status and reason of a Machine's condition; empty if there is none.
func (env testEnv) conditionOf(machine, conditionType string) string {
	env.Helper()
	condition := conditions.Find(env.machine(machine).Status.Conditions, conditionType)
	if condition == nil {
		return ""
	}
	return string(condition.Status) + " " + condition.Reason
}

func (env testEnv) remediationAllowed() string {
	env.Helper()
	check := &clusterv1.MachineHealthCheck{}
	env.Get("workers", check)
	condition := conditions.Find(check.Status.Conditions, clusterv1.RemediationAllowedCondition)
	if condition == nil {
		return ""
	}
	return string(condition.Status) + " " + condition.Reason
}

// createMachine creates a Machine of a MachineSet, and its Node.
func (env testEnv) createMachine(name string) {
	env.Helper()
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, Labels: map[string]string{"pool": "workers"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "MachineSet", Name: "workers", UID: "ms-uid", Controller: new(true)}},
		},
		Spec: clusterv1.MachineSpec{
			ClusterName: "demo", ProviderID: "test:////" + name, Bootstrap: clusterv1.Bootstrap{DataSecretName: new("x")},
			InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachine", Name: name},
		},
	}
	env.Create(machine)
	machine.Status.NodeRef.Name = name
	if err := env.Client.Status().Update(env.Context(), machine); err != nil {
		env.Fatal(err)
	}
	env.Create(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: "test:////" + name}})
	env.setNodeReady(name, corev1.ConditionTrue)
}

func (env testEnv) setNodeReady(name string, status corev1.ConditionStatus) {
	env.Helper()
	node := &corev1.Node{}
	if err := env.Client.Get(env.Context(), client.ObjectKey{Name: name}, node); err != nil {
		env.Fatal(err)
	}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status, LastTransitionTime: metav1.Now()}}
	if err := env.Client.Status().Update(env.Context(), node); err != nil {
		env.Fatal(err)
	}
}

// TestRemediation covers detection, remediation and recovery on a real API server.
func TestRemediation(t *testing.T) {
	env := newTestEnv(t)
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}, Spec: clusterv1.ClusterSpec{
		InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "demo"},
	}}
	env.Create(cluster)
	cluster.Status.Initialization = clusterv1.ClusterInitializationStatus{InfrastructureProvisioned: new(true), ControlPlaneInitialized: new(true)}
	if err := env.Client.Status().Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	env.createMachine("a")
	env.createMachine("b")
	env.Create(&clusterv1.MachineHealthCheck{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "workers"},
		Spec: clusterv1.MachineHealthCheckSpec{
			ClusterName: "demo", Selector: metav1.LabelSelector{MatchLabels: map[string]string{"pool": "workers"}},
			Checks: clusterv1.MachineHealthCheckChecks{UnhealthyNodeConditions: []clusterv1.UnhealthyNodeCondition{{Type: "Ready", Status: "Unknown", TimeoutSeconds: new(int32(2))}}},
		},
	})
	const checked, owner = clusterv1.HealthCheckSucceededCondition, clusterv1.OwnerRemediatedCondition
	eventually.True(env, "both Machines are healthy", func() bool {
		return env.conditionOf("a", checked) == "True HealthCheckSucceeded" && env.conditionOf("b", checked) == "True HealthCheckSucceeded"
	})
	eventually.True(env, "the status shows both", func() bool {
		check := &clusterv1.MachineHealthCheck{}
		env.Get("workers", check)
		return env.remediationAllowed() == "True RemediationAllowed" && *check.Status.ExpectedMachines == 2 && *check.Status.CurrentHealthy == 2 && len(check.Status.Targets) == 2 && len(check.OwnerReferences) == 1
	})
	env.expectSettled(2)

	env.setNodeReady("a", corev1.ConditionUnknown)
	eventually.True(env, "remediation is requested", func() bool {
		return env.conditionOf("a", checked) == "False UnhealthyNode" && env.conditionOf("a", owner) == "False WaitingForRemediation"
	})
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	eventually.True(env, "the condition belongs to the owner", func() bool { return !env.hasManager("a", "slipway-machinehealthcheck-owner") })
	env.expectSettled(1)
	if got := env.conditionOf("a", owner); got != "False RemediationDeferred" {
		t.Errorf("the owner's condition was overwritten: %s", got)
	}
	env.applyOwnerConditions("a", "")
	eventually.True(env, "remediation is requested again after the owner removed its condition", func() bool {
		return env.conditionOf("a", owner) == "False WaitingForRemediation"
	})
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	env.setNodeReady("a", corev1.ConditionTrue)
	eventually.True(env, "the Machine is healthy and the owner's condition is overridden", func() bool {
		return env.conditionOf("a", checked) == "True HealthCheckSucceeded" && env.conditionOf("a", owner) == "True HealthCheckSucceeded"
	})
	env.expectSettled(2)
	env.applyOwnerConditions("a", "")
	eventually.True(env, "the condition is gone after the owner removed its own", func() bool { return env.conditionOf("a", owner) == "" })
	env.expectSettled(2)
	env.testExternalRemediation(t)
	env.testOutage(t)

	env.setNodeReady("b", corev1.ConditionUnknown)
	eventually.True(env, "remediation of b is requested", func() bool { return env.conditionOf("b", owner) == "False WaitingForRemediation" })
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	eventually.True(env, "the owner's condition on a healthy Machine is overridden", func() bool {
		return env.conditionOf("a", owner) == "True HealthCheckSucceeded"
	})
	check := &clusterv1.MachineHealthCheck{}
	env.Get("workers", check)
	if err := env.Client.Delete(t.Context(), check); err != nil {
		t.Fatal(err)
	}
	eventually.True(env, "the MachineHealthCheck is gone", func() bool {
		return apierrors.IsNotFound(env.Client.Get(t.Context(), client.ObjectKeyFromObject(check), check))
	})
	for _, mark := range []string{env.conditionOf("b", checked), env.conditionOf("b", owner), env.conditionOf("a", checked)} {
		if mark != "" {
			t.Errorf("a condition is left: %s", mark)
		}
	}
	if got := env.conditionOf("a", owner); got != "True HealthCheckSucceeded" {
		t.Errorf("OwnerRemediated is %q, but the owner still owns fields of it", got)
	}
}

// testExternalRemediation covers the template, a remediation object and its deletion.
func (env testEnv) testExternalRemediation(t *testing.T) {
	t.Helper()
	template := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "infrastructure.cluster.x-k8s.io/v1alpha1", "kind": "RebootTemplate",
		"spec": map[string]any{"template": map[string]any{"spec": map[string]any{"attempts": int64(2)}}},
	}}
	template.SetNamespace("default")
	template.SetName("reboot")
	env.setTemplate(clusterv1.MachineHealthCheckRemediationTemplateReference{APIVersion: template.GetAPIVersion(), Kind: template.GetKind(), Name: template.GetName()})
	eventually.True(env, "the missing template is reported", func() bool { return env.remediationAllowed() == "False RemediationTemplateNotFound" })
	env.Create(template)
	eventually.True(env, "the template is found", func() bool { return env.remediationAllowed() == "True RemediationAllowed" })
	env.setNodeReady("b", corev1.ConditionUnknown)
	reboot := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "infrastructure.cluster.x-k8s.io/v1alpha1", "kind": "Reboot"}}
	key := client.ObjectKey{Namespace: "default", Name: "b"}
	eventually.True(env, "a remediation object is created", func() bool { return env.Client.Get(t.Context(), key, reboot) == nil })
	if attempts, _, _ := unstructured.NestedInt64(reboot.Object, "spec", "attempts"); attempts != 2 || !metav1.IsControlledBy(reboot, env.machine("b")) {
		t.Errorf("the remediation object is %v", reboot.Object)
	}
	eventually.True(env, "the Machine has the condition", func() bool {
		return env.conditionOf("b", clusterv1.ExternallyRemediatedCondition) == "False WaitingForRemediation"
	})
	if got := env.conditionOf("b", clusterv1.OwnerRemediatedCondition); got != "" {
		t.Errorf("remediation was requested from the owner too: %s", got)
	}
	env.setNodeReady("b", corev1.ConditionTrue)
	eventually.True(env, "the remediation object and its condition are gone", func() bool {
		return apierrors.IsNotFound(env.Client.Get(t.Context(), key, reboot)) && env.conditionOf("b", clusterv1.ExternallyRemediatedCondition) == ""
	})
	env.setTemplate(clusterv1.MachineHealthCheckRemediationTemplateReference{})
	eventually.True(env, "remediation by the owner is allowed", func() bool {
		check := &clusterv1.MachineHealthCheck{}
		env.Get("workers", check)
		return check.Status.ObservedGeneration == check.Generation && env.remediationAllowed() == "True RemediationAllowed"
	})
	env.expectSettled(2)
}

func (env testEnv) setTemplate(ref clusterv1.MachineHealthCheckRemediationTemplateReference) {
	env.Helper()
	check := &clusterv1.MachineHealthCheck{}
	env.Get("workers", check)
	before := check.DeepCopy()
	check.Spec.Remediation.TemplateRef = ref
	if err := env.Client.Patch(env.Context(), check, client.MergeFrom(before)); err != nil {
		env.Fatal(err)
	}
}

// testOutage checks that an outage of the workload cluster changes no result.
func (env testEnv) testOutage(t *testing.T) {
	t.Helper()
	// The controller keeps a status for a minute after its last transition, which the golden plans cover.
	eventually.NoError(env, "the status is old", func() error {
		check := &clusterv1.MachineHealthCheck{}
		env.Get("workers", check)
		for i := range check.Status.Conditions {
			check.Status.Conditions[i].LastTransitionTime = metav1.NewTime(time.Now().Add(-time.Hour))
		}
		return env.Client.Status().Update(t.Context(), check)
	})
	env.Workload.SetDown(true)
	eventually.True(env, "the outage is detected", func() bool { return env.remediationAllowed() == "Unknown ConnectionDown" })
	if got := env.conditionOf("a", clusterv1.HealthCheckSucceededCondition); got != "True HealthCheckSucceeded" {
		t.Errorf("the result changed during the outage: %s", got)
	}
	env.Workload.SetDown(false)
	eventually.True(env, "the outage is over", func() bool { return env.remediationAllowed() == "True RemediationAllowed" })
	for _, machine := range []string{"a", "b"} {
		if got := env.conditionOf(machine, clusterv1.HealthCheckSucceededCondition); got != "True HealthCheckSucceeded" {
			t.Errorf("the result of Machine %s changed after the outage: %s", machine, got)
		}
	}
}

// applyOwnerConditions applies exactly the given conditions as the owner.
func (env testEnv) applyOwnerConditions(machine, reason string, conditionTypes ...string) {
	env.Helper()
	list := []any{}
	for _, conditionType := range conditionTypes {
		list = append(list, map[string]any{
			"type": conditionType, "status": "False", "reason": reason, "message": "later", "lastTransitionTime": "2026-01-02T03:04:05Z",
		})
	}
	applied := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "status": map[string]any{"conditions": list},
	}}
	applied.SetNamespace("default")
	applied.SetName(machine)
	env.Must(env.Client.Status().Apply(env.Context(), client.ApplyConfigurationFromUnstructured(applied), client.FieldOwner("owner"), client.ForceOwnership))
}

func (env testEnv) hasManager(machine, manager string) bool {
	env.Helper()
	for _, entry := range env.machine(machine).ManagedFields {
		if entry.Manager == manager {
			return true
		}
	}
	return false
}

// expectSettled first waits for the count, which the engine delays.
func (env testEnv) expectSettled(healthy int32) {
	env.Helper()
	eventually.True(env, "the status counts the healthy Machines", func() bool {
		check := &clusterv1.MachineHealthCheck{}
		env.Get("workers", check)
		return *check.Status.CurrentHealthy == healthy
	})
	env.ExpectNoWrites("Machine", "MachineHealthCheck")
}
