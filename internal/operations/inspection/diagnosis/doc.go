// SPDX-License-Identifier: Apache-2.0

// Package diagnosis finds out why an object of a cluster is not ready, and whether a user must act.
//
// Findings is the verdict that all views of a cluster share. RootCause follows the objects that an object waits for, and Problems lists
// the abnormal conditions for commands that wait. All take the need for action from the outcomes that the controllers publish, so a new
// cause needs no line here. The words of a message never decide. The package is pure.
package diagnosis
