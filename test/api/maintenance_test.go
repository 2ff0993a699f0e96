// SPDX-License-Identifier: Apache-2.0

package api_test

const baseMaintenancePolicy = `
---
apiVersion: maintenance.slipway.dev/v1alpha1
kind: MaintenancePolicy
metadata: {name: base}
spec: {timeZone: Europe/Berlin, windows: [{days: [Friday], start: "22:00", end: "04:00"}]}
`

var maintenanceRuleCases = append(invalidSelectorCases("MaintenancePolicy", "clusterSelector"),
	accepted("MaintenancePolicy", "spec.windows=[{start: '00:00', end: '24:00'}]", "spec.freezes=[{from: '2027-12-20', to: '2028-01-02'}]"),
	rejected("MaintenancePolicy", "start and end are equal", "spec.windows=[{start: '00:00', end: '00:00'}]"),
	rejected("MaintenancePolicy", "start is not a time of day", "spec.windows=[{start: '24:00', end: '04:00'}]"),
	rejected("MaintenancePolicy", "end is not a time of day", "spec.windows=[{start: '22:00', end: 4am}]"),
	rejected("MaintenancePolicy", "the freeze ends before it begins", "spec.freezes=[{from: '2027-12-20', to: '2027-01-02'}]"),
	rejected("MaintenancePolicy", "one of the versions is not valid", "spec.patchVersions={versions: [v1.37]}"),
)
