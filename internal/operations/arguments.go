// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
)

// DefaultVersion is the version of management and workload clusters if the user passes none.
var DefaultVersion = catalog.PinnedVersions()[0]

var VersionPattern = regexp.MustCompile(`^v(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)([-+][-0-9A-Za-z_.+]*)?$`)

func ParseKubernetesVersion(given string) (string, error) {
	return ParseVersionFlag("--kubernetes-version", given)
}

// ParseVersionFlag validates the version of a flag, and adds a missing v.
func ParseVersionFlag(flag, given string) (string, error) {
	version := given
	if !strings.HasPrefix(version, "v") {
		version = "v" + version
	}
	if !VersionPattern.MatchString(version) {
		return "", UsageErrorf("%s: %q is not a complete version of Kubernetes, such as %s", flag, given, DefaultVersion)
	}
	return version, nil
}

// leadingZeros make a number octal for pflag and YAML. People who type 010 mean ten.
var leadingZeros = regexp.MustCompile(`^([-+]?)0[0_]*([0-9][0-9_]*)$`)

func WithoutLeadingZeros(number string) string { return leadingZeros.ReplaceAllString(number, "$1$2") }
