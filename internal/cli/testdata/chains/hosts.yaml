# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo Machine/stopped Machine/silent Machine/waiting
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo, namespace: default, uid: demo}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: stopped, namespace: default, uid: stopped}
spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: stopped}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: stopped
  namespace: default
  ownerReferences: [{kind: Machine, name: stopped, uid: stopped, controller: true}]
spec: {claim: {host: h1}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
  - {type: HostHealthy, status: "False", reason: ChecksFailed, lastTransitionTime: "2026-11-26T11:58:00Z", message: 'Host h1: services of the node do not run: kubelet; run "systemctl start kubelet" on the host'}
  - {type: slipway.dev/ServicesStopped, status: "True", reason: ServicesStopped, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: silent, namespace: default, uid: silent}
spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: silent}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: silent
  namespace: default
  ownerReferences: [{kind: Machine, name: silent, uid: silent, controller: true}]
spec: {claim: {host: h2}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
  - {type: HostHealthy, status: "False", reason: ChecksFailed, lastTransitionTime: "2026-11-26T11:58:00Z", message: 'Host h2: 192.0.2.2:22 refuses connections; check the port, and that sshd runs'}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: waiting, namespace: default, uid: waiting}
spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: waiting}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: waiting
  namespace: default
  ownerReferences: [{kind: Machine, name: waiting, uid: waiting, controller: true}]
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: ''}
  - {type: HostClaimed, status: "False", reason: NoHostFits, lastTransitionTime: "2026-11-26T11:58:00Z", message: 'no Host fits (in use: h1, h2; quarantined (see slipway host release): h3); add one with slipway host add'}
  - {type: hostmachine.slipway.dev/Blocked.Host.h3, status: "True", reason: NoHostFits, lastTransitionTime: "2026-11-26T11:58:00Z", message: no Host fits}
