# SPDX-License-Identifier: Apache-2.0
# A free Host, and one that a control plane has claimed. No cache has programs of this version, so its Machine waits for them.
# hosts_test.go replaces the words in capitals.
apiVersion: v1
kind: Namespace
metadata: {name: team-c}
---
apiVersion: v1
kind: Secret
metadata: {name: fleet, namespace: team-c}
type: kubernetes.io/ssh-auth
stringData: {ssh-privatekey: USER-KEY}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: Host
metadata: {name: one, namespace: team-c, labels: {rack: a}}
spec: {address: ADDRESS, port: PORT-OF-one, user: root, keySecret: fleet, hostKey: KEY-OF-one, failureDomain: a, ignoreChecks: [Clock, Disk, Size]}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: Host
metadata: {name: two, namespace: team-c, labels: {rack: b}}
spec: {address: ADDRESS, port: PORT-OF-two, user: admin, keySecret: fleet, hostKey: KEY-OF-two, failureDomain: b, ignoreChecks: [Clock, Disk, Size]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: metal, namespace: team-c}
spec:
  infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostCluster, name: metal}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: metal}
---
# The endpoint is a port of the test, at which no API server answers.
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostCluster
metadata: {name: metal, namespace: team-c}
spec: {controlPlaneEndpoint: {host: ADDRESS, port: PORT-OF-one}, endpointType: LoadBalancer}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachineTemplate
metadata: {name: metal, namespace: team-c}
spec: {template: {spec: {}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {name: metal, namespace: team-c}
spec:
  replicas: 1
  version: v1.35.0
  machineTemplate:
    spec:
      infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachineTemplate, name: metal}
  kubeadmConfigSpec:
    clusterConfiguration: {encryptionAlgorithm: ECDSA-P256}
