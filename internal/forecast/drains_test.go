// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

func TestPlanWarnsOfADrainWithoutAnotherNode(t *testing.T) {
	for _, test := range []struct {
		name, strategy, workers, workersAfter string
		tolerations                           []corev1.Toleration
		want                                  string
	}{
		{"the only worker", "InPlaceOnly", "1", "1", nil, "will be blocked.*stops no Pod.*PodDisruptionBudget default/web.*allow-outage=v1.37.3"},
		{"an allowed outage", "InPlaceOnly, drains: {allowOutage: true}", "1", "1", nil, "!drain"},
		{"two workers", "InPlaceOnly", "2", "2", nil, "!drain"},
		{"a second worker in the same file", "InPlaceOnly", "1", "2", nil, "!drain"},
		{"a successor", "Replace", "1", "1", nil, "!drain"},
		{"Pods for the control plane", "InPlaceOnly", "1", "1", []corev1.Toleration{{Operator: corev1.TolerationOpExists}}, "!drain"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			file := clusterFile{class: builtin.Containers, version: "v1.36.8", groups: "{class: worker, name: a, replicas: " + test.workers + "}"}
			r := newRepository(t, file.files().settings("prod", "clusterName: prod, updateStrategy: "+test.strategy))
			r.addGuardedPods(test.tolerations)

			file.version, file.groups = "v1.37.3", "{class: worker, name: a, replicas: "+test.workersAfter+"}"
			options := forecastOptions(t, r.Simulator, workloadConnections{r.Simulator}, file.files()["Cluster/prod"])
			options.Controllers = settingsControllers()
			got, err := RunForecast(t.Context(), options)
			if err != nil {
				t.Fatal(err)
			}
			r.expect(got.Warnings, test.want)
			if blocked := len(got.StuckDrains) > 0; blocked != (len(got.Pending) > 0) {
				t.Errorf("blocked is %t, and these objects are not ready: %v", blocked, got.Pending)
			}
		})
	}
}

func TestBlockedUpgradeContinuesByItself(t *testing.T) {
	for name, cure := range map[string]struct{ workers, settings string }{"a second worker": {"2", ""}, "the setting": {"1", ", drains: {allowOutage: true}"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := func(version, workers, more string) files {
				file := clusterFile{class: builtin.Containers, version: version, groups: "{class: worker, name: a, replicas: " + workers + "}"}
				return file.files().settings("prod", "clusterName: prod, updateStrategy: InPlaceOnly"+more)
			}
			r := newRepository(t, files("v1.36.8", "1", ""))
			r.addGuardedPods(nil)
			worker := func() *clusterv1.Machine { return slices.DeleteFunc(r.machineObjects(), machines.IsControlPlane)[0] }
			r.commit(files("v1.37.3", "1", ""))
			r.now = r.now.Add(3 * time.Hour)
			r.commit(files("v1.37.3", "1", ""))
			store, first := r.clusters[client.ObjectKeyFromObject(r.cluster("prod"))].store, worker()
			node := &corev1.Node{}
			if err := store.Get(t.Context(), client.ObjectKey{Name: first.Status.NodeRef.Name}, node); err != nil || node.Spec.Unschedulable ||
				store.Find(podKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: "a"}) == nil || !inplace.RecordOf(first).Blocked {
				t.Fatalf("the drain has begun: %v, %+v, %+v", err, node.Spec, inplace.RecordOf(first))
			}
			var objects []*unstructured.Unstructured
			for _, kind := range clustertree.Kinds() {
				objects = append(objects, r.Store.All(kind)...)
			}
			tree, err := clustertree.New(objects, "prod")
			if err != nil {
				t.Fatal(err)
			}
			tree.Now = r.now
			found := diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster))[0]
			expectText(t, fmt.Sprint(found.Level, remedy.Advisor{Tree: tree}.Suggest(found.Problem)), "blocked", "{"+drains.ConsentCommand(first)+" true}")
			r.commit(files("v1.37.3", cure.workers, cure.settings))
			r.now = r.now.Add(time.Minute)
			r.commit(files("v1.37.3", cure.workers, cure.settings))
			for _, machine := range r.machineObjects() {
				if machine.Spec.Version != "v1.37.3" {
					t.Errorf("Machine %s has %s: %+v", machine.Name, machine.Spec.Version, inplace.RecordOf(machine))
				}
			}
		})
	}
}

// addGuardedPods puts two Pods on a worker, of which a budget allows one to stop.
func (r *repository) addGuardedPods(tolerations []corev1.Toleration) {
	workload, all := r.clusters[client.ObjectKeyFromObject(r.cluster("prod"))], r.machineObjects()
	worker := slices.DeleteFunc(slices.Clone(all), machines.IsControlPlane)[0].Status.NodeRef.Name
	controlPlane := all[slices.IndexFunc(all, machines.IsControlPlane)].Status.NodeRef.Name
	workload.store.MustModify(workload.store.Find(nodeKind.GroupKind(), client.ObjectKey{Name: controlPlane}), "", func(node map[string]any) {
		set([]any{map[string]any{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}}, "spec", "taints")(node)
	})
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }
	spec := corev1.PodSpec{NodeName: worker, Tolerations: tolerations}
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: named("web"), Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}}}
	a, b := &corev1.Pod{ObjectMeta: named("a"), Spec: spec}, &corev1.Pod{ObjectMeta: named("b"), Spec: spec}
	a.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "web", UID: "web", Controller: new(true)}}
	b.OwnerReferences = a.OwnerReferences
	if err := workload.create(a, b, budget); err != nil {
		r.t.Fatal(err)
	}
	workload.disruptionsAllowed[client.ObjectKeyFromObject(budget)] = 1
	for _, pod := range []*corev1.Pod{a, b} {
		workload.store.MustModify(workload.store.Find(podKind.GroupKind(), client.ObjectKeyFromObject(pod)), statusSubresource,
			set(map[string]any{"phase": "Running", "conditions": []any{map[string]any{"type": "Ready", "status": "True"}}}, "status"))
	}
	workload.store.MustModify(workload.store.Find(budgetKind.GroupKind(), client.ObjectKeyFromObject(budget)), statusSubresource,
		set(map[string]any{"observedGeneration": int64(1), "disruptionsAllowed": int64(1), "currentHealthy": int64(2), "desiredHealthy": int64(1)}, "status"))
}
