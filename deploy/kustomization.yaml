# SPDX-License-Identifier: Apache-2.0
# Installs the controllers with all that they need: kubectl apply --server-side -k deploy
# docs/guides/on-kubernetes.md describes the image and the components.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- crds/addons.cluster.x-k8s.io_clusterresourcesetbindings.yaml
- crds/addons.cluster.x-k8s.io_clusterresourcesets.yaml
- crds/addons.cluster.x-k8s.io_helmchartproxies.yaml
- crds/addons.cluster.x-k8s.io_helmreleaseproxies.yaml
- crds/bootstrap.cluster.x-k8s.io_kubeadmconfigs.yaml
- crds/bootstrap.cluster.x-k8s.io_kubeadmconfigtemplates.yaml
- crds/cluster.x-k8s.io_clusterclasses.yaml
- crds/cluster.x-k8s.io_clusters.yaml
- crds/cluster.x-k8s.io_machinedeployments.yaml
- crds/cluster.x-k8s.io_machinedrainrules.yaml
- crds/cluster.x-k8s.io_machinehealthchecks.yaml
- crds/cluster.x-k8s.io_machinepools.yaml
- crds/cluster.x-k8s.io_machines.yaml
- crds/cluster.x-k8s.io_machinesets.yaml
- crds/config.slipway.dev_clustersettings.yaml
- crds/controlplane.cluster.x-k8s.io_kubeadmcontrolplanes.yaml
- crds/controlplane.cluster.x-k8s.io_kubeadmcontrolplanetemplates.yaml
- crds/etcd.slipway.dev_etcdsnapshotpolicies.yaml
- crds/infrastructure.cluster.x-k8s.io_devclusters.yaml
- crds/infrastructure.cluster.x-k8s.io_devclustertemplates.yaml
- crds/infrastructure.cluster.x-k8s.io_devmachinepools.yaml
- crds/infrastructure.cluster.x-k8s.io_devmachinepooltemplates.yaml
- crds/infrastructure.cluster.x-k8s.io_devmachines.yaml
- crds/infrastructure.cluster.x-k8s.io_devmachinetemplates.yaml
- crds/infrastructure.cluster.x-k8s.io_dockerclusters.yaml
- crds/infrastructure.cluster.x-k8s.io_dockerclustertemplates.yaml
- crds/infrastructure.cluster.x-k8s.io_dockermachinepools.yaml
- crds/infrastructure.cluster.x-k8s.io_dockermachinepooltemplates.yaml
- crds/infrastructure.cluster.x-k8s.io_dockermachines.yaml
- crds/infrastructure.cluster.x-k8s.io_dockermachinetemplates.yaml
- crds/infrastructure.slipway.dev_hostclusters.yaml
- crds/infrastructure.slipway.dev_hostclustertemplates.yaml
- crds/infrastructure.slipway.dev_hostmachines.yaml
- crds/infrastructure.slipway.dev_hostmachinetemplates.yaml
- crds/infrastructure.slipway.dev_hosts.yaml
- crds/ipam.cluster.x-k8s.io_ipaddressclaims.yaml
- crds/ipam.cluster.x-k8s.io_ipaddresses.yaml
- crds/maintenance.slipway.dev_maintenancepolicies.yaml
- crds/runtime.cluster.x-k8s.io_extensionconfigs.yaml
- crds/storage.slipway.dev_volumepolicies.yaml
- crds/storage.slipway.dev_volumetasks.yaml
- inventory/protection.yaml
- inventory/providers.yaml
- rbac/slipway-controllers-namespaces.yaml
- rbac/slipway-controllers-sharing.yaml
- rbac/slipway-controllers.yaml
- controllers/controllers.yaml
components:
- v1beta1
images:
- name: localhost/slipway-controllers
  newTag: dev
