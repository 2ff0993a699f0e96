# A class of clusters in the memory of the management cluster, to try classes without a container engine:
#   slipway create cluster one --class memory --worker-machine-count 2 --wait
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: memory
  annotations:
    slipway.dev/public-variables: startup # no secret, so plans show its value
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: memory}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: memory}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: memory}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}
    machinePools:
    - class: pool
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: memory}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachinePoolTemplate, name: memory}
  variables:
  - name: startup
    required: false
    schema:
      openAPIV3Schema: {type: string, default: 0s, pattern: '^[0-9]+(s|m)$', description: "time that a machine needs to start"}
  patches:
  - name: startup
    enabledIf: '{{ ne .startup "0s" }}'
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DevMachineTemplate
        matchResources: {controlPlane: true, machineDeploymentClass: {names: ["*"]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/backend/inMemory/vm/provisioning/startupDuration, valueFrom: {variable: startup}}
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DevMachinePoolTemplate
        matchResources: {machinePoolClass: {names: ["*"]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/backend/inMemory/vm/provisioning/startupDuration, valueFrom: {variable: startup}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevClusterTemplate
metadata:
  name: memory
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata:
  name: memory
spec:
  template:
    spec:
      kubeadmConfigSpec:
        clusterConfiguration: {encryptionAlgorithm: ECDSA-P256}
        initConfiguration: &node
          nodeRegistration:
            kubeletExtraArgs:
            - {name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}
            - {name: image-gc-high-threshold, value: "100"}
        joinConfiguration: *node
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: memory
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePoolTemplate
metadata:
  name: memory
# A pool is changed in place, and server-side apply cannot remove the last field of inMemory again.
spec: {template: {spec: {backend: {inMemory: {vm: {provisioning: {startupDuration: 0s}}}}}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  name: memory
spec:
  template:
    spec:
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs:
          - {name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}
          - {name: image-gc-high-threshold, value: "100"}
