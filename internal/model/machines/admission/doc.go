// SPDX-License-Identifier: Apache-2.0

// Package admission describes the ValidatingAdmissionPolicies for mistakes that the rules of a CRD cannot see, because they are in
// labels, annotations or another object. They only warn: such objects work, though not as their user expects.
package admission
