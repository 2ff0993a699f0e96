# SPDX-License-Identifier: Apache-2.0
# Objects that clients of v1beta1 wrote: a class with a cluster, and a cluster without a class.
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: DevClusterTemplate
metadata: {name: old, namespace: team-b}
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: DevMachineTemplate
metadata: {name: old, namespace: team-b}
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: KubeadmControlPlaneTemplate
metadata: {name: old, namespace: team-b}
spec:
  template:
    spec:
      kubeadmConfigSpec:
        clusterConfiguration:
          encryptionAlgorithm: ECDSA-P256
          apiServer: {timeoutForControlPlane: 10m, extraArgs: {v: "2", audit-log-maxage: "7"}}
          controllerManager: {}
        initConfiguration: {nodeRegistration: {}}
        files: []
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: KubeadmConfigTemplate
metadata: {name: old, namespace: team-b}
spec:
  template:
    spec:
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs: {v: "2", image-gc-high-threshold: "100"}
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: ClusterClass
metadata: {name: old, namespace: team-b}
spec:
  infrastructure:
    ref: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: DevClusterTemplate, name: old}
  controlPlane:
    ref: {apiVersion: controlplane.cluster.x-k8s.io/v1beta1, kind: KubeadmControlPlaneTemplate, name: old}
    machineInfrastructure:
      ref: &machine {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: DevMachineTemplate, name: old}
    nodeDrainTimeout: 5m
  workers:
    machineDeployments:
    - class: worker
      template:
        metadata: {labels: {example.com/tier: work}}
        bootstrap:
          ref: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: KubeadmConfigTemplate, name: old}
        infrastructure: {ref: *machine}
      namingStrategy: {template: "{{ .cluster.name }}-{{ .machineDeployment.topologyName }}"}
      machineHealthCheck:
        maxUnhealthy: 100%
        unhealthyConditions: [{type: Ready, status: Unknown, timeout: 10m}]
  variables:
  - {name: maxPods, required: true, schema: {openAPIV3Schema: {type: integer, default: 110}}}
  - {name: events, required: false, schema: {openAPIV3Schema: {type: integer}}}
  patches:
  - name: flags
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta1
        kind: KubeadmControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - {op: add, path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/apiServer/extraArgs/profiling, value: "false"}
      - {op: add, path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/controllerManager/extraArgs, value: {v: "3", profiling: "false"}}
      - {op: add, path: /spec/template/spec/kubeadmConfigSpec/files/-, value: {path: /etc/example/old, content: old}}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [worker]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/max-pods, valueFrom: {template: '"{{ .maxPods }}"'}}
      - {op: add, path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/event-burst, valueFrom: {template: '"{{ .events }}"'}}
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: Cluster
metadata: {name: old-class, namespace: team-b}
spec:
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
  topology:
    class: old
    version: v1.36.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments:
      - {class: worker, name: a, replicas: 1, strategy: {type: RollingUpdate, remediation: {maxInFlight: 2}}}
    variables: [{name: events, value: 2000000}]
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: Cluster
metadata: {name: old, namespace: team-b}
spec:
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
  infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: DevCluster, name: old}
  controlPlaneRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta1, kind: KubeadmControlPlane, name: old}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: DevCluster
metadata: {name: old, namespace: team-b}
spec: {backend: {inMemory: {}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: KubeadmControlPlane
metadata: {name: old, namespace: team-b}
spec:
  replicas: 1
  version: v1.36.3
  machineTemplate:
    nodeDrainTimeout: 5m
    infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: DevMachineTemplate, name: old}
  kubeadmConfigSpec:
    clusterConfiguration:
      encryptionAlgorithm: ECDSA-P256
      apiServer: {extraArgs: {v: "2", audit-log-maxage: "7"}}
    initConfiguration: {nodeRegistration: {taints: []}}
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: MachineDeployment
metadata: {name: old, namespace: team-b}
spec:
  clusterName: old
  selector: {matchLabels: null}
  template:
    spec:
      clusterName: old
      version: v1.36.3
      bootstrap:
        configRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: KubeadmConfigTemplate, name: old}
      infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: DevMachineTemplate, name: old}
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: MachinePool
metadata: {name: old-pool, namespace: team-b}
spec:
  clusterName: old
  replicas: 2
  template:
    spec:
      clusterName: old
      version: v1.36.3
      bootstrap:
        configRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: KubeadmConfig, name: old-pool}
      infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachinePool, name: old-pool}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePool
metadata: {name: old-pool, namespace: team-b}
spec: {backend: {inMemory: {}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: KubeadmConfig
metadata: {name: old-pool, namespace: team-b}
spec:
  joinConfiguration:
    nodeRegistration:
      kubeletExtraArgs: {node-labels: pool=old, max-pods: "50"}
