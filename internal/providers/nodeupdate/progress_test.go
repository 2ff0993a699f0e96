// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"strings"
	"testing"
)

func TestDescribeFailure(t *testing.T) {
	for log, want := range map[string]string{
		`E0101 00:00:00.1 7 run.go:1] err="invalid argument \"secret\" for \"--max-pods\" flag: parsing \"secret\""`: `err="invalid value for --max-pods`,
		"invalid value \"secret\" for flag -quota: parse error\nUsage:":                                              "invalid value for -quota",
		"Error: first\nError: token=secret\nUsage:":                                                                  "Error: token=[redacted]",
		`{"level":"fatal","ts":"1","msg":"failed","error":"cause","stacktrace":"long"}`:                              `"msg":"failed","error":"cause"`,

		`Error: invalid argument "A=true" for "--feature-gates" flag: unrecognized feature gate: A`: "Error: invalid value for --feature-gates: " +
			"unrecognized feature gate: A",

		"E0101 0 7 run.go:1] err=<\n\tcause\n >":                        "err=< cause",
		`E0101 0 7 run.go:1] err="bad, path: &TypeMeta{secret}"`:        `err="bad`,
		`Error: a: Invalid value: {\"Keys\":[{\"Secret\":\"a\"}]}: two`: "Error: a: Invalid value: two",
		`Error: 'Kind' is missing in 'key: a'`:                          "Error: 'Kind' is missing",
		strings.Repeat("ä", 1000):                                       strings.Repeat("ä", 397) + " ...",
	} {
		if got := describeFailure("p\n" + log); got != "p: "+want {
			t.Errorf("got %q; want %q", got, want)
		}
	}
}
