# Optional fields with valid values. "of" names the parts that have the field, and "path" begins there.
# "in" restricts it to the class or the cluster.
- {path: /metadata/labels, of: [template], values: [{origin: template}, {origin: other, shared: template}]}
- {path: /metadata/annotations, of: [template], values: [{note: template}, {kubectl.kubernetes.io/last-applied-configuration: "{}"}]}
- {path: /spec/template/metadata, of: [template], values: [{labels: {inner: template, shared: inner}}, {annotations: {inner: note}}]}
- {path: /spec/template/spec/size, of: [template], values: [2, 2.5, large, 9007199254740993]}
- {path: /spec/template/spec/tier, of: [template], values: [standard, premium]}

- {path: /metadata/labels/stage, of: [root], values: [test, production]}
- {path: /metadata/annotations, of: [root], values: [{owner: team-a}, {owner: team-b, example.com/note: "a: b"}]}
- {path: /spec/availabilityGates, of: [root], values: [[{conditionType: Audited}], [{conditionType: Broken, polarity: Negative}]]}
- {path: /spec/infrastructure/naming/template, of: [root], in: [class], values: ["{{ .cluster.name }}-network", "net-{{ .random }}-{{ .cluster.name }}"]}
- path: /spec/clusterNetwork
  of: [root]
  in: [cluster]
  values:
  - {pods: {cidrBlocks: [192.168.0.0/16]}}
  - {serviceDomain: example.internal, services: {cidrBlocks: [10.128.0.0/12, "fd00::/108"]}, apiServerPort: 6444}

- path: /metadata/labels
  of: [controlPlane, managedControlPlane, deployment, pool]
  values: [{shared: one}, {shared: two, node-role.kubernetes.io/special: ""}, {team: a}]
- {path: /metadata/annotations, of: [controlPlane, managedControlPlane, deployment, pool], values: [{note: one}, {note: two, empty: ""}, {other: x}]}
- {path: /replicas, of: [controlPlane], in: [cluster], values: [1, 3]}
- {path: /replicas, of: [deployment, pool], in: [cluster], values: [0, 1, 5]}
- {path: /naming/template, of: [controlPlane, managedControlPlane], in: [class], values: ["{{ .cluster.name }}-cp", "cp-{{ .cluster.name }}-{{ .random }}"]}
- path: /naming/template
  of: [deployment]
  in: [class]
  values: ["{{ .cluster.name }}-md-{{ .machineDeployment.topologyName }}", "md-{{ .machineDeployment.topologyName }}-{{ .random }}"]
- {path: /naming/template, of: [pool], in: [class], values: ["{{ .cluster.name }}-mp-{{ .machinePool.topologyName }}", "mp-{{ .random }}"]}
- {path: /deletion/nodeDrainTimeoutSeconds, of: [controlPlane, deployment, pool], values: [0, 90, 3600]}
- {path: /deletion/nodeVolumeDetachTimeoutSeconds, of: [controlPlane, deployment, pool], values: [0, 45]}
- {path: /deletion/nodeDeletionTimeoutSeconds, of: [controlPlane, deployment, pool], values: [0, 20]}
- {path: /deletion/order, of: [deployment], values: [Random, Newest, Oldest]}
- {path: /minReadySeconds, of: [deployment, pool], values: [0, 30]}
- {path: /failureDomain, of: [deployment], values: [zone-a, zone-b]}
- {path: /failureDomains, of: [pool], values: [[zone-a], [zone-b, zone-a]]}
- path: /readinessGates
  of: [controlPlane, deployment]
  values: [[{conditionType: Checked}], [{conditionType: Failing, polarity: Negative}, {conditionType: example.com/Tested}]]
- path: /taints
  of: [controlPlane, deployment]
  values:
  - [{key: dedicated, value: gpu, effect: NoSchedule, propagation: Always}]
  - [{key: example.com/new, effect: NoExecute, propagation: OnInitialization}]
- path: /rollout/strategy
  of: [deployment]
  values:
  - {type: OnDelete}
  - {type: RollingUpdate}
  - {type: RollingUpdate, rollingUpdate: {maxSurge: 25%}}
  - {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}
- {path: /rollout/after, of: [controlPlane, deployment], in: [cluster], values: ["2020-01-02T03:04:05Z", "2099-01-01T00:00:00Z"]}

- {path: /healthCheck/checks/nodeStartupTimeoutSeconds, of: [controlPlane, deployment], values: [0, 300]}
- path: /healthCheck/checks/unhealthyNodeConditions
  of: [controlPlane, deployment]
  values: [[{type: Ready, status: Unknown, timeoutSeconds: 300}], [{type: Ready, status: "False", timeoutSeconds: 0}]]
- {path: /healthCheck/checks/unhealthyMachineConditions, of: [controlPlane, deployment], values: [[{type: Checked, status: "False", timeoutSeconds: 60}]]}
- path: /healthCheck/remediation/triggerIf
  of: [controlPlane, deployment]
  values: [{unhealthyLessThanOrEqualTo: 40%}, {unhealthyLessThanOrEqualTo: 0}, {unhealthyInRange: "[1-3]"}]
- path: /healthCheck/remediation/templateRef
  of: [controlPlane, deployment]
  values: [{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RebootTemplate, name: reboot}]
- {path: /healthCheck/remediation/maxInFlight, of: [deployment], values: [1, 20%]}
- {path: /healthCheck/enabled, of: [controlPlane, deployment], in: [cluster], values: [false]}
