// SPDX-License-Identifier: Apache-2.0

// Package lifecycle has the common decisions for objects of any kind: whether an object is paused, who it was before a move, and the
// steps of its deletion until the finalizer is removed.
//
// It is pure: it reads and writes nothing. The controller of a kind decides on its cleanup.
package lifecycle
