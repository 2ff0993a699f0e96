// SPDX-License-Identifier: Apache-2.0

package api_test

const baseSnapshotPolicy = `
---
apiVersion: etcd.slipway.dev/v1alpha1
kind: EtcdSnapshotPolicy
metadata: {name: base}
spec: {recipients: [age1x], store: {s3: {endpoint: "https://s3.example.com", bucket: etcd, credentialsSecret: {name: s3}}}}
`

var snapshotRuleCases = append(invalidSelectorCases("EtcdSnapshotPolicy", "clusterSelector"),
	accepted("EtcdSnapshotPolicy", "spec.store={folder: /mnt/snapshots}", "spec.schedule={every: 1d}"),
	rejected("EtcdSnapshotPolicy", "set either folder or s3", "spec.store.folder=/mnt"),
	rejected("EtcdSnapshotPolicy", "every is not an interval", "spec.schedule={every: '0 3 * * *'}"),
	rejected("EtcdSnapshotPolicy", "is not a public key", "spec.recipients=[AGE-SECRET-KEY-1]"),
	rejected("EtcdSnapshotPolicy", "endpoint is not the URL of a server", "spec.store.s3.endpoint='https://s3.example.com/etcd'"),
)
