// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/servers"
)

// testServer is a real kube-apiserver with Slipway's CRDs. Writes use the field manager of the engine.
type testServer struct {
	*testing.T
	client client.Client
}

func newServer(t *testing.T) client.Client {
	t.Helper()
	server := servers.StartBare(t)
	server.Install(t, servers.CRDs(t, "Machine", "KubeadmConfig", "DockerMachine")...)
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(server.Config(), client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (w testServer) mustCreate(object *unstructured.Unstructured) {
	w.Helper()
	if err := w.client.Create(w.Context(), object, client.FieldOwner(plan.FieldManager(name))); err != nil {
		w.Fatal(err)
	}
}

// readMachine reads the Machine and its objects.
func (w testServer) readMachine(s *Snapshot, machineName string) {
	w.Helper()
	key := client.ObjectKey{Namespace: "default", Name: machineName}
	machine, config, infrastructure := &clusterv1.Machine{}, &bootstrapv1.KubeadmConfig{}, &unstructured.Unstructured{}
	infrastructure.SetGroupVersionKind(contract.ClonedKind(s.Template.Value.GroupVersionKind()))
	for _, object := range []client.Object{machine, config, infrastructure} {
		if err := w.client.Get(w.Context(), key, object); err != nil {
			w.Fatal(err)
		}
	}
	s.Machines = []*clusterv1.Machine{machine}
	s.Objects = map[string]MachineObjects{machineName: {Config: config, Infrastructure: newInfrastructureFacts(&contract.Object{Unstructured: infrastructure})}}
}

// applyInPlaceUpdates expects one update for each of the three objects, and none after that.
func (w testServer) applyInPlaceUpdates(s *Snapshot, machineName, what string) {
	w.Helper()
	changes := inPlaceUpdates(newState(*s))
	if len(changes) != 3 {
		w.Fatalf("%s: %d changes, want one for each object: %v", what, len(changes), changes)
	}
	for _, action := range changes {
		patch := action.(plan.Patch)
		raw, err := json.Marshal(patch.Operations)
		if err != nil {
			w.Fatal(err)
		}
		on := &unstructured.Unstructured{}
		on.SetGroupVersionKind(patch.Ref.GroupVersionKind)
		on.SetNamespace(patch.Ref.Namespace)
		on.SetName(patch.Ref.Name)
		if err := w.client.Patch(w.Context(), on, client.RawPatch(types.JSONPatchType, raw), client.FieldOwner(plan.FieldManager(name))); err != nil {
			w.Fatalf("%s: %s: %v", what, action, err)
		}
	}
	w.readMachine(s, machineName)
	if again := inPlaceUpdates(newState(*s)); len(again) != 0 {
		w.Errorf("%s: after the updates there are updates again: %v", what, again)
	}
}

func TestOnAPIServer(t *testing.T) {
	c := newServer(t)
	t.Run("InPlaceUpdates", func(t *testing.T) { testInPlaceUpdates(t, testServer{T: t, client: c}) })
	t.Run("AddonUpgrade", func(t *testing.T) { testAddonUpgradeOnAPIServer(t, c) })
}

// testInPlaceUpdates needs the defaults and the managed fields of a real server. A new
// Machine needs no update, and additions to the template are copied and removed again.
func testInPlaceUpdates(t *testing.T, w testServer) {
	controlPlane, cluster, template := newTestObjects()
	s := Snapshot{Now: testTime, ControlPlane: controlPlane, Cluster: cluster, Template: plan.KnownValue(&contract.Object{Unstructured: template}, testTime)}
	list, err := newMachines(newState(s), 1)
	if err != nil {
		t.Fatal(err)
	}
	made := list[0]
	w.mustCreate(made)
	machine := &clusterv1.Machine{}
	if err := w.client.Get(t.Context(), client.ObjectKeyFromObject(made), machine); err != nil {
		t.Fatal(err)
	}
	w.mustCreate(newConfig(s, machine))
	infrastructure, err := newInfrastructure(s, machine)
	if err != nil {
		t.Fatal(err)
	}
	w.mustCreate(infrastructure)
	w.readMachine(&s, machine.Name)
	if changes := inPlaceUpdates(newState(s)); len(changes) != 0 {
		t.Errorf("a new Machine needs updates: %v", changes)
	}

	seconds := int32(60)
	asked := &controlPlane.Spec.MachineTemplate
	asked.ObjectMeta = clusterv1.ObjectMeta{Labels: map[string]string{"team": "a"}, Annotations: map[string]string{"note": "b"}}
	asked.Spec.Deletion.NodeDrainTimeoutSeconds, asked.Spec.Deletion.NodeDeletionTimeoutSeconds = &seconds, &seconds
	asked.Spec.ReadinessGates = []clusterv1.MachineReadinessGate{{ConditionType: "Checked"}}
	asked.Spec.Taints = []clusterv1.MachineTaint{{Key: "k", Effect: corev1.TaintEffectNoSchedule, Propagation: clusterv1.MachineTaintPropagationAlways}}
	w.applyInPlaceUpdates(&s, machine.Name, "added to the template")

	*asked = controlplanev1.KubeadmControlPlaneMachineTemplate{Spec: controlplanev1.KubeadmControlPlaneMachineTemplateSpec{InfrastructureRef: asked.Spec.InfrastructureRef}}
	w.applyInPlaceUpdates(&s, machine.Name, "removed from the template")
	left := s.Machines[0]
	if left.Labels["team"] != "" || len(left.Annotations) != 1 || len(left.Spec.Taints) != 0 || len(left.Spec.ReadinessGates) != 0 || left.Spec.Deletion.NodeDrainTimeoutSeconds != nil {
		t.Errorf("removed fields are left: %+v, %+v", left.ObjectMeta.Labels, left.Spec)
	}
	if owner := metav1.GetControllerOf(left); owner == nil || owner.UID != controlPlane.UID {
		t.Errorf("its owner is %v", owner)
	}
}
