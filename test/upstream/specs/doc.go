// SPDX-License-Identifier: Apache-2.0

// Package specs runs the exported end-to-end specs of Cluster API, unchanged, against slipway up.
// docs/development/upstream-specs.md describes the method.
package specs
