// SPDX-License-Identifier: Apache-2.0

// Package submit checks and writes the objects of slipway create. It never changes an existing object, so a creation can be
// repeated after an interruption. It is apart from package creation, on which the plans of changes depend.
package submit
