// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"regexp"
	"strings"
	"testing"
)

// typedAnnotations are the constants of the annotations that have a field in ClusterSettings.
const typedAnnotations = `(Selection|Addresses|Subnet|Policies|OwnNetwork|Strategy|CreateOneByOne|workerless\.|registries\.|hardening\.)Annotation\b`

// TestSettingsHaveOneReader keeps code from reading an annotation and missing the ClusterSettings behind it, or the reverse.
func TestSettingsHaveOneReader(t *testing.T) {
	byKey := regexp.MustCompile(`keys\.(Read|Switch)\(.*` + typedAnnotations)
	ofRecord := regexp.MustCompile(`settings\.Recorded\(`)
	writesRecord := regexp.MustCompile(`^internal/(controllers/clustersettings/|forecast/settings\.go|operations/(inspection/outline|addons|clusters/overrides)/)`)
	for _, path := range files(t, func(path string) bool {
		return isGo(path) && !strings.HasSuffix(path, "_test.go") && (strings.HasPrefix(path, "internal/") || strings.HasPrefix(path, "cmd/"))
	}) {
		if text := read(t, path); byKey.MatchString(text) || ofRecord.MatchString(text) && !writesRecord.MatchString(path) {
			t.Errorf("%s reads a setting by itself; use effective.Of", path)
		}
	}
}
