// SPDX-License-Identifier: Apache-2.0

package versions

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

// versionForm matches the versions of providers: v1.33.2, 1.33.2, v1.33, v1.34.0-rc.1, v1.33.2+rke2r1, v1.33.2-eks-5e0fdde. Only
// alpha, beta and rc precede a release; any other suffix names a distribution of it.
var versionForm = regexp.MustCompile(`^v?(\d+\.\d+)(?:\.(\d*))?(-(?:alpha|beta|rc)[.\d]*)?(?:[-+]([-+.0-9A-Za-z]+))?$`)

// providerVersion is a Kubernetes version in one of the forms of versionForm.
type providerVersion struct {
	// release has the patch version 0 unless hasPatch is true.
	release      *version.Version
	hasPatch     bool
	distribution string
}

func parseVersion(text string) (providerVersion, bool) {
	parts := versionForm.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return providerVersion{}, false
	}
	release, err := version.ParseSemantic(parts[1] + "." + cmp.Or(parts[2], "0") + parts[3])
	return providerVersion{release, parts[2] != "", parts[4]}, err == nil
}

// Parse returns the Kubernetes release of a version that a provider has written or accepted.
func Parse(text string) (*version.Version, error) {
	parsed, ok := parseVersion(text)
	if !ok {
		return nil, fmt.Errorf("%q is not a Kubernetes version such as v1.37.1", text)
	}
	return parsed.release, nil
}

// Full adds the v and the patch version that a Machine requires. It does not change an invalid version.
func Full(text string) string {
	parsed, ok := parseVersion(text)
	switch {
	case !ok:
		return text
	case parsed.hasPatch:
		return "v" + strings.TrimPrefix(strings.TrimSpace(text), "v")
	default:
		return "v" + parsed.release.String()
	}
}

// IsOlder reports whether a is an earlier Kubernetes release than b; false if one is invalid. A version without a patch
// version matches all of them, because services such as EKS choose it themselves.
func IsOlder(a, b string) bool {
	if a == b {
		return false
	}
	left, okLeft := parseVersion(a)
	right, okRight := parseVersion(b)
	return okLeft && okRight && left.compare(right) < 0
}

func (v providerVersion) compare(other providerVersion) int {
	left, right := v.release, other.release
	switch {
	case !v.hasPatch || !other.hasPatch:
		return cmp.Or(cmp.Compare(left.Major(), right.Major()), cmp.Compare(left.Minor(), right.Minor()))
	case left.LessThan(right):
		return -1
	case right.LessThan(left):
		return 1
	default:
		return 0
	}
}

// Reached reports whether a running version needs no upgrade to the desired one. A newer one needs none: services
// upgrade by themselves. Within a release, a desired build such as +rke2r2 counts too.
func Reached(running, desired string) bool {
	if running == desired {
		return true
	}
	have, okHave := parseVersion(running)
	want, okWant := parseVersion(desired)
	if !okHave || !okWant {
		return false
	}
	if order := have.compare(want); order != 0 || want.distribution == "" {
		return order >= 0
	}
	if have.distribution == "" {
		// Providers that take a suffix such as -gke.100 may report the version without it.
		return !have.hasPatch || !strings.Contains(desired, "+")
	}
	return buildReached(have.distribution, want.distribution)
}

// buildReached compares the last numbers of two builds of one distribution, such as k3s9 and k3s10. Other builds have no order.
func buildReached(have, want string) bool {
	const digits = "0123456789"
	name := strings.TrimRight(want, digits)
	left, errLeft := strconv.Atoi(strings.TrimPrefix(have, name))
	right, errRight := strconv.Atoi(want[len(name):])
	return have == want || errLeft == nil && errRight == nil && strings.TrimRight(have, digits) == name && left > right
}

// Same reports whether two texts name one version, such as 1.33 and v1.33.2.
func Same(a, b string) bool { return Reached(a, b) && Reached(b, a) }

// Compare orders versions from old to new, and invalid ones first.
func Compare(a, b string) int {
	order := func(text string) providerVersion {
		if parsed, ok := parseVersion(text); ok {
			return providerVersion{release: parsed.release, hasPatch: true}
		}
		return providerVersion{release: version.MajorMinor(0, 0), hasPatch: true}
	}
	if a == b {
		return 0
	}
	return cmp.Or(order(a).compare(order(b)), strings.Compare(a, b))
}
