// SPDX-License-Identifier: Apache-2.0

package api_test

const baseSettings = `
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: base}
spec: {className: a}
`

var settingsRuleCases = append(invalidSelectorCases("ClusterSettings", "clusterSelector"),
	accepted("ClusterSettings", "spec={clusterName: a, addons: [], loadBalancer: {addresses: [10.0.0.1-10.0.0.9, 10.0.1.0/28]}}"),
	rejected("ClusterSettings", "the settings name no Clusters", "spec={addons: []}"),
	rejected("ClusterSettings", "two Clusters cannot share", "spec.loadBalancer={addresses: [10.0.0.1]}"),
)
