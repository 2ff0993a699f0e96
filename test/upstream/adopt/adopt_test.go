// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const core = "cluster.x-k8s.io/v1beta2"

// Clusters of upstream's managers, with and without a class, are adopted, scaled, handed back and scaled again. No Machine is replaced.
func TestAdoptAndReturn(t *testing.T) {
	s, began := startServer(t), time.Now()
	step := func(name string) { t.Logf("%s: %s", time.Since(began).Round(time.Second), name) }
	s.installUpstream()
	s.runDeployments()

	step("upstream creates the clusters")
	s.apply(s.parse(s.read("../../../examples/class/memory.yaml"))...)
	s.applyClusters(1, 1, "workers")
	machines := s.awaitMachines(nil, 4)
	installation := s.installation()
	s.slipway(1, "replace them with slipway adopt", "controllers", "--install")
	s.slipway(0, "No machine would be replaced", "adopt", "--dry-run")

	step("adopt, with an interruption")
	s.interruptAdopt()
	s.slipway(0, "Slipway's controllers run", "adopt", "--image=slipway:test")
	s.expectFence()
	s.await(func() error {
		return s.client.List(t.Context(), &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": "cluster.x-k8s.io/v1beta1", "kind": "MachineList"}})
	})

	step("Slipway scales")
	s.applyClusters(3, 2, "workers", "added")
	machines = s.awaitMachines(machines, 12)

	step("undo")
	s.slipway(0, "managers run this management cluster again", "adopt", "--undo")
	for _, cluster := range s.list("cluster.x-k8s.io/v1beta2", "Cluster") {
		if strings.Contains(fmt.Sprint(cluster.Object["status"]), "type:Reconciling") {
			t.Errorf("Cluster %s keeps a condition that no manager updates", cluster.GetName())
		}
	}
	restored := s.installation()
	for name, content := range installation {
		if !reflect.DeepEqual(content, restored[name]) {
			t.Errorf("%s differs from the state before the adoption", name)
		}
		delete(restored, name)
	}
	// A new CRD stays, because its deletion would take the objects of users with it.
	if left := slices.Sorted(maps.Keys(restored)); !slices.Equal(left, []string{
		"CustomResourceDefinition /clustersettings.config.slipway.dev",
		"CustomResourceDefinition /etcdsnapshotpolicies.etcd.slipway.dev",
		"CustomResourceDefinition /helmchartproxies.addons.cluster.x-k8s.io",
		"CustomResourceDefinition /helmreleaseproxies.addons.cluster.x-k8s.io",
		"CustomResourceDefinition /maintenancepolicies.maintenance.slipway.dev",
		"CustomResourceDefinition /volumepolicies.storage.slipway.dev",
		"CustomResourceDefinition /volumetasks.storage.slipway.dev",
	}) {
		t.Errorf("left behind: %v", left)
	}

	step("upstream scales")
	s.applyClusters(3, 3, "workers", "added")
	s.awaitMachines(machines, 15)
	s.slipway(0, "No machine would be replaced", "adopt", "--dry-run")
	step("done")
}

// applyClusters applies the cluster "memory" with groups of workers, and the cluster "classy" with one group. The selectors are empty, so
// each apply removes the labels that upstream's webhook has added. A label changes, so that the control planes have to be reconciled.
func (s *server) applyClusters(controlPlanes, workers int64, groups ...string) {
	s.t.Helper()
	for _, object := range s.parse(s.read("../../../examples/memory.yaml")) {
		switch spec, _ := object.Object["spec"].(map[string]any); object.GetKind() {
		case "KubeadmControlPlane":
			spec["replicas"] = controlPlanes
			s.must(unstructured.SetNestedField(spec, fmt.Sprint(workers), "machineTemplate", "metadata", "labels", "round"))
			s.apply(object)
		case "MachineDeployment":
			spec["replicas"], spec["selector"] = workers, map[string]any{}
			for _, group := range groups {
				object.SetName(group)
				s.apply(object)
			}
		default:
			s.apply(object)
		}
	}
	s.apply(s.parse(fmt.Sprintf(`apiVersion: %s
kind: Cluster
metadata: {name: classy}
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}}
  topology:
    classRef: {name: memory}
    version: v1.35.0 # upstream stores a feature gate for it
    controlPlane: {replicas: %[3]d, metadata: {labels: {round: "%[2]d"}}}
    workers:
      machineDeployments:
      - name: workers
        class: worker
        replicas: %[2]d
        healthCheck: {checks: {nodeStartupTimeoutSeconds: 1200}}`, core, workers, controlPlanes))...)
}

// awaitMachines waits until all owners are settled with this number of Machines. It fails if one of the earlier Machines is deleted.
func (s *server) awaitMachines(earlier map[types.UID]string, count int) (machines map[types.UID]string) {
	s.t.Helper()
	s.await(func() error {
		unsettled := s.unsettled()
		machines = map[types.UID]string{}
		for _, machine := range s.list(core, "Machine") {
			if machine.GetDeletionTimestamp() == nil {
				machines[machine.GetUID()] = machine.GetName()
			}
		}
		for uid, name := range earlier {
			if machines[uid] == "" {
				s.t.Fatalf("Machine %s was deleted; unsettled: %s", name, unsettled)
			}
		}
		if len(machines) != count || unsettled != "" {
			return fmt.Errorf("%d Machines, want %d; unsettled: %s", len(machines), count, unsettled)
		}
		return nil
	})
	return machines
}

func (s *server) unsettled() string {
	var problems strings.Builder
	owners := slices.Concat(s.list("controlplane."+core, "KubeadmControlPlane"), s.list(core, "MachineDeployment"))
	for _, object := range slices.Concat(owners, s.list(core, "Cluster")) {
		number := func(path ...string) int64 {
			value, _, _ := unstructured.NestedInt64(object.Object, path...)
			return value
		}
		settled := number("status", "observedGeneration") == object.GetGeneration()
		for _, field := range []string{"replicas", "availableReplicas", "upToDateReplicas"} {
			settled = settled && number("status", field) == number("spec", "replicas")
		}
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, condition := range conditions {
			fields := condition.(map[string]any)
			if want := map[any]string{"Available": "True", "TopologyReconciled": "True", "Paused": "False"}[fields["type"]]; want != "" {
				settled = settled && fields["status"] == want
			}
		}
		if !settled {
			fmt.Fprintf(&problems, "\n%s %s: %v", object.GetKind(), object.GetName(), object.Object["status"])
		}
	}
	return problems.String()
}

// installation returns the parts of the objects that adopt changes, and --undo restores.
func (s *server) installation() map[string][]any {
	const admission = "admissionregistration.k8s.io/v1"
	all := map[string][]any{}
	for kind, apiVersion := range map[string]string{
		"CustomResourceDefinition": "apiextensions.k8s.io/v1", "Deployment": "apps/v1", "Service": "v1", "Provider": "clusterctl.cluster.x-k8s.io/v1alpha3",
		"MutatingWebhookConfiguration": admission, "ValidatingWebhookConfiguration": admission, "ValidatingAdmissionPolicy": admission,
		"ClusterRoleBinding": "rbac.authorization.k8s.io/v1",
	} {
		for _, object := range s.list(apiVersion, kind) {
			all[kind+" "+object.GetNamespace()+"/"+object.GetName()] = []any{object.GetLabels(), object.Object["spec"], object.Object["webhooks"],
				object.GetAnnotations()["cert-manager.io/inject-ca-from"]}
		}
	}
	return all
}

// interruptAdopt kills the command once it has scaled a manager down.
func (s *server) interruptAdopt() {
	s.t.Helper()
	command := s.command(os.Getenv(programVariable), "adopt", "--image=slipway:test")
	s.must(command.Start())
	s.await(func() error {
		if *s.coreManager().Spec.Replicas > 0 {
			return fmt.Errorf("slipway adopt has not scaled %s down", managers[0].name())
		}
		return nil
	})
	s.must(command.Process.Kill())
	_ = command.Wait() // it was killed
}

func (s *server) coreManager() *appsv1.Deployment {
	s.t.Helper()
	deployment := &appsv1.Deployment{}
	s.must(s.client.Get(s.t.Context(), client.ObjectKey{Namespace: managers[0].namespace(), Name: managers[0].name()}, deployment))
	return deployment
}

// expectFence tries to bring upstream back, as a GitOps tool would.
func (s *server) expectFence() {
	s.t.Helper()
	deployment, definitions := s.coreManager(), s.definitions(managers[0], "")
	deployment.Spec.Replicas = new(int32(1))
	again := deployment.DeepCopy()
	again.ResourceVersion, again.Labels = "", nil // another policy refuses the label of the provider
	scale := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: 1}}
	for request, err := range map[string]error{
		"update":  s.client.Update(s.t.Context(), deployment),
		"scale":   s.client.SubResource("scale").Update(s.t.Context(), deployment, client.WithSubResourceBody(scale)),
		"create":  s.client.Create(s.t.Context(), again),
		"webhook": s.client.Create(s.t.Context(), definitions[len(definitions)-1]),
	} {
		if err == nil || !strings.Contains(err.Error(), "slipway adopt --undo") {
			s.t.Fatalf("%s: got %v, want a refusal by the fence", request, err)
		}
	}
	crd := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}}
	crd.SetName("clusters.cluster.x-k8s.io")
	if err := s.client.Delete(s.t.Context(), crd, client.DryRunAll); err == nil || !strings.Contains(err.Error(), "without pruning its CRDs") {
		s.t.Fatalf("prune the CRD of Clusters: got %v, want a refusal", err)
	}
}
