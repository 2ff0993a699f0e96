// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/workerless"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

// withDatabase returns three hosts. The first has a Pod with a local volume, whose budget allows no disruption.
func withDatabase(t *testing.T) (*careBench, *corev1.Pod) {
	b := newCareBench(t, 3, 0)
	b.addVolume(t, clusterv1.MachineControlPlaneLabel, false)
	pod, workload := staticPod("db", &host{node: b.names[0]}, metav1.NewTime(b.now)), b.clusters[demoKey]
	pod.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: "db-0"}
	pod.Spec.Volumes = []corev1.Volume{{Name: "data"}}
	pod.Spec.Volumes[0].PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: pod.ObjectMeta, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}}}
	b.expectError(workload.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}, pod, budget), "")
	workload.store.MustModify(workload.store.Find(budgetKind.GroupKind(), client.ObjectKeyFromObject(budget)), statusSubresource,
		set(map[string]any{"observedGeneration": int64(1), "expectedPods": int64(1), "desiredHealthy": int64(1)}, "status"))
	return b, pod
}

func TestDatabaseReturnsToItsControlPlane(t *testing.T) {
	b, _ := withDatabase(t)
	expect := func(when, want string) {
		t.Helper()
		b.run(t)
		if got := fmt.Sprintf("%s %s", b.node(0).Spec.Taints[0].Effect, b.node(1).Spec.Taints[0].Effect); got != want {
			t.Errorf("%s: the taints are %s, want %s", when, got, want)
		}
	}
	b.addHosts(t, 9)
	b.change(t, createdWorkers, "", "replicas: 1")
	expect("a worker", "PreferNoSchedule NoSchedule")
	b.addVolume(t, clusterv1.MachineControlPlaneLabel, true)
	expect("a volume on a closed Node", "PreferNoSchedule PreferNoSchedule")
	b.Store.MustModify(b.firstOf("Cluster"), "", set("", "metadata", "annotations", workerless.Annotation))
	expect("no annotation", "PreferNoSchedule PreferNoSchedule")
	b.Store.MustModify(b.firstOf("Cluster"), "", set("false", "metadata", "annotations", workerless.Annotation))
	expect("switched off", "NoSchedule NoSchedule")
}

// allowOutage expects a Node without a cordon and the choices, and does what the first command of slipway why does.
func (b *careBench) allowOutage(t *testing.T, pod *corev1.Pod, end string) {
	t.Helper()
	command := drains.ConsentCommand(b.machine(0))
	expectText(t, b.why(), "shop/db-0", "{"+command+" true}", end+" true}")
	b.expectError(b.clusters[demoKey].store.Get(t.Context(), client.ObjectKeyFromObject(pod), pod), "")
	if b.node(0).Spec.Unschedulable || remedy.EffectOf(command) != remedy.Cures {
		t.Errorf("the Node has unschedulable=%t, and %q has the effect %s", b.node(0).Spec.Unschedulable, command, remedy.EffectOf(command))
	}
	_, value, _ := strings.Cut(strings.Trim(command, "'"), "=")
	machine := b.Store.Find(machineGroupKind, client.ObjectKeyFromObject(b.machine(0)))
	b.Store.MustModify(machine, "", set(value, "metadata", "annotations", drains.ConsentAnnotation))
}

func TestDatabaseHoldsMaintenance(t *testing.T) {
	b, pod := withDatabase(t)
	b.expectError(b.maintain(0), "not complete")
	b.pass(2 * time.Hour)
	b.expectError(b.maintain(0), drains.ConsentCommand(b.machine(0)))
	b.allowOutage(t, pod, "--done")
	b.until("the maintenance", b.at(0, hostcare.Away))
	b.expectError(b.clusters[demoKey].store.Get(t.Context(), client.ObjectKeyFromObject(pod), pod), "not found")
}

func TestDatabaseHoldsReboot(t *testing.T) {
	b, pod := withDatabase(t)
	// The consent to an outage of the API is none to that of the database.
	b.expectError(b.request(rebooting.Request{AllowOutage: true}), "")
	b.until("the other hosts", func() bool { return len(b.log) == 2 && hostcare.RecordOf(b.machine(2)).Step == "" })
	b.pass(3 * time.Hour)
	expectText(t, fmt.Sprint(b.log), "!reboot0")
	b.allowOutage(t, pod, "--cancel")
	b.until("the end", b.ended)
}

func TestRebootContinuesWithoutTheBudget(t *testing.T) {
	b, pod := withDatabase(t)
	b.expectError(b.request(rebooting.Request{}), "")
	b.until("the other hosts", func() bool { return len(b.log) == 2 })
	b.pass(10 * time.Minute)
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: pod.Name}}
	b.expectError(b.clusters[demoKey].store.Delete(t.Context(), budget), "")
	b.pass(time.Minute)
	if hostcare.RecordOf(b.machine(0)).Blocked {
		t.Errorf("the reboot is still blocked: %s", b.why())
	}
	b.until("the end", b.ended)
}

