// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// FindRestic returns restic for the machines of an architecture, from the cache or the installed package, or else compiles it.
// Before it compiles, it calls compiles, unless that is nil.
func FindRestic(ctx context.Context, architecture string, compiles func()) (string, error) {
	cache, err := bundles.CacheDir("")
	if err != nil || !slices.Contains(bundles.Architectures, architecture) {
		return "", cmp.Or(err, fmt.Errorf("the architecture %.20q is not supported", architecture))
	}
	path := bundles.ResticPath(cache, architecture)
	// The controllers of a cluster that manages itself have only this file, in a cache that they cannot write.
	if err := obtainRestic(ctx, architecture, path, compiles); err != nil && !isStatic(path) {
		return "", err
	}
	return path, nil
}

func obtainRestic(ctx context.Context, architecture, path string, compiles func()) error {
	o := buildenv.Options{Progress: func(phase string, done bool, _ string) {
		if compiles != nil && !done && strings.HasPrefix(phase, "Compiling") {
			compiles()
		}
	}}
	target, _, err := parts.NewAcquisitions(o, architecture)
	if err != nil {
		return err
	}
	source, err := catalog.UnpackSources(sources.Archive, target.Cache)
	if err != nil {
		return err
	}
	set := parts.ResticSet(source)
	if missing, err := target.Missing(set); err != nil || len(missing) == 0 && isStatic(path) {
		return err
	}
	ctx, unlock, err := buildenv.LockCache(ctx, o, target.Cache)
	if err != nil {
		return err
	}
	defer unlock()
	if err := target.Ensure(ctx, set); err != nil {
		return err
	}
	return cmp.Or(os.RemoveAll(path), filetree.Link(filepath.Join(target.Dir(set), parts.ResticProgram), path))
}
