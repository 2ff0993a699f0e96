// SPDX-License-Identifier: Apache-2.0

// Package creation turns a request for a cluster into its objects, and describes the progress of their creation.
package creation
