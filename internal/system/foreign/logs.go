// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"
)

var (
	// loggedError matches the errors of klog, zap, logrus, command lines and Go, without time and process.
	loggedError = regexp.MustCompile(`^[EF]\d{4} [^\]]*\] (.*)|^\{.*?("msg":.*"err(?:or)?":".*?")[,}]|level=(?:error|fatal) (.*)|` +
		`^((?:[Ee]rror|panic|fatal error|containerd|flag provided but not defined|invalid (?:boolean )?value)[: ].*)`)
	// refusedFlagValue matches the refusal of a flag's value, which may be a secret, and the name of a feature gate in it.
	refusedFlagValue = regexp.MustCompile(`invalid (?:argument|(?:boolean )?value) .* for (?:flag |\\?"(?:-\w, )?)?(--?[\w-]+)` +
		`(?:.*(: (?:unrecognized feature gate: \w+|cannot set feature gate [\w ,]+)))?.*`)
	// dumpedConfiguration matches the structures and files that programs print with a refusal. They can have keys.
	dumpedConfiguration = regexp.MustCompile(`, path: &TypeMeta.*|(is missing) in '.*|(Invalid value): [\w.*&]*[{\[].*[}\]]`)
)

// LastLoggedError returns the last error in the log of a program of a node, or else the last line, without the values that it quotes.
func LastLoggedError(log string) string {
	log = strings.ReplaceAll(log, "\n\t", " ") // klog continues a long error like this
	cause := log[strings.LastIndex(log, "\n")+1:]
	for line := range strings.Lines(log) {
		if found := loggedError.FindStringSubmatch(line); found != nil {
			cause = strings.Join(found[1:], "")
		}
	}
	return refusedFlagValue.ReplaceAllString(dumpedConfiguration.ReplaceAllString(cause, "$1$2"), "invalid value for $1$2")
}
