// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"errors"
	"io/fs"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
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