func TestDatabaseIsLostWithItsHost(t *testing.T) {
	b, _ := withDatabase(t)
	b.switchOff(b.machine(0))
	b.pass(2 * time.Hour)
	expectText(t, b.why(), "{slipway volume discard "+b.names[0])
	_, err := volumeops.Discard(t.Context(), b.Store, b.machine(0))
	b.expectError(err, "")
	b.pass(time.Minute)
	// The simulated provider does not write its refusal.
	refused := append(b.machine(0).Status.Conditions, conditions.Update(nil, 1, b.now, conditions.False(repair.Condition, repair.NoSpareReason, ""))...)
	b.Store.MustModify(b.Store.Find(clustertree.MachineKind.GroupKind(), client.ObjectKeyFromObject(b.machine(0))), statusSubresource,
		set(toJSONValue(refused), "status", "conditions"))
	expectText(t, b.why(), "{kubectl delete machine.cluster.x-k8s.io "+b.names[0])
	b.expectError(b.Store.Delete(t.Context(), b.machine(0)), "")
	b.until("the deletion", func() bool { return !slices.Contains(machines.Names(b.machineObjects()), b.names[0]) })
}

func TestDatabaseOutlastsUpdatesInPlace(t *testing.T) {
	b, pod := withDatabase(t)
	for _, step := range [][2]string{
		{"", "kubeadmConfigSpec: {clusterConfiguration: {apiServer: {certSANs: [localhost, api.example]}}}"},
		{"", "kubeadmConfigSpec: {clusterConfiguration: {apiServer: {certSANs: [localhost]}}}"},
		{"annotations: {slipway.dev/update-strategy: InPlaceOnly}", "version: v1.37.0"},
	} {
		b.change(t, createdControlPlane, step[0], step[1])
		if got := machines.Names(b.machineObjects()); !slices.Equal(got, b.names) || *b.clusterObjects()[0].Status.ControlPlane.UpToDateReplicas != 3 {
			t.Fatalf("%s: the Machines are %v: %s", step[1], got, b.why())
		}
		b.expectError(b.clusters[demoKey].store.Get(t.Context(), client.ObjectKeyFromObject(pod), pod), "")
	}
}

func TestDatabaseGetsNoAdviceThatIsRefused(t *testing.T) {
	const spec = "kubeadmConfigSpec: {preKubeadmCommands: [date], clusterConfiguration: {apiServer: {certSANs: [api.example]}}}"
	b, _ := withDatabase(t)
	b.change(t, createdControlPlane, "", spec)
	expectText(t, b.why(), atRisk, "preKubeadmCommands changes", "!InPlaceOnly")
	b.change(t, createdControlPlane, "annotations: {slipway.dev/update-strategy: InPlaceOnly}", spec)
	expectText(t, b.why(), "{slipway volume discard "+b.names[0], "!choose another strategy")
}

func TestDatabaseOnWorkerGetsNoAdviceThatIsRefused(t *testing.T) {
	b := newCareBench(t, 1, 1)
	worker := b.addVolume(t, clusterv1.MachineSetNameLabel, false)
	read := func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
		return b.Store.Find(kind, client.ObjectKey{Namespace: "default", Name: name}), nil
	}
	adviceAfter := func(name string, value any) string {
		template, _ := read(creation.KubeadmConfigTemplateKind.GroupKind(), "demo-workers")
		spec := template.DeepCopy().Object["spec"]
		template = &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"namespace": "default", "name": name}, "spec": spec}}
		template.SetGroupVersionKind(creation.KubeadmConfigTemplateKind)
		set([]any{value}, "spec", "template", "spec", name)(template.Object)
		b.expectError(b.Apply(template, "test", true), "")
		b.Store.MustModify(b.firstOf("MachineDeployment"), "", set(name, "spec", "template", "spec", "bootstrap", "configRef", "name"))
		b.pass(time.Minute)
		tree := b.tree()
		return fmt.Sprint(remedy.Advisor{Tree: tree, ReadTemplate: read}.Explain(clustertree.OfCluster(tree.Cluster)).Next)
	}
	expectText(t, adviceAfter("users", map[string]any{"name": "a"}), "because users changes", "!InPlaceOnly")
	expectText(t, adviceAfter("files", map[string]any{"path": "/a", "content": "a"}), "update-strategy=InPlaceOnly")
	b.change(t, createdWorkers, "annotations: {slipway.dev/update-strategy: InPlaceOnly}", "replicas: 1")
	if !b.keeps(worker) || *b.clusterObjects()[0].Status.Workers.UpToDateReplicas != 1 {
		t.Errorf("the advice does not work: %s", b.why())
	}
}
