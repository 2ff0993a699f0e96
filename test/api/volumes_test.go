// SPDX-License-Identifier: Apache-2.0

package api_test

const baseVolumeObjects = `
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumePolicy
metadata: {name: base}
spec: {backups: {store: {folder: /backups}}}
---
apiVersion: storage.slipway.dev/v1alpha1
kind: VolumeTask
metadata: {name: base}
spec: {clusterName: demo, claim: shop/data, action: Move}
`

var volumeRuleCases = append(invalidSelectorCases("VolumePolicy", "clusterSelector"),
	accepted("VolumePolicy", "spec.backups.claims=[{match: '*/data-*', consistency: Commands, commands: {before: [sync]}}]"),
	rejected("VolumePolicy", "commands belong to", "spec.backups.claims=[{match: a/b, commands: {before: [sync]}}]"),
	rejected("VolumePolicy", "match names no claims", "spec.backups.claims=[{match: data}]"),
	rejected("VolumePolicy", "every is not an interval", "spec.backups.schedule={every: daily}"),
	rejected("VolumePolicy", "a store is one place", "spec.backups.store={}"),
	rejected("VolumePolicy", "endpoint is not the URL", "spec.backups.store={s3: {endpoint: s3.example.com, bucket: data, credentialsSecret: {name: s3}}}"),
	rejected("VolumeTask", "this is no claim", "spec.claim=../data"),
	rejected("VolumeTask", "this is no claim", "spec.action=Restore", "spec.restore={fromClaim: data}"),
	rejected("VolumeTask", "does not belong to this action", "spec.restore={overwrite: true}"),
	rejected("VolumeTask", "cannot change", "spec.claim=shop/other").onUpdate(),
)
