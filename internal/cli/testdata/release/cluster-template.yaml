# SPDX-License-Identifier: Apache-2.0
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: "${CLUSTER_NAME}", labels: {ccm: external, csi: external}}
spec:
  clusterNetwork: {pods: {cidrBlocks: [192.168.0.0/16]}}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudCluster, name: "${CLUSTER_NAME}"}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: "${CLUSTER_NAME}"}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {name: "${CLUSTER_NAME}"}
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT}
  version: ${KUBERNETES_VERSION}
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudMachineTemplate, name: "${CLUSTER_NAME}"}}}
  kubeadmConfigSpec:
    format: ${CLOUD_FORMAT:=cloud-config}
    preKubeadmCommands: ["login ${CLOUD_PASSWORD} in ${CLOUD_REGION}"]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: "${CLUSTER_NAME}"}
spec:
  clusterName: ${CLUSTER_NAME}
  replicas: ${WORKER_MACHINE_COUNT}
  selector: {matchLabels: {pool: a}}
  template:
    metadata: {labels: {pool: a}}
    spec:
      clusterName: ${CLUSTER_NAME}
      bootstrap: {dataSecretName: data}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudMachineTemplate, name: "${CLUSTER_NAME}"}
---
apiVersion: v1
kind: Secret
metadata: {name: "${CLUSTER_NAME}-login"}
stringData:
  login: ${CLOUD_LOGIN:=hunter2-default}
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSet
metadata: {name: crs-ccm}
spec:
  clusterSelector: {matchLabels: {ccm: external}}
  resources: [{kind: ConfigMap, name: ccm}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ccm}
data: {region: "${CLOUD_REGION}", services: "${CLOUD_SERVICES:=none}"}
