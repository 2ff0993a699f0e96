# A class that uses variables, conditions, overrides and all kinds of values in patches.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: small, namespace: classes}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerClusterTemplate, name: small}
  controlPlane:
    metadata: {labels: {tier: control}}
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: small}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: small}
    healthCheck:
      checks:
        unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 300}]
    deletion: {nodeDrainTimeoutSeconds: 60}
  workers:
    machineDeployments:
    - class: worker
      metadata: {labels: {tier: worker}, annotations: {example.com/note: class}}
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: small}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: small}
      healthCheck:
        checks:
          unhealthyNodeConditions: [{type: Ready, status: "False", timeoutSeconds: 300}]
        remediation: {maxInFlight: 1}
      minReadySeconds: 5
  variables:
  - name: registry
    required: false
    schema: {openAPIV3Schema: {type: string, default: ""}}
  - name: image
    required: true
    schema: {openAPIV3Schema: {type: string, default: "slipway/node", minLength: 1}}
  - name: limits
    required: false
    schema:
      openAPIV3Schema:
        type: object
        properties:
          pods: {type: integer, default: 110, minimum: 10, maximum: 500}
          ports: {type: array, items: {type: object, properties: {number: {type: integer}}}}
        x-kubernetes-validations:
        - {rule: "!has(self.ports) || self.ports.size() < 3", message: "at most two ports"}
  patches:
  - name: registry
    enabledIf: '{{ ne .registry "" }}'
    definitions:
    - selector: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, matchResources: {controlPlane: true}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/imageRepository, valueFrom: {variable: registry}}
  - name: image
    definitions:
    - selector: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, matchResources: {controlPlane: true}}
      jsonPatches:
      - op: add
        path: /spec/template/spec/customImage
        valueFrom: {template: "{{ .image }}:{{ .builtin.controlPlane.version }}"}
    - selector: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, matchResources: {machineDeploymentClass: {names: ["work*"]}}}
      jsonPatches:
      - op: add
        path: /spec/template/spec/customImage
        valueFrom: {template: "{{ .image }}:{{ .builtin.machineDeployment.version }}"}
  - name: pods
    enabledIf: "{{ if .limits }}true{{ end }}"
    definitions:
    - selector: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, matchResources: {machineDeploymentClass: {names: [worker]}}}
      jsonPatches:
      - op: add
        path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/-
        valueFrom: {template: '{name: max-pods, value: {{ .limits.pods | quote }}}'}
      - op: add
        path: /spec/template/spec/files
        value: [{path: /etc/example, content: "static {{ not a template }}"}]
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerClusterTemplate
metadata: {name: small, namespace: classes}
spec: {template: {metadata: {labels: {from: template}}, spec: {controlPlaneEndpoint: {host: "", port: 0}, loadBalancer: {}}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata: {name: small, namespace: classes}
spec:
  template:
    spec:
      machineTemplate: {metadata: {labels: {from: template}}}
      kubeadmConfigSpec: {clusterConfiguration: {apiServer: {certSANs: [localhost]}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {name: small, namespace: classes}
spec: {template: {spec: {}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: small, namespace: classes}
spec: {template: {spec: {joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: v, value: "2"}]}}}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: one, namespace: default, uid: 5e0b6a42-0000-4000-8000-000000000001}
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}, serviceDomain: cluster.local}
  topology:
    classRef: {name: small, namespace: classes}
    version: v1.37.3
    controlPlane: {replicas: 3, metadata: {annotations: {example.com/note: cluster}}}
    variables:
    - {name: registry, value: registry.example.com}
    workers:
      machineDeployments:
      - {class: worker, name: a, replicas: 2}
      - class: worker
        name: b
        metadata: {annotations: {example.com/note: cluster}}
        healthCheck: {enabled: false}
        variables: {overrides: [{name: image, value: example.com/gpu}, {name: limits, value: {ports: [{number: 1}]}}]}
