// SPDX-License-Identifier: Apache-2.0

// Package plan defines the result of a controller's decision: a Plan with an outcome, ordered actions and
// the status of the object.
//
// It validates, prints and compares plans. It is pure: it reads and writes nothing, and does not use the
// clock.
package plan
