// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck_test

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/engine/workload/workloadtest"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// testEnv is a management cluster that runs the controller, and a workload cluster. The test writes the Nodes, and acts as the
// Machine controller and the owner of the Machines.
type testEnv struct {
	*testing.T
	management client.WithWatch
	nodes      client.Client
	server     *workloadtest.Server
}

func newTestEnv(t *testing.T) testEnv {
	t.Helper()
	managing, server := workloadtest.Start(t), workloadtest.Start(t)
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, apiextensionsv1.AddToScheme, clusterv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	env := testEnv{T: t, server: server}
	config := env.config(managing)
	var err error
	if env.management, err = client.NewWithWatch(config, client.Options{Scheme: scheme}); err != nil {
		t.Fatal(err)
	}
	if env.nodes, err = client.New(env.config(server), client.Options{Scheme: scheme}); err != nil {
		t.Fatal(err)
	}
	env.eventually("the servers answer", func() bool {
		return env.management.Get(t.Context(), client.ObjectKey{Name: "default"}, &corev1.Namespace{}) == nil && env.nodes.List(t.Context(), &corev1.NodeList{}) == nil
	})
	if _, err := envtest.InstallCRDs(config, envtest.CRDInstallOptions{
		Paths: []string{"../../../deploy/crds"}, CRDs: []*apiextensionsv1.CustomResourceDefinition{providerCRD("Reboot", "reboots"), providerCRD("RebootTemplate", "reboottemplates")},
		Scheme: scheme, ErrorIfPathMissing: true,
	}); err != nil {
		t.Fatal(err)
	}
	manager, err := ctrl.NewManager(config, ctrl.Options{Scheme: scheme, Logger: testr.New(t), Metrics: metricsserver.Options{BindAddress: "0"}})
	if err != nil {
		t.Fatal(err)
	}
	connections := workload.New(workload.Options{Secrets: manager.GetAPIReader(), Clusters: manager.GetCache(), Log: manager.GetLogger()})
	if err := manager.Add(connections); err != nil {
		t.Fatal(err)
	}
	if err := engine.Add(engine.New(manager, engine.Options{Workloads: connections}), machinehealthcheck.Controller()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- manager.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("manager: %v", err)
		}
	})
	env.create(credentials.KubeconfigSecret("default", "demo", server.Kubeconfig()))
	return env
}

func (env testEnv) config(server *workloadtest.Server) *rest.Config {
	env.Helper()
	config, err := workload.RESTConfig(server.Kubeconfig())
	if err != nil {
		env.Fatal(err)
	}
	return config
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

func (env testEnv) eventually(description string, condition func() bool) {
	env.Helper()
	deadline := time.After(2 * time.Minute)
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !condition() {
		select {
		case <-deadline:
			env.Fatalf("timeout: %s", description)
		case <-ticker.C:
		}
	}
}

func (env testEnv) create(object client.Object) {
	env.Helper()
	if err := env.management.Create(env.Context(), object); err != nil {
		env.Fatal(err)
	}
}

func (env testEnv) get(name string, object client.Object) {
	env.Helper()
	if err := env.management.Get(env.Context(), client.ObjectKey{Namespace: "default", Name: name}, object); err != nil {
		env.Fatal(err)
	}
}

func (env testEnv) machine(name string) *clusterv1.Machine {
	env.Helper()
	machine := &clusterv1.Machine{}
	env.get(name, machine)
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
	env.get("workers", check)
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
	env.create(machine)
	machine.Status.NodeRef.Name = name
	if err := env.management.Status().Update(env.Context(), machine); err != nil {
		env.Fatal(err)
	}
	if err := env.nodes.Create(env.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: "test:////" + name}}); err != nil {
		env.Fatal(err)
	}
	env.setNodeReady(name, corev1.ConditionTrue)
}

func (env testEnv) setNodeReady(name string, status corev1.ConditionStatus) {
	env.Helper()
	node := &corev1.Node{}
	if err := env.nodes.Get(env.Context(), client.ObjectKey{Name: name}, node); err != nil {
		env.Fatal(err)
	}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status, LastTransitionTime: metav1.Now()}}
	if err := env.nodes.Status().Update(env.Context(), node); err != nil {
		env.Fatal(err)
	}
}

