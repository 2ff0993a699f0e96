// SPDX-License-Identifier: Apache-2.0

package main

import "strings"

// This file recognizes the messages of the API server. This module is built alone, without internal/system/foreign.

// refusedByPolicy reports whether this ValidatingAdmissionPolicy has refused a request.
func refusedByPolicy(err error, policy string) bool {
	return strings.Contains(err.Error(), "ValidatingAdmissionPolicy '"+policy+"' with binding ")
}
