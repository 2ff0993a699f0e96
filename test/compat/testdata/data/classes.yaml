# SPDX-License-Identifier: Apache-2.0
# Clusters of a class that uses most of the format. Each value ends up in the configuration of a machine, so that another
# evaluation of it would replace the machine.
apiVersion: v1
kind: Namespace
metadata: {name: team-b}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevClusterTemplate
metadata: {name: memory, namespace: team-b}
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata: {name: memory, namespace: team-b}
spec:
  template:
    metadata: {labels: {example.com/from: machine-template}}
    spec: {backend: {inMemory: {}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePoolTemplate
metadata: {name: memory, namespace: team-b}
spec: {template: {spec: {backend: {inMemory: {}}}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata: {name: memory, namespace: team-b}
spec:
  template:
    metadata: {labels: {example.com/from: control-plane-template}}
    spec:
      machineTemplate:
        metadata: {annotations: {example.com/from: control-plane-template}}
      kubeadmConfigSpec:
        clusterConfiguration:
          encryptionAlgorithm: ECDSA-P256
          apiServer:
            extraArgs: [{name: v, value: "2"}, {name: audit-log-maxage, value: "7"}]
        preKubeadmCommands: [echo control plane]
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: memory, namespace: team-b}
spec:
  template:
    metadata: {annotations: {example.com/from: bootstrap-template}}
    spec:
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs: [{name: v, value: "2"}, {name: image-gc-high-threshold, value: "100"}]
      preKubeadmCommands: [echo worker, echo removed]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: full, namespace: team-b}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: memory}
    naming: {template: "{{ .cluster.name }}-net-{{ .random }}"}
  controlPlane:
    metadata: {labels: {example.com/tier: control, example.com/owner: class}, annotations: {example.com/note: of the class}}
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: memory}
    machineInfrastructure:
      templateRef: &machine {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}
    naming: {template: "{{ .cluster.name }}-cp"}
    deletion: {nodeDrainTimeoutSeconds: 120}
    healthCheck:
      checks:
        unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 600}]
  workers:
    machineDeployments:
    - class: worker
      metadata: {labels: {example.com/tier: work, example.com/owner: class}}
      bootstrap:
        templateRef: &bootstrap {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: memory}
      infrastructure: {templateRef: *machine}
      naming: {template: "{{ .cluster.name }}-{{ .machineDeployment.topologyName }}-md-{{ .random }}"}
      deletion: {order: Oldest}
      taints: [{key: example.com/work, effect: PreferNoSchedule, propagation: Always}]
      rollout: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}}}
      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 900
          unhealthyNodeConditions: [{type: Ready, status: "False", timeoutSeconds: 600}]
        remediation: {maxInFlight: 1, triggerIf: {unhealthyLessThanOrEqualTo: 40%}}
    - class: large-worker
      bootstrap: {templateRef: *bootstrap}
      infrastructure: {templateRef: *machine}
    machinePools:
    - class: pool
      metadata: {labels: {example.com/tier: pool}}
      bootstrap: {templateRef: *bootstrap}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachinePoolTemplate, name: memory}
  variables:
  - {name: site, required: true, schema: {openAPIV3Schema: {type: string, minLength: 1}}}
  - {name: mirror, required: true, schema: {openAPIV3Schema: {type: string, default: north, enum: [north, south]}}}
  - {name: maxPods, required: false, schema: {openAPIV3Schema: {type: integer, default: 110, minimum: 10}}}
  - {name: bytes, required: false, schema: {openAPIV3Schema: {type: integer, default: 3000000}}}
  - {name: ratio, required: false, schema: {openAPIV3Schema: {type: number, default: 0.75}}}
  - {name: weight, required: false, schema: {openAPIV3Schema: {type: number, default: 2}}}
  - {name: audit, required: false, schema: {openAPIV3Schema: {type: boolean, default: false}}}
  - {name: proxy, required: false, schema: {openAPIV3Schema: {type: string}}}
  - {name: tags, required: false, schema: {openAPIV3Schema: {type: object, default: {b: "2", a: "1"}, additionalProperties: {type: string}}}}
  - name: disk
    required: false
    schema:
      openAPIV3Schema:
        type: object
        default: {}
        properties:
          size: {type: integer, default: 20}
          cache: {type: object, default: {}, properties: {blocks: {type: integer, default: 1048576}, share: {type: number, default: 0.1}}}
  # Its field has a default, but the variable has none.
  - name: backup
    required: false
    schema: {openAPIV3Schema: {type: object, properties: {keep: {type: integer, default: 14}}}}
  - name: ports
    required: false
    schema:
      openAPIV3Schema:
        type: array
        default: [{number: 80}]
        items: {type: object, properties: {number: {type: integer}, protocol: {type: string, default: TCP}}}
  patches:
  - name: control-plane
    definitions:
    - selector: &controlPlane
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: KubeadmControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/apiServer/extraArgs/-
        valueFrom: {template: '{name: max-requests-inflight, value: "{{ mul .maxPods 4 }}"}'}
      - {op: add, path: /spec/template/spec/kubeadmConfigSpec/verbosity, valueFrom: {template: '{{ div .bytes 1000000 }}'}}
      - op: add
        path: /spec/template/spec/kubeadmConfigSpec/preKubeadmCommands/-
        valueFrom:
          template: >-
            echo {{ .site }} {{ .mirror }} {{ .bytes }} {{ .ratio }} {{ .builtin.controlPlane.version }} {{ .builtin.controlPlane.name }}
            {{ .builtin.controlPlane.replicas }} {{ .builtin.controlPlane.machineTemplate.infrastructureRef.name }}
  - name: audit
    enabledIf: "{{ .audit }}"
    definitions:
    - selector: *controlPlane
      jsonPatches:
      - {op: replace, path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/apiServer/extraArgs/1/value, value: "30"}
  - name: workers
    definitions:
    - selector: &workers
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: ["*worker"]}, machinePoolClass: {names: [pool]}}
      jsonPatches:
      - {op: remove, path: /spec/template/spec/preKubeadmCommands/1}
      - {op: add, path: /spec/template/spec/preKubeadmCommands/0, valueFrom: {variable: mirror}}
      - {op: add, path: /spec/template/spec/postKubeadmCommands, value: [echo done]}
      - {op: add, path: /spec/template/spec/postKubeadmCommands/-, valueFrom: {variable: "ports[0].protocol"}}
      - {op: add, path: /spec/template/spec/joinConfiguration/timeouts, valueFrom: {template: 'discoverySeconds: {{ .disk.cache.blocks }}'}}
      - op: add
        path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/-
        valueFrom: {template: '{name: max-pods, value: {{ .maxPods | quote }}}'}
      - op: add
        path: /spec/template/spec/files
        valueFrom:
          template: |
            - path: /etc/example/numbers
              content: |
                printed {{ .bytes }} {{ .ratio }} {{ .weight }} {{ .disk.size }} {{ .disk.cache.blocks }} {{ .disk.cache.share }}
                formatted {{ printf "%d %v %.2f" .bytes .bytes .ratio }} {{ toString .bytes }} {{ quote .bytes }} {{ cat .bytes .weight }}
                computed {{ add .bytes 1 }} {{ mulf .ratio 4000000 }} {{ ceil .ratio }} {{ max .maxPods 200 }} {{ int .weight }}
                compared {{ gt .maxPods 110 }} {{ eq .bytes 3000000 }} {{ lt .ratio 0.8 }} {{ ge .disk.size .maxPods }}
                whole {{ .disk }} {{ .ports }} {{ toJson .disk }} {{ toJson .ports }} {{ toJson .disk | sha256sum | trunc 8 }}
            - path: /etc/example/texts
              content: |
                {{- range $name, $value := .tags }}
                tag {{ $name }}={{ $value }}
                {{- end }}
                {{- range .ports }}
                port {{ .number }}/{{ .protocol | lower }}
                {{- end }}
                keys {{ keys .tags | join "," }}
                unset {{ .proxy | default "direct" }} {{ if .backup }}keep {{ .backup.keep }}{{ else }}no backup{{ end }} {{ hasKey . "backup" }}
                cluster {{ .builtin.cluster.namespace }}/{{ .builtin.cluster.name }} {{ .builtin.cluster.topology.version }} {{ .builtin.cluster.topology.classRef.name }}
                network {{ toJson .builtin.cluster.network }} {{ toJson .builtin.cluster.metadata.labels }}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [large-*]}}
      jsonPatches:
      - op: add
        path: /spec/template/spec/postKubeadmCommands/-
        valueFrom:
          template: >-
            echo {{ with .builtin.machineDeployment }}{{ .name }} {{ .class }} {{ .topologyName }} {{ .version }} {{ .infrastructureRef.name }}{{ end }}
  - name: proxy
    enabledIf: "{{ if .proxy }}true{{ end }}"
    definitions:
    - selector: *workers
      jsonPatches:
      - {op: add, path: /spec/template/spec/preKubeadmCommands/-, valueFrom: {template: "export HTTPS_PROXY={{ .proxy }}"}}
  - name: many-pods
    enabledIf: '{{ and (gt .maxPods 200) (semverCompare ">=1.36.0" .builtin.cluster.topology.version) }}'
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DevMachineTemplate
        matchResources: {controlPlane: true, machineDeploymentClass: {names: ["*"]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/backend/inMemory/vm, value: {provisioning: {startupDuration: 1ms}}}
  # These select nothing: no such class of workers, and no template of that kind.
  - name: for-nobody
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [gpu]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/preKubeadmCommands/-, valueFrom: {template: "echo {{ .unknown"}}
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DockerMachineTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - {op: add, path: /spec/template/spec/customImage, value: other}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: defaults, namespace: team-b}
spec:
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
    services: {cidrBlocks: [10.96.0.0/16]}
  topology:
    classRef: {name: full}
    version: v1.36.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
      machinePools: [{class: pool, name: p, replicas: 1}]
    variables: [{name: site, value: one}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: tuned, namespace: team-b, labels: {example.com/stage: production}}