// TestRemediation covers detection, remediation and recovery on real API servers.
func TestRemediation(t *testing.T) {
	env := newTestEnv(t)
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}, Spec: clusterv1.ClusterSpec{
		InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DockerCluster", Name: "demo"},
	}}
	env.create(cluster)
	cluster.Status.Initialization = clusterv1.ClusterInitializationStatus{InfrastructureProvisioned: new(true), ControlPlaneInitialized: new(true)}
	if err := env.management.Status().Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	env.createMachine("a")
	env.createMachine("b")
	env.create(&clusterv1.MachineHealthCheck{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "workers"},
		Spec: clusterv1.MachineHealthCheckSpec{
			ClusterName: "demo", Selector: metav1.LabelSelector{MatchLabels: map[string]string{"pool": "workers"}},
			Checks: clusterv1.MachineHealthCheckChecks{UnhealthyNodeConditions: []clusterv1.UnhealthyNodeCondition{{Type: "Ready", Status: "Unknown", TimeoutSeconds: new(int32(2))}}},
		},
	})
	const checked, owner = clusterv1.HealthCheckSucceededCondition, clusterv1.OwnerRemediatedCondition
	env.eventually("both Machines are healthy", func() bool {
		return env.conditionOf("a", checked) == "True HealthCheckSucceeded" && env.conditionOf("b", checked) == "True HealthCheckSucceeded"
	})
	env.eventually("the status shows both", func() bool {
		check := &clusterv1.MachineHealthCheck{}
		env.get("workers", check)
		return env.remediationAllowed() == "True RemediationAllowed" && *check.Status.ExpectedMachines == 2 && *check.Status.CurrentHealthy == 2 && len(check.Status.Targets) == 2 && len(check.OwnerReferences) == 1
	})
	env.expectNoWrites()

	env.setNodeReady("a", corev1.ConditionUnknown)
	env.eventually("remediation is requested", func() bool {
		return env.conditionOf("a", checked) == "False UnhealthyNode" && env.conditionOf("a", owner) == "False WaitingForRemediation"
	})
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	env.eventually("the condition belongs to the owner", func() bool { return !env.hasManager("a", "slipway-machinehealthcheck-owner") })
	env.expectNoWrites()
	if got := env.conditionOf("a", owner); got != "False RemediationDeferred" {
		t.Errorf("the owner's condition was overwritten: %s", got)
	}
	env.applyOwnerConditions("a", "")
	env.eventually("remediation is requested again after the owner removed its condition", func() bool { return env.conditionOf("a", owner) == "False WaitingForRemediation" })
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	env.setNodeReady("a", corev1.ConditionTrue)
	env.eventually("the Machine is healthy and the owner's condition is overridden", func() bool {
		return env.conditionOf("a", checked) == "True HealthCheckSucceeded" && env.conditionOf("a", owner) == "True HealthCheckSucceeded"
	})
	env.expectNoWrites()
	env.applyOwnerConditions("a", "")
	env.eventually("the condition is gone after the owner removed its own", func() bool { return env.conditionOf("a", owner) == "" })
	env.expectNoWrites()
	env.testExternalRemediation(t)
	env.testOutage(t)

	env.setNodeReady("b", corev1.ConditionUnknown)
	env.eventually("remediation of b is requested", func() bool { return env.conditionOf("b", owner) == "False WaitingForRemediation" })
	env.applyOwnerConditions("a", "RemediationDeferred", owner)
	env.eventually("the owner's condition on a healthy Machine is overridden", func() bool { return env.conditionOf("a", owner) == "True HealthCheckSucceeded" })
	check := &clusterv1.MachineHealthCheck{}
	env.get("workers", check)
	if err := env.management.Delete(t.Context(), check); err != nil {
		t.Fatal(err)
	}
	env.eventually("the MachineHealthCheck is gone", func() bool {
		return apierrors.IsNotFound(env.management.Get(t.Context(), client.ObjectKeyFromObject(check), check))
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
	env.eventually("the missing template is reported", func() bool { return env.remediationAllowed() == "False RemediationTemplateNotFound" })
	env.create(template)
	env.eventually("the template is found", func() bool { return env.remediationAllowed() == "True RemediationAllowed" })
	env.setNodeReady("b", corev1.ConditionUnknown)
	reboot := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "infrastructure.cluster.x-k8s.io/v1alpha1", "kind": "Reboot"}}
	key := client.ObjectKey{Namespace: "default", Name: "b"}
	env.eventually("a remediation object is created", func() bool { return env.management.Get(t.Context(), key, reboot) == nil })
	if attempts, _, _ := unstructured.NestedInt64(reboot.Object, "spec", "attempts"); attempts != 2 || !metav1.IsControlledBy(reboot, env.machine("b")) {
		t.Errorf("the remediation object is %v", reboot.Object)
	}
	env.eventually("the Machine has the condition", func() bool {
		return env.conditionOf("b", clusterv1.ExternallyRemediatedCondition) == "False WaitingForRemediation"
	})
	if got := env.conditionOf("b", clusterv1.OwnerRemediatedCondition); got != "" {
		t.Errorf("remediation was requested from the owner too: %s", got)
	}
	env.setNodeReady("b", corev1.ConditionTrue)
	env.eventually("the remediation object and its condition are gone", func() bool {
		return apierrors.IsNotFound(env.management.Get(t.Context(), key, reboot)) && env.conditionOf("b", clusterv1.ExternallyRemediatedCondition) == ""
	})
	env.setTemplate(clusterv1.MachineHealthCheckRemediationTemplateReference{})
	env.eventually("remediation by the owner is allowed", func() bool {
		check := &clusterv1.MachineHealthCheck{}
		env.get("workers", check)
		return check.Status.ObservedGeneration == check.Generation && env.remediationAllowed() == "True RemediationAllowed"
	})
	env.expectNoWrites()
}

