// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	yamlPrefix     = regexp.MustCompile(`^(error converting YAML to JSON: )?(yaml: )?(line \d+: )?`)
	yamlLineNumber = regexp.MustCompile(`(?:^|: )yaml: (?:unmarshal errors:\s+)?line (\d+):`)
)

// YAMLProblem returns an error of the YAML library on one line, without its line number, which is often too low.
func YAMLProblem(err error) string {
	return strings.Join(strings.Fields(yamlPrefix.ReplaceAllString(err.Error(), "")), " ")
}

// YAMLLine returns the line that an error of the YAML library names; 0 for none. The rest of the message can quote values.
func YAMLLine(message string) int {
	line, _ := strconv.Atoi(firstGroup(yamlLineNumber, message))
	return line
}

// YAMLWithoutValues removes quoted values from a YAML error, because they may be secret.
func YAMLWithoutValues(err error) string {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	var kept []string
	for part := range strings.Lines(text) {
		if before, after, found := strings.Cut(part, "`"); found {
			_, tail, _ := strings.Cut(after, "`")
			part = before + "a value" + tail
		}
		kept = append(kept, strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(part), "unmarshal errors:")))
	}
	return strings.TrimSpace(strings.Join(kept, " "))
}
