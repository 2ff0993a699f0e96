// SPDX-License-Identifier: Apache-2.0

// Package configs finds mistakes in the kubelet's configuration and in the files that flags name, with Kubernetes' own types and validation (ADR 128).
//
// These are of one version, so for a version that package rules does not know, only mistakes in the form stop a change. No finding has content of a Secret.
package configs

// Finding is a mistake.
type Finding struct {
	// Text begins with the field, if there is one.
	Text string
	// Warns is true if the setting may be right, or does no harm.
	Warns bool
}
