// SPDX-License-Identifier: Apache-2.0

// Package filecopies has the rules for the files that built-in classes take from Secrets. Machines get them from immutable copies, so that a
// changed Secret is a changed spec (docs/adr/0126-files-from-secrets.md).
package filecopies

const (
	// SourceLabel with the value "true" lets the Clusters of a namespace put the keys of this Secret on their machines, as files.
	SourceLabel = "slipway.dev/node-files"
	// CopyLabel marks the copy of a file from a Secret, which one Cluster keeps while its machines need it.
	CopyLabel = "slipway.dev/file-copy"
)
