# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo, namespace: default, uid: demo}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:30:00Z", message: ''}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: worker, namespace: default, uid: worker, annotations: {slipway.dev/repair-attempt: '{"step":"Rebooting","since":"2026-11-26T11:32:00Z"}'}}
spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: worker}}
status:
  nodeRef: {name: h2}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:30:00Z", message: ''}
  - {type: HealthCheckSucceeded, status: "False", reason: UnhealthyNode, lastTransitionTime: "2026-11-26T11:30:00Z", message: 'Node h2 is not Ready'}
  - {type: OwnerRemediated, status: "False", reason: WaitingForReplacement, lastTransitionTime: "2026-11-26T11:30:00Z", message: 'it keeps its node and data, because Host h2 cannot be reached and no Host fits (in use: h1, h2); add one with slipway host add'}
  - {type: Replaceable, status: "False", reason: NoSpareHost, lastTransitionTime: "2026-11-26T11:30:00Z", message: 'it keeps its node and data, because Host h2 cannot be reached and no Host fits (in use: h1, h2); add one with slipway host add'}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: worker
  namespace: default
  ownerReferences: [{kind: Machine, name: worker, uid: worker, controller: true}]
spec: {claim: {host: h2}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:30:00Z", message: ''}
  - {type: HostHealthy, status: "False", reason: ChecksFailed, lastTransitionTime: "2026-11-26T11:30:00Z", message: 'Host h2: 192.0.2.2:22 does not answer; check that the host is on'}
