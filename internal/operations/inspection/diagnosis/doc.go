// SPDX-License-Identifier: Apache-2.0

// Package diagnosis finds out why an object of a cluster is not ready, and whether a user must act.
//
// RootCause follows the objects that an object waits for. Problems lists all abnormal conditions of a cluster. Findings is the verdict
// that all views of a cluster share. They depend on the types, statuses and reasons of conditions and events. The words of a message never decide.
//
// The package is pure. Rules are in tables: a new cause is usually a new line in one of them.
package diagnosis
