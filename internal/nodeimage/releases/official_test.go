// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"strings"
	"testing"
)

func FuzzParseOfficial(f *testing.F) {
	f.Add(strings.Repeat("a", 64) + "  other\n" + strings.Repeat("B", 64) + " *file\r\n")
	f.Fuzz(func(t *testing.T, content string) {
		sum, err := parseOfficial(content, "file", "sha256")
		if digits := strings.TrimPrefix(sum, "sha256:"); err == nil && (len(digits) != 64 || !strings.Contains(strings.ToLower(content), digits)) {
			t.Errorf("found %q in %q", sum, content)
		}
	})
}
