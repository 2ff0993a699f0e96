// SPDX-License-Identifier: Apache-2.0

// Package governor stops controllers that create or delete machines without end, because of a defect, a
// wrong label, or a machine that never starts.
//
// It owns the limits, and counts the writes that increase the difference between a cluster and its specs.
// It only admits or rejects actions, and writes nothing.
package governor
