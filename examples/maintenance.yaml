# Planned work on the production clusters of this namespace starts only on three nights a week; see docs/guides/maintenance.md.
apiVersion: maintenance.slipway.dev/v1alpha1
kind: MaintenancePolicy
metadata:
  name: nights
spec:
  clusterSelector:
    matchLabels: {environment: production}
  timeZone: Europe/Berlin
  windows:
  - {days: [Monday, Tuesday, Wednesday], start: "22:00", end: "04:00"}
  freezes:
  - {from: "2027-12-20", to: "2028-01-02"}
  patchVersions:
    versions: [v1.36.8, v1.37.3]
    maxChangingClusters: 2
    changeFirst: stage=canary
