# Valid patches. "targets" restricts the templates to which they apply; generate_test.go lists all.
- {name: add, ops: [{op: add, path: /spec/template/spec/added, value: {a: [1, "2", true], b: 1.5}}]}
- {name: add-existing, ops: [{op: add, path: /spec/template/spec/text, value: again}]}
- {name: add-same, ops: [{op: add, path: /spec/template/spec/count, value: 1}]}
- {name: add-default, ops: [{op: add, path: /spec/template/spec/tier, value: standard}]}
- {name: replace, ops: [{op: replace, path: /spec/template/spec/nested/keep, value: 0}]}
- {name: remove, ops: [{op: remove, path: /spec/template/spec/nested/drop}]}
- {name: append, ops: [{op: add, path: /spec/template/spec/list/-, value: last}]}
- {name: prepend, ops: [{op: add, path: /spec/template/spec/list/0, value: first}]}
- {name: keyed-list, ops: [{op: add, path: /spec/template/spec/ports/0, value: {name: https, port: 443}}]}
- {name: escaped, ops: [{op: add, path: /spec/template/spec/a~1b~0c, value: escaped}]}
- name: in-order
  ops:
  - {op: add, path: /spec/template/spec/ordered, value: [one]}
  - {op: add, path: /spec/template/spec/ordered/-, value: two}
  - {op: add, path: /spec/template/spec/temporary, value: 1}
  - {op: remove, path: /spec/template/spec/temporary}
- name: empty-values
  ops:
  - {op: add, path: /spec/template/spec/emptyText, value: ""}
  - {op: add, path: /spec/template/spec/zero, value: 0}
  - {op: add, path: /spec/template/spec/switchedOff, value: false}
- {name: metadata, ops: [{op: add, path: /spec/template/metadata, value: {labels: {patched: label}, annotations: {patched: note}}}]}
- {name: document, ops: [{op: add, path: /spec/template/spec/document, valueFrom: {template: "a: 1\nb:\n- x\n- {c: 0x10}\nd: |\n  two\n  lines\n"}}]}

- {name: if-true, enabledIf: "true", ops: [{op: add, path: /spec/template/spec/ifTrue, value: 1}]}
- {name: if-false, enabledIf: "{{ if false }}true{{ end }}", ops: [{op: add, path: /spec/template/spec/ifFalse, value: 1}]}
- name: if-version
  enabledIf: '{{ semverCompare ">=1.34.0" .builtin.cluster.topology.version }}'
  ops: [{op: add, path: /spec/template/spec/ifVersion, value: 1}]
- name: if-label
  enabledIf: '{{ eq (index .builtin.cluster.metadata.labels "stage" | default "") "test" }}'
  ops: [{op: add, path: /spec/template/spec/ifLabel, value: 1}]

- name: builtin-cluster
  ops:
  - {op: add, path: /spec/template/spec/clusterName, valueFrom: {variable: builtin.cluster.name}}
  - {op: add, path: /spec/template/spec/clusterNamespace, valueFrom: {variable: builtin.cluster.namespace}}
  - {op: add, path: /spec/template/spec/clusterUID, valueFrom: {variable: builtin.cluster.uid}}
  - {op: add, path: /spec/template/spec/clusterTopology, valueFrom: {variable: builtin.cluster.topology}}
- name: builtin-network
  ops: [{op: add, path: /spec/template/spec/clusterNetwork, valueFrom: {template: '{{ toJson .builtin.cluster.network | quote }}'}}]
- name: builtin-cluster-metadata
  targets: [infrastructure]
  ops: [{op: add, path: /spec/template/spec/clusterMetadata, valueFrom: {template: '{{ toJson .builtin.cluster.metadata }}'}}]
- name: builtin-parts
  ops: [{op: add, path: /spec/template/spec/builtinParts, valueFrom: {template: '{{ keys .builtin | sortAlpha | toJson }}'}}]
- name: builtin-control-plane
  targets: [controlPlane]
  ops: [{op: add, path: /spec/template/spec/builtinControlPlane, valueFrom: {variable: builtin.controlPlane}}]
- name: builtin-control-plane-version
  targets: [controlPlane, controlPlaneMachines]
  ops: [{op: add, path: /spec/template/spec/image, valueFrom: {template: 'node-{{ .builtin.controlPlane.version }}'}}]
# A template that contains its own name would be replaced without end.
- name: builtin-deployment
  targets: [workerBootstrap]
  ops: [{op: add, path: /spec/template/spec/builtinDeployment, valueFrom: {template: '{{ omit .builtin.machineDeployment "bootstrap" | toJson }}'}}]
- name: builtin-deployment-version
  targets: [workerMachines]
  ops: [{op: add, path: /spec/template/spec/workerImage, valueFrom: {variable: builtin.machineDeployment.version}}]
- name: builtin-pool
  targets: [poolMachines]
  ops: [{op: add, path: /spec/template/spec/builtinPool, valueFrom: {variable: builtin.machinePool}}]
