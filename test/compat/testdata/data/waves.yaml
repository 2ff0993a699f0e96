# SPDX-License-Identifier: Apache-2.0
# A class that changes in waves. The recording changes its patch; the first wave never ends, because a gate keeps the canary unavailable.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: waves
  namespace: team-b
  annotations: {slipway.dev/max-changing-clusters: "1", slipway.dev/change-first: example.com/stage=canary}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: memory}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: memory}
    machineInfrastructure:
      templateRef: &machine {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: memory}
      infrastructure: {templateRef: *machine}
  variables:
  - {name: release, required: false, schema: {openAPIV3Schema: {type: integer, default: 1000000}}}
  patches:
  - name: release
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [worker]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/preKubeadmCommands/-, valueFrom: {template: "echo install {{ .release }}"}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: canary, namespace: team-b, labels: {example.com/stage: canary}}
spec:
  topology:
    classRef: {name: waves}
    version: v1.36.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: waiting, namespace: team-b}
spec:
  topology:
    classRef: {name: waves}
    version: v1.36.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
