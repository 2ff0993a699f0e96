# SPDX-License-Identifier: Apache-2.0
# A Cluster of a built-in class with ClusterSettings and a VolumePolicy. The recording deletes the settings "dropped", so that their values
# exist only in the record of the Cluster.
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: kept, namespace: team-a}
spec:
  className: slipway-memory-v1
  rollout: {maxChangingClusters: 50%, changeFirst: example.com/stage=canary}
  addons: []
  runPodsWithoutWorkers: true
  updateStrategy: InPlaceIfPossible
  volumes: {moveWithRollouts: true}
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: dropped, namespace: team-a}
spec:
  clusterName: configured
  behavior: ClusterAPI
  volumes: {allowOutage: true}
---
# A cluster in memory has no volumes, so the controllers only create the key.
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumePolicy
metadata: {name: nightly, namespace: team-a}
spec:
  clusterSelector: {matchLabels: {example.com/volumes: saved}}
  backups:
    schedule: {every: 1d}
    retention: {newest: 3, daily: 2}
    store: {folder: /mnt/snapshots}
    claims:
    - {match: shop/cache-*, skip: true}
    - {match: shop/dump, consistency: Commands, commands: {container: db, before: [dump, /data/dump], after: [rm, /data/dump]}}
    - {match: shop/*, consistency: Stop}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: configured, namespace: team-a, labels: {example.com/stage: none, example.com/volumes: saved}}
spec:
  topology:
    classRef: {name: slipway-memory-v1}
    version: v1.36.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
    variables:
    - {name: apiServerFlags, value: {event-ttl: 2h}}
    - {name: kubeletFlags, value: {max-pods: "64"}}
    - {name: nodeLabels, value: {example.com/rack: a}}
