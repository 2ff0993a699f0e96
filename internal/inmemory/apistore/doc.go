// SPDX-License-Identifier: Apache-2.0

// Package apistore implements a Kubernetes API in memory. The simulator, the simulation tests and
// the in-memory provider use it. It learns about Slipway's kinds only from their CRDs.
//
// TestStoreBehavesLikeAPIServer compares it with a kube-apiserver by random operations. It leaves
// out these differences:
//
//   - Invalid objects are accepted unless Validate is set (see package rules). For built-in kinds,
//     only the metadata and the types of the fields are validated.
//   - Among the built-in kinds, only Secrets and Nodes have defaults. New Pods have no status, and
//     deleted Pods disappear at once.
//   - There is no garbage collector. The Foreground and Orphan policies add finalizers for one.
//   - There are no watches (use OnChange), no admission and no conversion between versions.
//     Namespaces of objects need not exist.
//   - DeleteAllOf, reads of subresources, subresources other than status and eviction, and patches
//     other than JSON patches and merge patches are not supported.
//   - Updates need a resource version for kinds with a CRD only.
//   - Managed fields cannot be written, and old entries are never merged.
//   - An apply ignores empty lists and maps in metadata, and the creationTimestamp. A server also
//     drops them, but may count them as a change.
package apistore
