// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"cmp"
	"regexp"
	"strings"
)

const unknownIgnitionKey = "Config has unrecognized key"

var (
	// ignitionCitation matches the two ways in which the transpiler repeats its input: in quotes, and after a colon.
	ignitionCitation = regexp.MustCompile(`(?s) ?"(?:[^"\\]|\\.)*"|:.*`)
	// ignitionCauses replace the messages that are unclear without their citations.
	ignitionCauses = map[string]string{
		unknownIgnitionKey: "the key is unknown", "units": "the size is not like 10GiB", "parse": "invalid url",
		"only one of the following can be set": "inline, remote and local exclude each other", "doesn't match the form": "it is not a GUID",
	}
)

// IsUnknownIgnitionKey reports the transpiler's warning about a key of a Container Linux Config.
func IsUnknownIgnitionKey(message string) bool { return strings.HasPrefix(message, unknownIgnitionKey) }

// IgnitionProblem returns a message of Ignition or its transpiler without the input that it repeats.
func IgnitionProblem(message string) string {
	text := ignitionCitation.ReplaceAllString(message, "")
	return cmp.Or(ignitionCauses[text], text)
}
