// SPDX-License-Identifier: Apache-2.0

package versions

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"
)

func TestUpgradePaths(t *testing.T) {
	known := []string{"v1.37.3", "v1.36.8", "v1.36.10", "1.35.12", "next"}
	for _, test := range []struct {
		from, to      string
		step          Step
		path, missing string
	}{
		{"v1.36.3", "v1.37.1", Supported, "", ""},
		{"v1.36.3", "v1.36.8", Supported, "", ""},
		{"v1.35.4", "v1.37.1", SkipsMinor, "v1.36.10", ""},
		{"v1.34.0", "v1.37.1", SkipsMinor, "v1.35.12 v1.36.10", ""},
		{"v1.33.0", "v1.37.1", SkipsMinor, "", "v1.34"},
		{"v1.37.1", "v1.35.0", Downgrade, "", ""},
		{"v1.35.0", "v2.0.0", OtherMajor, "", ""},
	} {
		from, to := version.MustParseSemantic(test.from), version.MustParseSemantic(test.to)
		path, missing := Between(from, to, known)
		if step := StepBetween(from, to); step != test.step || strings.Join(path, " ") != test.path || missing != test.missing {
			t.Errorf("%+v: got step %d, path %q, missing %q", test, step, path, missing)
		}
	}
}

func TestKubeletSkew(t *testing.T) {
	apiServer := version.MustParseSemantic("v1.37.1")
	for text, want := range map[string][2]bool{"v1.33.9": {true, false}, "v1.34.0": {}, "v1.37.2": {}, "v1.38.0": {false, true}, "v2.0.0": {false, true}} {
		kubelet := version.MustParseSemantic(text)
		if got := [2]bool{KubeletTooOld(kubelet, apiServer), KubeletTooNew(kubelet, apiServer)}; got != want {
			t.Errorf("%s: too old and too new are %v", text, got)
		}
	}
}
