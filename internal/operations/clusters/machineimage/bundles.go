// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// BundleBuild returns how to build the bundle for hosts of a version and an architecture.
func BundleBuild(version, architecture string) Build {
	return Build{
		Name: nodeimage.HostBundleName(version, architecture), Build: nodeimage.HostBundle(architecture), Version: version,
		Command: shell.Command("slipway image build --hosts --kubernetes-version %s --architecture %s", version, architecture),
	}
}

// MissingBundles returns the builds of the bundles that the cache of this machine lacks.
func MissingBundles(versions, architectures []string) ([]Build, error) {
	var missing []Build
	for _, version := range versions {
		for _, architecture := range architectures {
			if _, err := bundles.Find("", version, architecture); errors.Is(err, fs.ErrNotExist) {
				missing = append(missing, BundleBuild(version, architecture))
			} else if err != nil {
				return nil, err
			}
		}
	}
	return missing, nil
}

// OutdatedBundles returns the builds of the bundles in the cache of this machine whose agent was not built from the sources in
// sourceDir or its default.
func OutdatedBundles(sourceDir string, versions, architectures []string) ([]Build, error) {
	var renewals []Build
	for _, version := range versions {
		for _, architecture := range architectures {
			build := BundleBuild(version, architecture)
			var err error
			if build.Renewal, err = nodeimage.HostAgentOutdated(buildenv.Options{Version: version, SourceDir: sourceDir}, architecture); err != nil {
				return nil, fmt.Errorf("check the agent of the bundle %s: %w", build.Name, err)
			}
			if build.Renewal {
				renewals = append(renewals, build)
			}
		}
	}
	return renewals, nil
}

// NeedsPackage reports whether this machine has no bundle with the present agent for an architecture, and can build none without
// Slipway's package for it.
func NeedsPackage(architecture string) bool {
	all, _ := bundles.List("") // the build reports an unreadable cache
	current := func(bundle bundles.Bundle) bool {
		return bundle.Architecture == architecture && nodeimage.HasCurrentAgent(bundle)
	}
	return !slices.ContainsFunc(all, current) && parts.NeedsPackage(buildenv.Options{}, architecture)
}
