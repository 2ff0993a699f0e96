// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

type emptyReader struct{ client.Reader }

func (emptyReader) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return apierrors.NewNotFound(schema.GroupResource{}, "")
}

func ofBuiltin(t *testing.T, name string, r Request, chosen ClassChoices) (Spec, *clusterv1.Cluster, topology.Objects) {
	t.Helper()
	r.Namespace, r.Name, r.Version, r.Workers, r.PodCIDR, r.ServiceCIDR = "a", "b", "v1.37.3", 1, DefaultPodCIDR, DefaultServiceCIDR
	r.ControlPlanes = cmp.Or(r.ControlPlanes, 3)
	class := &clusterv1.ClusterClass{}
	spec, values, err := r.ValidateForClass(name, func(flag string) bool { return flag != "provider" })
	err = cmp.Or(err, WithBuiltin(emptyReader{}).Get(t.Context(), client.ObjectKey{Namespace: "a", Name: name}, class))
	chosen.Values = append(chosen.Values, values...)
	cluster, invalid := ClusterOfClass(&spec, class, chosen)
	if err = cmp.Or(err, invalid); err != nil {
		t.Fatal(err)
	}
	objects, err := CompleteFromClass(t.Context(), emptyReader{}, &spec, class, cluster)
	if err != nil {
		t.Fatal(err)
	}
	return spec, cluster, objects
}

func TestBuiltinClassesHaveTheDefaultsOfTheCommand(t *testing.T) {
	for name, request := range map[string]Request{builtin.Hosts: {Endpoint: "10.0.0.1", CertNames: []string{"a.example"}}, builtin.Containers: {},
		builtin.Memory: {}} {
		spec, cluster, objects := ofBuiltin(t, name, request, ClassChoices{})
		got, want := &controlplanev1.KubeadmControlPlane{}, controlPlaneManifest(spec)
		if name == builtin.Memory { // version 1 of this class never changes
			want.Spec.KubeadmConfigSpec.ClusterConfiguration = bootstrapv1.ClusterConfiguration{}
		}
		// The command keeps RSA, because its manifests may be applied to an existing cluster; see ADR 114.
		want.Spec.KubeadmConfigSpec.ClusterConfiguration.EncryptionAlgorithm = bootstrapv1.EncryptionAlgorithmECDSAP256
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects.ControlPlane.Object, got); err != nil ||
			!reflect.DeepEqual(got.Spec.KubeadmConfigSpec, want.Spec.KubeadmConfigSpec) || hardening.Requested(got) != hardening.Requested(want) {
			t.Errorf("%s: %v: %v", name, objects.ControlPlane, err)
		}
		for _, request.ControlPlanes = range []int{1, 3, 5, 7} {
			spec, _, objects := ofBuiltin(t, name, request, ClassChoices{})
			for i, object := range []*unstructured.Unstructured{objects.ControlPlaneHealthCheck, objects.Workers[0].HealthCheck} {
				got, want := &clusterv1.MachineHealthCheck{}, healthCheckManifests(spec)[i]
				if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, got); err != nil ||
					!reflect.DeepEqual(got.Spec.Remediation, want.Spec.Remediation) || !reflect.DeepEqual(got.Spec.Checks, want.Spec.Checks) {
					t.Errorf("%s with %d control planes has %s, and the command %s: %v", name, request.ControlPlanes, valueText(got.Spec), valueText(want.Spec), err)
				}
			}
		}
		cluster.Labels, cluster.Annotations = nil, nil
		if values, err := settings.Resolve(nil, cluster); !slices.Equal(addons.Selection(values.On(cluster)), addons.Selection(ClusterManifest(spec))) {
			t.Errorf("%s has the settings %v: %v", name, values, err)
		}
	}
}

func TestFlagsAndVariablesReachABuiltinClass(t *testing.T) {
	request := Request{Endpoint: "lb.example:443", LoadBalancer: true, HostSelector: "rack=1", Labels: []string{"cni=calico"}, Pods: Pods{Network: "none"}}
	_, cluster, objects := ofBuiltin(t, builtin.Hosts, request, ClassChoices{NoHealthChecks: true, Values: []string{
		`apiServerFlags={a: "}, \"x"}`, "schedulerFlags={b: 1}", "controllerManagerFlags={c: no}", "kubeletFlags={d: 2}", "nodeLabels={e: f, g: h}",
		"nodeTaints=[{key: gpu, effect: NoSchedule}]",
	}})
	got := valueText([]any{cluster.Labels, cluster.Spec.Topology.ControlPlane, objects.Infrastructure, objects.ControlPlane, objects.Workers})
	for _, want := range []string{
		`"cni":"calico"`, `"enabled":false`, `{"host":"lb.example","port":443},"endpointType":"LoadBalancer"`, `{"rack":"1"}`, `"a","value":"}, \"x"`,
		`"b","value":"1"`, `"c","value":"no"`, `"d","value":"2"`, `"e=f,g=h"`, `"key":"gpu"`,
	} {
		if !strings.Contains(got, want) {
			t.Fatalf("%s is missing in %s", want, got)
		}
	}
}
