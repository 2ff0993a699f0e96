// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestPlanWarnsOfADrainWithoutAnotherNode(t *testing.T) {
	for _, test := range []struct {
		name, strategy, workers, workersAfter string
		tolerations                           []corev1.Toleration
		want                                  string
	}{
		{"the only worker", "InPlaceOnly", "1", "1", nil, "drain would not end.*PodDisruptionBudget default/web"},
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
	if err := workload.create(&corev1.Pod{ObjectMeta: named("a"), Spec: spec}, &corev1.Pod{ObjectMeta: named("b"), Spec: spec}, budget); err != nil {
		r.t.Fatal(err)
	}
	workload.store.MustModify(workload.store.Find(budgetKind.GroupKind(), client.ObjectKeyFromObject(budget)), statusSubresource,
		set(map[string]any{"observedGeneration": int64(1), "disruptionsAllowed": int64(1), "currentHealthy": int64(2), "desiredHealthy": int64(1)}, "status"))
}
