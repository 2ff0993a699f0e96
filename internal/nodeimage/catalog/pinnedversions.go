// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"slices"
	"strings"
	"sync"

	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// PinnedVersions returns the Kubernetes versions whose sources this program contains, newest first, with one
// patch release of each minor version. The first is the default of all commands. The go.mod files are the
// only places that set them.
func PinnedVersions() []string { return slices.Clone(pinnedVersions()) }

var pinnedVersions = sync.OnceValue(func() []string { return embeddedVersions(sources.Archive) })

// embeddedVersions returns the versions of Kubernetes in an archive of sources, newest first.
func embeddedVersions(archive []byte) []string {
	var versions []string
	for _, rest := range strings.Split(string(archive), "\n\t"+KubernetesModule+" ")[1:] {
		version, _, _ := strings.Cut(rest, "\n")
		versions = append(versions, version)
	}
	slices.SortFunc(versions, func(a, b string) int { return CompareVersions(b, a) })
	return versions
}
