// SPDX-License-Identifier: Apache-2.0

// Package helmreleaseproxy brings one Helm release in a workload cluster to the spec of its HelmReleaseProxy.
//
// It compares the labels of the newest revision with the spec, and starts a job of package charts/operator if they differ. So the
// same plan continues after a killed process, a move, a restore of etcd, or a change with the command helm.
package helmreleaseproxy
