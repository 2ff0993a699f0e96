# Saves the etcd of all Clusters in the namespace each hour; docs/guides/snapshots.md explains the steps before.
apiVersion: etcd.slipway.dev/v1alpha1
kind: EtcdSnapshotPolicy
metadata:
  name: hourly
  namespace: default
spec:
  schedule:
    every: 1h
  retention:
    newest: 6
    daily: 7
  recipients:
  - PUBLIC-KEY # the text in the key file that starts with age1
  store:
    folder: /mnt/snapshots
