# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- webhook.yaml
patches:
- {path: addons.cluster.x-k8s.io_clusterresourcesetbindings.yaml, target: {kind: CustomResourceDefinition, name: clusterresourcesetbindings.addons.cluster.x-k8s.io}}
- {path: addons.cluster.x-k8s.io_clusterresourcesets.yaml, target: {kind: CustomResourceDefinition, name: clusterresourcesets.addons.cluster.x-k8s.io}}
- {path: bootstrap.cluster.x-k8s.io_kubeadmconfigs.yaml, target: {kind: CustomResourceDefinition, name: kubeadmconfigs.bootstrap.cluster.x-k8s.io}}
- {path: bootstrap.cluster.x-k8s.io_kubeadmconfigtemplates.yaml, target: {kind: CustomResourceDefinition, name: kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_clusterclasses.yaml, target: {kind: CustomResourceDefinition, name: clusterclasses.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_clusters.yaml, target: {kind: CustomResourceDefinition, name: clusters.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machinedeployments.yaml, target: {kind: CustomResourceDefinition, name: machinedeployments.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machinedrainrules.yaml, target: {kind: CustomResourceDefinition, name: machinedrainrules.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machinehealthchecks.yaml, target: {kind: CustomResourceDefinition, name: machinehealthchecks.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machinepools.yaml, target: {kind: CustomResourceDefinition, name: machinepools.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machines.yaml, target: {kind: CustomResourceDefinition, name: machines.cluster.x-k8s.io}}
- {path: cluster.x-k8s.io_machinesets.yaml, target: {kind: CustomResourceDefinition, name: machinesets.cluster.x-k8s.io}}
- {path: controlplane.cluster.x-k8s.io_kubeadmcontrolplanes.yaml, target: {kind: CustomResourceDefinition, name: kubeadmcontrolplanes.controlplane.cluster.x-k8s.io}}
- {path: controlplane.cluster.x-k8s.io_kubeadmcontrolplanetemplates.yaml, target: {kind: CustomResourceDefinition, name: kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_devclusters.yaml, target: {kind: CustomResourceDefinition, name: devclusters.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_devclustertemplates.yaml, target: {kind: CustomResourceDefinition, name: devclustertemplates.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_devmachines.yaml, target: {kind: CustomResourceDefinition, name: devmachines.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_devmachinetemplates.yaml, target: {kind: CustomResourceDefinition, name: devmachinetemplates.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockerclusters.yaml, target: {kind: CustomResourceDefinition, name: dockerclusters.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockerclustertemplates.yaml, target: {kind: CustomResourceDefinition, name: dockerclustertemplates.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockermachinepools.yaml, target: {kind: CustomResourceDefinition, name: dockermachinepools.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockermachinepooltemplates.yaml, target: {kind: CustomResourceDefinition, name: dockermachinepooltemplates.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockermachines.yaml, target: {kind: CustomResourceDefinition, name: dockermachines.infrastructure.cluster.x-k8s.io}}
- {path: infrastructure.cluster.x-k8s.io_dockermachinetemplates.yaml, target: {kind: CustomResourceDefinition, name: dockermachinetemplates.infrastructure.cluster.x-k8s.io}}
- {path: ipam.cluster.x-k8s.io_ipaddressclaims.yaml, target: {kind: CustomResourceDefinition, name: ipaddressclaims.ipam.cluster.x-k8s.io}}
- {path: ipam.cluster.x-k8s.io_ipaddresses.yaml, target: {kind: CustomResourceDefinition, name: ipaddresses.ipam.cluster.x-k8s.io}}
