// SPDX-License-Identifier: Apache-2.0

package versions

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"
)

func TestVersionsOfProviders(t *testing.T) {
	for _, test := range []struct {
		running, desired string
		older, reached   bool
	}{
		{"1.33", "v1.33", false, true},
		{"1.33", "v1.33.0", false, true},
		{"1.33", "v1.33.2", false, true},
		{"1.33.2", "v1.33.2", false, true},
		{"1.33.2", "1.33.", false, true},
		{"1.32", "v1.33", true, false},
		{"1.34", "v1.33.2", false, true},
		{"v1.33.9", "v1.33.10", true, false},
		{"v1.33.5-eks-5e0fdde", "v1.33.0", false, true},
		{"v1.33.2-gke.100", "v1.33.2", false, true},
		{"v1.33.2", "v1.33.2-gke.100", false, true},
		{"v1.33.2+k0s.0", "v1.33.2", false, true},
		{"v1.33.2+k0s.0", "v1.33.2-k0s.0", false, true},
		{"v1.33.2", "v1.33.2+vmware.1", false, false},
		{"v1.33.2+rke2r1", "v1.33.2+rke2r2", false, false},
		{"v1.33.2+k3s10", "v1.33.2+k3s9", false, true},
		{"v1.33.2+fff", "v1.33.2+abc", false, false},
		{"v1.34.0-rc.1", "v1.34.0", true, false},
		{"v1.34.0-rc1+k3s1", "v1.34.0+k3s1", true, false},
		{"latest", "v1.33.2", false, false},
	} {
		if older, reached := IsOlder(test.running, test.desired), Reached(test.running, test.desired); older != test.older || reached != test.reached {
			t.Errorf("%s for %s: older is %t, reached is %t", test.running, test.desired, older, reached)
		}
	}
}

func TestFullVersion(t *testing.T) {
	for text, want := range map[string]string{"1.33": "v1.33.0", "v1.33.": "v1.33.0", "1.33.2": "v1.33.2", "v1.33.2-k0s.0": "v1.33.2-k0s.0", "": "", "1": "1"} {
		if got := Full(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCompareVersions(t *testing.T) {
	want := strings.Fields("latest v1.9.0 1.33 v1.33.0 v1.33.9 v1.33.10 v1.34.0-rc.1 v1.34.0")
	if got := slices.SortedFunc(slices.Values(slices.Sorted(slices.Values(want))), Compare); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func FuzzVersions(f *testing.F) {
	f.Add("v1.33.2+rke2r1", "1.33")
	f.Add("v1.34.0-rc.01", "99999999999999999999.1")
	f.Fuzz(func(t *testing.T, a, b string) {
		if IsOlder(a, b) && (IsOlder(b, a) || Reached(a, b) || Compare(a, b) >= 0) || Compare(a, b) != -Compare(b, a) {
			t.Errorf("%q and %q have no consistent order", a, b)
		}
		if release, err := Parse(a); err == nil && !release.EqualTo(version.MustParseSemantic(release.String())) {
			t.Errorf("%q is no release", a)
		}
	})
}
