# SPDX-License-Identifier: Apache-2.0
# The controllers never open the folder, because the selected clusters have no etcd that offers a snapshot.
apiVersion: etcd.slipway.dev/v1alpha1
kind: EtcdSnapshotPolicy
metadata: {name: daily, namespace: team-a}
spec:
  clusterSelector: {matchExpressions: [{key: example.com/stage, operator: NotIn, values: [none]}]}
  schedule: {every: 1d}
  retention: {newest: 3, daily: 2}
  recipients: [RECIPIENT]
  store: {folder: /mnt/snapshots}
