// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"
)

// This file is for Go's runtime and standard library.

// HTTPClientTimedOut reports the end of the Timeout of an http.Client.
func HTTPClientTimedOut(err error) bool { return errorHas(err, "Client.Timeout") }

// PeerRefusedTLS reports an alert of the other side. gRPC drops the error's type.
func PeerRefusedTLS(err error) bool { return errorHas(err, "remote error: tls") }

// CertificateOutOfDate reports a certificate that has expired, or is not valid yet.
func CertificateOutOfDate(message string) bool { return textHas(message, "certificate has expired") }

// DeadlineExceeded is errors.Is for context.DeadlineExceeded in the text of another process, such as Helm.
func DeadlineExceeded(message string) bool { return textHas(message, "deadline exceeded") }

// DiskFull reports ENOSPC in the output of a program.
func DiskFull(output string) bool { return textHas(strings.ToLower(output), "no space left on device") }

// DividedByZero classifies a runtime.Error.
func DividedByZero(err error) bool { return errorHas(err, "divide by zero") }

// OutOfRange classifies a runtime.Error.
func OutOfRange(err error) bool { return errorHas(err, "out of range") }

// variableParts are the parts of error texts that differ between attempts.
var variableParts = []struct {
	pattern *regexp.Regexp
	by      string
}{
	{regexp.MustCompile(`\S+:\d+->`), ""},                        // read tcp 10.0.0.1:40112->10.0.0.2:6443
	{regexp.MustCompile(`stream ID \d+; `), ""},                  // stream error: stream ID 7; INTERNAL_ERROR
	{regexp.MustCompile(`LastStreamID=\d+, `), ""},               // server sent GOAWAY ...; LastStreamID=7, ErrCode=NO_ERROR
	{regexp.MustCompile(`current time \S+ is `), "the time is "}, // certificate has expired ...: current time 2026-01-02T03:04:05Z is after ...
}

// StableNetworkText removes the parts of an error's text that differ between attempts.
func StableNetworkText(text string) string {
	for _, part := range variableParts {
		text = part.pattern.ReplaceAllString(text, part.by)
	}
	return text
}
