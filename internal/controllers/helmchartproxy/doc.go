// SPDX-License-Identifier: Apache-2.0

// Package helmchartproxy keeps one HelmReleaseProxy for each Cluster that a HelmChartProxy selects, and changes them in waves.
//
// It never connects to a workload cluster. The spec of a HelmReleaseProxy has an exact version, rendered values and the digest of
// the referenced content, so a Cluster that waits for its wave is not affected by any edit.
package helmchartproxy
