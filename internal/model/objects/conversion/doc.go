// SPDX-License-Identifier: Apache-2.0

// Package conversion converts objects between API version v1beta1 and the stored version v1beta2. It is pure.
//
// One table for each kind (kinds*.go) lists the fields that differ. Both directions of the conversion, the schema of
// v1beta1 and the warnings for its users all follow from that table. Values that the other version cannot express travel
// in annotations (kept.go). See docs/adr/0034-v1beta1.md.
package conversion
