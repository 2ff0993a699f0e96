// SPDX-License-Identifier: Apache-2.0

// Package operations defines the operations of the Docker provider as data for plans, and the Operator that performs
// them in the container engine.
//
// An operation contains all its parameters except Secrets: the Operator reads them itself, so that no plan contains
// them.
package operations
