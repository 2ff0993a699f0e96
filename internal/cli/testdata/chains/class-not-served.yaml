# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: Cluster-demo
  creationTimestamp: "2026-11-26T11:00:00Z"
spec:
  topology: {classRef: {name: quick-start}, version: v1.37.1}
status:
  phase: Pending
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "* RemoteConnectionProbe: Remote connection not established yet\n* InfrastructureReady: spec.infrastructureRef is not set\n* TopologyReconciled: This version of Slipway does not act on spec.topology"}
  - {type: InfrastructureReady, status: "False", reason: ObjectDoesNotExist, lastTransitionTime: "2026-11-26T11:58:00Z", message: "spec.infrastructureRef is not set"}
  - {type: ControlPlaneInitialized, status: "False", reason: NotInitialized, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Control plane not yet initialized"}
  - {type: RemoteConnectionProbe, status: "False", reason: ProbeFailed, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Remote connection not established yet"}
  - {type: TopologyReconciled, status: "False", reason: ReconcileFailed, lastTransitionTime: "2026-11-26T11:58:00Z", message: "This version of Slipway does not act on spec.topology"}
