# SPDX-License-Identifier: Apache-2.0
# Objects of the kinds that neither testdata/data nor an example has. They are created only in dry runs.
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata: {name: plain}
spec: {}
---
apiVersion: runtime.cluster.x-k8s.io/v1beta2
kind: ExtensionConfig
metadata: {name: hooks}
spec: {clientConfig: {service: {namespace: default, name: hooks, port: 443}}}
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmReleaseProxy
metadata: {name: shop}
spec:
  clusterRef: {apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, namespace: default, name: demo}
  repoURL: https://charts.example.com
  chartName: shop
  releaseName: shop
  namespace: shop
---
apiVersion: ipam.cluster.x-k8s.io/v1beta2
kind: IPAddressClaim
metadata: {name: first}
spec: {poolRef: {apiGroup: ipam.example.com, kind: Pool, name: rack-a}}
---
apiVersion: ipam.cluster.x-k8s.io/v1beta2
kind: IPAddress
metadata: {name: first}
spec: {address: 192.0.2.10, prefix: 24, claimRef: {name: first}, poolRef: {apiGroup: ipam.example.com, kind: Pool, name: rack-a}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDrainRule
metadata: {name: monitoring}
spec: {drain: {behavior: Skip}, pods: [{selector: {matchLabels: {app: monitoring}}}]}
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumeTask
metadata: {name: backup}
spec: {clusterName: demo, claim: shop/data, action: Backup, backup: {stop: true}}
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumeTask
metadata: {name: restore}
spec: {clusterName: demo, claim: shop/data, action: Restore, restore: {overwrite: true}}
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumeTask
metadata: {name: move}
spec: {clusterName: demo, claim: shop/data, action: Move}