spec:
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
    services: {cidrBlocks: [10.96.0.0/16]}
    serviceDomain: cluster.local
  topology:
    classRef: {name: full}
    version: v1.36.3
    controlPlane:
      replicas: 1
      metadata: {labels: {example.com/owner: cluster}}
      healthCheck: {enabled: false}
      variables:
        overrides: [{name: bytes, value: 5000000}]
    workers:
      machineDeployments:
      - class: worker
        name: a
        replicas: 1
        metadata: {labels: {example.com/owner: cluster}, annotations: {example.com/note: of the cluster}}
        healthCheck:
          checks:
            unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 1200}]
      - class: large-worker
        name: b
        replicas: 1
        healthCheck: {enabled: true}
        variables:
          overrides: [{name: disk, value: {cache: {share: 0.000001}}}, {name: mirror, value: north}, {name: maxPods, value: 64}]
      machinePools:
      - class: pool
        name: p
        replicas: 1
        variables:
          overrides: [{name: bytes, value: 21000000}, {name: weight, value: 1234567.5}]
    variables:
    - {name: site, value: "007"}
    - {name: mirror, value: south}
    - {name: maxPods, value: 250}
    - {name: bytes, value: 1000000}
    - {name: ratio, value: 1.5}
    - {name: weight, value: 4000000}
    - {name: audit, value: true}
    - {name: proxy, value: "http://proxy.example.com:3128"}
    - {name: tags, value: {z: last, m: middle}}
    - {name: disk, value: {size: 500}}
    - {name: backup, value: {}}
    - {name: ports, value: [{number: 53, protocol: UDP}, {number: 30443}]}