func (env testEnv) setTemplate(ref clusterv1.MachineHealthCheckRemediationTemplateReference) {
	env.Helper()
	check := &clusterv1.MachineHealthCheck{}
	env.get("workers", check)
	before := check.DeepCopy()
	check.Spec.Remediation.TemplateRef = ref
	if err := env.management.Patch(env.Context(), check, client.MergeFrom(before)); err != nil {
		env.Fatal(err)
	}
}

// testOutage checks that an outage of the workload cluster changes no result.
func (env testEnv) testOutage(t *testing.T) {
	t.Helper()
	env.server.Stop()
	env.eventually("the outage is detected", func() bool { return env.remediationAllowed() == "Unknown ConnectionDown" })
	if got := env.conditionOf("a", clusterv1.HealthCheckSucceededCondition); got != "True HealthCheckSucceeded" {
		t.Errorf("the result changed during the outage: %s", got)
	}
	env.server.Restart()
	env.eventually("the outage is over", func() bool { return env.remediationAllowed() == "True RemediationAllowed" })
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
	if err := env.management.Status().Apply(env.Context(), client.ApplyConfigurationFromUnstructured(applied), client.FieldOwner("owner"), client.ForceOwnership); err != nil {
		env.Fatal(err)
	}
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

// expectNoWrites triggers a reconcile and checks that it writes nothing.
func (env testEnv) expectNoWrites() {
	env.Helper()
	watches := []client.ObjectList{&clusterv1.MachineList{}, &clusterv1.MachineHealthCheckList{}}
	versions := map[string]string{}
	events := make(chan client.Object, 100)
	for _, list := range watches {
		watched, err := env.management.Watch(env.Context(), list, client.InNamespace("default"))
		if err != nil {
			env.Fatal(err)
		}
		defer watched.Stop()
		go func() {
			for event := range watched.ResultChan() {
				if object, ok := event.Object.(client.Object); ok {
					events <- object
				}
			}
		}()
	}
	cluster := &clusterv1.Cluster{}
	env.get("demo", cluster)
	cluster.Annotations = map[string]string{"test.example.com/look": time.Now().String()}
	if err := env.management.Update(env.Context(), cluster); err != nil {
		env.Fatal(err)
	}
	quiet := time.After(1500 * time.Millisecond)
	for {
		select {
		case seen := <-events:
			key := string(seen.GetUID())
			if was, ok := versions[key]; ok && was != seen.GetResourceVersion() {
				env.Errorf("%T %s was written although nothing changed", seen, seen.GetName())
			}
			versions[key] = seen.GetResourceVersion()
		case <-quiet:
			return
		}
	}
}
