// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

func newReader(t *testing.T, objects ...client.Object) client.Reader {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := infrav1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()
}

func meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{"a": "b"}, Finalizers: []string{"x/y"}}
}

var testConditions = []metav1.Condition{{Type: "Ready", Status: "True", Reason: "Ready"}}

// The conversion to a DockerMachine and back keeps all fields.
func TestMachineRoundTrip(t *testing.T) {
	yes := true
	dev := &infrav1.DevMachine{
		ObjectMeta: meta("m"),
		Spec: infrav1.DevMachineSpec{ProviderID: "docker:////m", Backend: infrav1.DevMachineBackendSpec{Docker: &infrav1.DockerMachineBackendSpec{
			CustomImage: "image:1", PreLoadImages: []string{"other:1"}, ExtraMounts: []infrav1.Mount{{HostPath: "/a", ContainerPath: "/b"}},
			BootstrapTimeout: &metav1.Duration{Duration: time.Minute},
		}}},
		Status: infrav1.DevMachineStatus{
			Conditions: testConditions, Initialization: infrav1.DevMachineInitializationStatus{Provisioned: &yes}, FailureDomain: "fd",
			Addresses: []clusterv1.MachineAddress{{Type: clusterv1.MachineInternalIP, Address: "10.0.0.1"}},
		},
	}
	memory := &infrav1.DevMachine{ObjectMeta: meta("memory"), Spec: infrav1.DevMachineSpec{Backend: infrav1.DevMachineBackendSpec{InMemory: &infrav1.InMemoryMachineBackendSpec{}}}}
	reader := Dev.ClientReader(newReader(t, dev, memory))
	docker := &infrav1.DockerMachine{}
	if err := reader.Get(t.Context(), client.ObjectKeyFromObject(dev), docker); err != nil {
		t.Fatal(err)
	}
	if docker.Spec.ProviderID != "docker:////m" || docker.Spec.CustomImage != "image:1" || docker.Spec.BootstrapTimeout.Duration != time.Minute {
		t.Errorf("read as %+v", docker.Spec)
	}
	back := ToDevMachine(docker)
	if different := cmp.Diff(dev, back); different != "" {
		t.Error(different)
	}
	if err := reader.Get(t.Context(), client.ObjectKeyFromObject(memory), docker); !apierrors.IsNotFound(err) {
		t.Errorf("reading an in-memory machine: %v", err)
	}
	list := &infrav1.DockerMachineList{}
	if err := reader.List(t.Context(), list, client.InNamespace("default")); err != nil || len(list.Items) != 1 || list.Items[0].Name != "m" {
		t.Errorf("the list is %+v, %v", list.Items, err)
	}
}

// The conversion to a DockerCluster and back keeps all fields.
func TestClusterRoundTrip(t *testing.T) {
	yes := true
	domains := []clusterv1.FailureDomain{{Name: "fd"}}
	dev := &infrav1.DevCluster{
		ObjectMeta: meta("c"),
		Spec: infrav1.DevClusterSpec{ControlPlaneEndpoint: infrav1.APIEndpoint{Host: "10.0.0.1", Port: 6443}, Backend: infrav1.DevClusterBackendSpec{
			Docker: &infrav1.DockerClusterBackendSpec{FailureDomains: domains, LoadBalancer: infrav1.DockerLoadBalancer{ImageMeta: infrav1.ImageMeta{ImageTag: "1"}}},
		}},
		Status: infrav1.DevClusterStatus{Conditions: testConditions, Initialization: infrav1.DevClusterInitializationStatus{Provisioned: &yes}, FailureDomains: domains},
	}
	memory := &infrav1.DevCluster{ObjectMeta: meta("memory"), Spec: infrav1.DevClusterSpec{Backend: infrav1.DevClusterBackendSpec{InMemory: &infrav1.InMemoryClusterBackendSpec{}}}}
	reader := Dev.ClientReader(newReader(t, dev, memory))
	docker := &infrav1.DockerCluster{}
	if err := reader.Get(t.Context(), client.ObjectKeyFromObject(dev), docker); err != nil {
		t.Fatal(err)
	}
	if docker.Spec.ControlPlaneEndpoint.Port != 6443 || docker.Spec.LoadBalancer.ImageTag != "1" {
		t.Errorf("read as %+v", docker.Spec)
	}
	back := ToDevCluster(docker)
	if different := cmp.Diff(dev, back); different != "" {
		t.Error(different)
	}
	if err := reader.Get(t.Context(), client.ObjectKeyFromObject(memory), docker); !apierrors.IsNotFound(err) {
		t.Errorf("reading an in-memory cluster: %v", err)
	}
	list := &infrav1.DockerClusterList{}
	if err := reader.List(t.Context(), list); err != nil || len(list.Items) != 1 || list.Items[0].Name != "c" {
		t.Errorf("the list is %+v, %v", list.Items, err)
	}
}

func TestEmptyBackendIsDocker(t *testing.T) {
	reader := Dev.ClientReader(newReader(t, &infrav1.DevCluster{ObjectMeta: meta("a")}, &infrav1.DevMachine{ObjectMeta: meta("a")}))
	for _, object := range []client.Object{&infrav1.DockerCluster{}, &infrav1.DockerMachine{}} {
		if err := reader.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "a"}, object); err != nil {
			t.Errorf("%T: %v", object, err)
		}
	}
}
