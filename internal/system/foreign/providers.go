// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// credential matches the keys, signatures and tokens that the errors of clouds repeat from a request. The groups stay.
	credential = regexp.MustCompile(`\bA[KS]IA[A-Z0-9]{16}\b|\beyJ[-\w]{8,}\.[-\w]{8,}\.[-\w]*|` +
		`(?i:((?:security-token|session_?token|secret_?access_?key|client_secret)["']?[:=] ?["']?|\bsignature=))[^\s"'&,]+`)
	// credentialSigns spare most messages the slow pattern. Each reconcile reads many.
	credentialSigns = []string{"IA", "eyJ", "oken", "OKEN", "ecret", "ECRET", "ignature="}
	// requestID differs in each attempt, and each new message costs a write of all objects that repeat it.
	requestID = regexp.MustCompile(`RequestID: [-\w]*, `)
)

// CleanProviderMessage returns the message of a provider without credentials and the ID of its request.
func CleanProviderMessage(message string) string {
	if slices.ContainsFunc(credentialSigns, func(sign string) bool { return strings.Contains(message, sign) }) {
		message = credential.ReplaceAllString(message, "${1}[redacted]")
	}
	if strings.Contains(message, "RequestID: ") {
		message = requestID.ReplaceAllString(message, "")
	}
	return message
}
