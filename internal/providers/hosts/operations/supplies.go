// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

// SuppliesDirectory is the cache of the controllers on each control plane of a cluster that manages itself. The clean-up removes it.
const SuppliesDirectory = "/var/lib/slipway/host/cache"

// controllersMarker begins the name under which the agent records the import of the controllers' image.
const controllersMarker = "controllers-"

// Supply is a file of the controllers' cache.
type Supply struct {
	File File
	// Place is its path in the cache.
	Place string
	// Image is true for the controllers' image, which is also imported.
	Image bool
}

// Keep verifies an uploaded Supply, and puts it into SuppliesDirectory.
type Keep struct {
	On
	Supply Supply
}

func (o Keep) String() string {
	return fmt.Sprintf("keep %s on Host %s", o.Supply.File.Name, o.Host)
}

// FindSupplies returns the files of bundles and of the controllers' image, which may be empty, in this process's cache. A manifest
// follows its files, and the image is last, so that controllers never start with a part of them.
func FindSupplies(of []bundles.Bundle, image string) ([]Supply, error) {
	cache, err := bundles.CacheDir("")
	if err != nil {
		return nil, err
	}
	var supplies []Supply
	add := func(file File, isImage bool) {
		supplies = append(supplies, Supply{File: file, Place: strings.TrimPrefix(file.Path, strings.TrimSuffix(cache, "/")+"/"), Image: isImage})
	}
	for _, found := range of {
		path := filepath.Join(bundles.Dir(cache, found.Version, found.Architecture), bundles.ManifestFile)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read a bundle: %w", err)
		}
		manifest := File{Name: "the list of the files of " + found.Version, Path: path, SHA256: fmt.Sprintf("%x", sha256.Sum256(text)), Size: int64(len(text))}
		bundle := describeBundle(found)
		for _, file := range []File{bundle.Agent, bundle.Node, bundle.Addons, manifest} {
			add(file, false)
		}
	}
	for _, architecture := range bundles.Architectures {
		path := bundles.ResticPath(cache, architecture)
		if program, err := os.ReadFile(path); err == nil {
			add(File{Name: "restic", Path: path, SHA256: fmt.Sprintf("%x", sha256.Sum256(program)), Size: int64(len(program))}, false)
		}
	}
	if image == "" {
		return supplies, nil
	}
	archive, err := bundles.FindControllers(cache, image)
	add(describeFile("the image of the controllers", archive), true)
	return supplies, err
}

// NextSupply returns the next operation for a host that lacks one of the supplies; nil if it has all.
func NextSupply(on On, progress Progress, supplies []Supply) Operation {
	for _, supply := range supplies {
		switch received := progress.Received[supply.File.SHA256]; {
		case progress.Kept[supply.Place] == supply.File.SHA256:
		case received < supply.File.Size:
			return Upload{On: on, File: supply.File, Offset: received}
		default:
			return Keep{On: on, Supply: supply}
		}
	}
	return nil
}
