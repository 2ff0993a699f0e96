# A class of clusters of containers:
#   slipway create cluster one --class small --worker-machine-count 2 --wait
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: small
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerClusterTemplate, name: small}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: small}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: small}
    healthCheck: &checks
      checks:
        nodeStartupTimeoutSeconds: 600
        unhealthyNodeConditions:
        - {type: Ready, status: Unknown, timeoutSeconds: 300}
        - {type: Ready, status: "False", timeoutSeconds: 300}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: small}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: small}
      healthCheck: *checks
    machinePools:
    - class: pool
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: small}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachinePoolTemplate, name: small}
  variables:
  - name: maxPods
    required: false
    schema:
      openAPIV3Schema: {type: integer, default: 110, minimum: 10, maximum: 500, description: "maximum number of Pods on a worker"}
  patches:
  - name: maxPods
    enabledIf: "{{ ne (int .maxPods) 110 }}"
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [worker]}, machinePoolClass: {names: [pool]}}
      jsonPatches:
      - op: add
        path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/-
        valueFrom: {template: '{name: max-pods, value: "{{ .maxPods }}"}'}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerClusterTemplate
metadata:
  name: small
spec: {template: {spec: {}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata:
  name: small
spec:
  template:
    # New clusters get encrypted Secrets and more; existing ones stay as they are. See docs/concepts/safe-defaults.md.
    metadata: {annotations: {slipway.dev/safe-defaults: "true"}}
    spec:
      rollout: {before: {certificatesExpiryDays: 30}}
      kubeadmConfigSpec:
        clusterConfiguration: {apiServer: {certSANs: [localhost, 127.0.0.1]}}
        initConfiguration: &node
          nodeRegistration:
            kubeletExtraArgs:
            # Nodes see the disk of the host. Its usage must not evict Pods or remove images.
            - {name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}
            - {name: image-gc-high-threshold, value: "100"}
        joinConfiguration: *node
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata:
  name: small
spec: {template: {spec: {}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachinePoolTemplate
metadata:
  name: small
spec: {template: {spec: {}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  name: small
spec:
  template:
    spec:
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs:
          - {name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}
          - {name: image-gc-high-threshold, value: "100"}
