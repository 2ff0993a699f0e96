// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// imagesReader has workers whose infrastructure is named after the versions that were delivered.
type imagesReader struct {
	engine.Reader
	workers []clusterv1.Machine
}

func (imagesReader) Workloads() engine.Workloads {
	return struct {
		engine.Workloads
		engine.Inspector
	}{}
}

func (r imagesReader) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*clusterv1.MachineList).Items = r.workers
	return nil
}

func (imagesReader) Contract(_ context.Context, _ string, ref contract.Ref, _ string) (*contract.Object, error) {
	object := &contract.Object{Unstructured: &unstructured.Unstructured{}}
	object.SetAnnotations(map[string]string{addons.ImagesAnnotation: ref.Name})
	return object, nil
}

func TestAddonsWaitForImages(t *testing.T) {
	const from, to = "v1.36.3", "v1.37.1"
	machine := func(name, kind, providerID, version, delivered string) (m clusterv1.Machine) {
		m.Name, m.Status.NodeRef.Name, m.Spec.ProviderID, m.Spec.Version = name, name, providerID, version
		m.Spec.InfrastructureRef.Kind, m.Spec.InfrastructureRef.Name = kind, delivered
		return m
	}
	workers := []clusterv1.Machine{
		machine("upgraded", "DevMachine", "docker://", to, ""), machine("stopped", "DevMachine", "docker://", from, ""),
		machine("container", "DevMachine", "docker://", from, "v1.37.10"), machine("host", "HostMachine", "", from, ""),
		machine("served", "HostMachine", "", from, "v1.35.0,"+to), machine("memory", "DevMachine", "in-memory://", from, ""),
		machine("cloud", "AWSMachine", "aws://", from, ""), machine("off", "HostMachine", "", from, ""),
	}
	workers[1].Status.Conditions = []metav1.Condition{conditions.False(clusterv1.InfrastructureReadyCondition, "", "")}
	workers[3].Status.Conditions = []metav1.Condition{conditions.Unknown(clusterv1.NodeReadyCondition, clusterv1.InspectionFailedReason, "")}
	workers[7].Status.Conditions = []metav1.Condition{conditions.Unknown(clusterv1.NodeReadyCondition, clusterv1.NodeReadyUnknownReason, "")}
	s := &state{Snapshot: Snapshot{
		Now: testTime, Cluster: &clusterv1.Cluster{}, ControlPlane: &controlplanev1.KubeadmControlPlane{}, Machines: []*clusterv1.Machine{&workers[0]},
		Addons: Addons{Observed: true, KubeProxy: &PodTemplate{Containers: []ContainerImage{{kubeProxyName, "kube-proxy:" + from}}}},
	}}
	s.ControlPlane.Spec.Version = to
	without, err := observeAddonImages(t.Context(), imagesReader{workers: workers}, s.Snapshot)
	if s.Addons.WithoutImages = without; err != nil || !slices.Equal(without, []string{"container", "host"}) {
		t.Fatalf("waits for %v: %v", without, err)
	}
	waiting := updateAddons(s)
	if len(waiting.Actions) > 0 || waiting.Recheck.IsZero() {
		t.Fatalf("before the images: %+v", waiting)
	}
	s.ControlPlane.Status.Conditions = conditions.Update(nil, 0, s.Now, *addonsUpToDateCondition(s, waiting.Outcome))
	s.Now = testTime.Add(imagesTimeout)
	if late := updateAddons(s); late.Outcome.Kind != plan.Blocked || addonsUpToDateCondition(s, late.Outcome).Reason != "AddonImagesNotDelivered" {
		t.Errorf("after a failed delivery: %+v", late)
	}
	named := addons.UndeliveredImages.In(undeliveredImages(s, *addonsUpToDateCondition(s, plan.Outcome{})))
	if len(named) != 2 || named[1].Subject.Name != "host" {
		t.Errorf("the facts name %v", named)
	}
	for name, waits := range map[string]bool{addons.Network: true, addons.MetricsServer: true, addons.KubeProxy: false, addons.CoreDNS: false} {
		failing := addons.Addon{Name: name, Desired: 1, Trouble: addons.Trouble{Pod: "p", Node: "new", Fault: addons.NoImage, Cause: "no image"}}
		s.Cluster.Status.Conditions, _ = addons.View{Read: true, Addons: []addons.Addon{failing}}.Conditions(addons.Circumstances{Now: s.Now})
		if (len(updateAddons(s).Actions) == 0) != waits {
			t.Errorf("a new worker lacks the image of %s: %+v", name, updateAddons(s))
		}
	}
	s.Cluster.Status.Conditions = nil
	if s.Now, s.Addons.WithoutImages = testTime, nil; len(updateAddons(s).Actions) == 0 || addonsUpToDateCondition(s, plan.Outcome{}) != nil {
		t.Error("it waits although all workers have the images")
	}
}
