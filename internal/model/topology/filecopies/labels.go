// SPDX-License-Identifier: Apache-2.0

// Package filecopies has the rules for the files that built-in classes take from Secrets. Machines get them from copies that never change, so
// that a changed Secret is a changed spec (docs/adr/0126-files-from-secrets.md).
package filecopies

const (
	// SourceLabel with the value "true" lets the Clusters of a namespace put the keys of this Secret on their machines, as files.
	SourceLabel = "slipway.dev/node-files"
	// StoreLabel is on the control plane of a Cluster while the Secret CLUSTER-file-copies exists, which has its files from Secrets.
	StoreLabel = "slipway.dev/file-copies"
)
