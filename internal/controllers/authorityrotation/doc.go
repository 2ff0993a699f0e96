// SPDX-License-Identifier: Apache-2.0

// Package authorityrotation replaces the certificate authorities and the service account key of a workload cluster.
//
// Each of authorities.Steps updates the Secrets and cluster-info, marks the Machines that exist at that time, and waits until their
// owners have replaced them. The progress is in an annotation of the Cluster.
package authorityrotation
