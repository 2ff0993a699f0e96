// SPDX-License-Identifier: Apache-2.0

package v1beta1

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/runtime/schema"
	kubeadmconversion "sigs.k8s.io/cluster-api/bootstrap/kubeadm/webhooks/conversion"
	controlplaneconversion "sigs.k8s.io/cluster-api/controlplane/kubeadm/webhooks/conversion"
	coreconversion "sigs.k8s.io/cluster-api/core/webhooks/conversion"
	dockerv1beta1 "sigs.k8s.io/cluster-api/test/infrastructure/docker/api/v1beta1"
	dockerv1 "sigs.k8s.io/cluster-api/test/infrastructure/docker/api/v1beta2"
	hub "sigs.k8s.io/controller-runtime/pkg/conversion"
)

// oracle has upstream's conversions of a kind, from JSON to JSON.
type oracle struct {
	toStored, toOld func([]byte) ([]byte, error)
}

func through[From, To any](convert func(context.Context, *From, *To) error) func([]byte) ([]byte, error) {
	return func(text []byte) ([]byte, error) {
		from, to := new(From), new(To)
		if err := json.Unmarshal(text, from); err != nil {
			return nil, err
		}
		if err := convert(context.Background(), from, to); err != nil {
			return nil, err
		}
		return json.Marshal(to)
	}
}

func functions[Old, Stored any](toStored func(context.Context, *Old, *Stored) error, toOld func(context.Context, *Stored, *Old) error) oracle {
	return oracle{through(toStored), through(toOld)}
}

func methods[Old, Stored any]() oracle {
	return functions(
		func(_ context.Context, old *Old, stored *Stored) error {
			return any(old).(hub.Convertible).ConvertTo(any(stored).(hub.Hub))
		},
		func(_ context.Context, stored *Stored, old *Old) error {
			return any(old).(hub.Convertible).ConvertFrom(any(stored).(hub.Hub))
		})
}

func init() {
	version := func(_ context.Context, kind schema.GroupKind) (string, error) { return kind.Group + "/v1beta1", nil }
	coreconversion.SetAPIVersionGetter(version)
	controlplaneconversion.SetAPIVersionGetter(version)
}

var oracles = map[string]oracle{
	"Cluster":                     functions(coreconversion.ConvertClusterV1Beta1ToHub, coreconversion.ConvertClusterHubToV1Beta1),
	"ClusterClass":                functions(coreconversion.ConvertClusterClassV1Beta1ToHub, coreconversion.ConvertClusterClassHubToV1Beta1),
	"ClusterResourceSet":          functions(coreconversion.ConvertClusterResourceSetV1Beta1ToHub, coreconversion.ConvertClusterResourceSetHubToV1Beta1),
	"ClusterResourceSetBinding":   functions(coreconversion.ConvertClusterResourceSetBindingV1Beta1ToHub, coreconversion.ConvertClusterResourceSetBindingHubToV1Beta1),
	"IPAddress":                   functions(coreconversion.ConvertIPAddressV1Beta1ToHub, coreconversion.ConvertIPAddressHubToV1Beta1),
	"IPAddressClaim":              functions(coreconversion.ConvertIPAddressClaimV1Beta1ToHub, coreconversion.ConvertIPAddressClaimHubToV1Beta1),
	"Machine":                     functions(coreconversion.ConvertMachineV1Beta1ToHub, coreconversion.ConvertMachineHubToV1Beta1),
	"MachineDeployment":           functions(coreconversion.ConvertMachineDeploymentV1Beta1ToHub, coreconversion.ConvertMachineDeploymentHubToV1Beta1),
	"MachineDrainRule":            functions(coreconversion.ConvertMachineDrainRuleV1Beta1ToHub, coreconversion.ConvertMachineDrainRuleHubToV1Beta1),
	"MachineHealthCheck":          functions(coreconversion.ConvertMachineHealthCheckV1Beta1ToHub, coreconversion.ConvertMachineHealthCheckHubToV1Beta1),
	"MachinePool":                 functions(coreconversion.ConvertMachinePoolV1Beta1ToHub, coreconversion.ConvertMachinePoolHubToV1Beta1),
	"MachineSet":                  functions(coreconversion.ConvertMachineSetV1Beta1ToHub, coreconversion.ConvertMachineSetHubToV1Beta1),
	"KubeadmConfig":               functions(kubeadmconversion.ConvertKubeadmConfigV1Beta1ToHub, kubeadmconversion.ConvertKubeadmConfigHubToV1Beta1),
	"KubeadmConfigTemplate":       functions(kubeadmconversion.ConvertKubeadmConfigTemplateV1Beta1ToHub, kubeadmconversion.ConvertKubeadmConfigTemplateHubToV1Beta1),
	"KubeadmControlPlane":         functions(controlplaneconversion.ConvertKubeadmControlPlaneV1Beta1ToHub, controlplaneconversion.ConvertKubeadmControlPlaneHubToV1Beta1),
	"KubeadmControlPlaneTemplate": functions(controlplaneconversion.ConvertKubeadmControlPlaneTemplateV1Beta1ToHub, controlplaneconversion.ConvertKubeadmControlPlaneTemplateHubToV1Beta1),
	"DevCluster":                  methods[dockerv1beta1.DevCluster, dockerv1.DevCluster](),
	"DevClusterTemplate":          methods[dockerv1beta1.DevClusterTemplate, dockerv1.DevClusterTemplate](),
	"DevMachine":                  methods[dockerv1beta1.DevMachine, dockerv1.DevMachine](),
	"DevMachineTemplate":          methods[dockerv1beta1.DevMachineTemplate, dockerv1.DevMachineTemplate](),
	"DockerCluster":               methods[dockerv1beta1.DockerCluster, dockerv1.DockerCluster](),
	"DockerClusterTemplate":       methods[dockerv1beta1.DockerClusterTemplate, dockerv1.DockerClusterTemplate](),
	"DockerMachine":               methods[dockerv1beta1.DockerMachine, dockerv1.DockerMachine](),
	"DockerMachineTemplate":       methods[dockerv1beta1.DockerMachineTemplate, dockerv1.DockerMachineTemplate](),
	"DockerMachinePool":           methods[dockerv1beta1.DockerMachinePool, dockerv1.DockerMachinePool](),
	"DockerMachinePoolTemplate":   methods[dockerv1beta1.DockerMachinePoolTemplate, dockerv1.DockerMachinePoolTemplate](),
}
