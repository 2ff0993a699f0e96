// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
)

// shared is true for a set that all versions of Kubernetes use.
func (s Set) shared() bool { return !catalog.MinorFolder.MatchString(catalog.MinorOf(s.Name)) }

// complete obtains the parts that a set still lacks, in the variants that Ensure has chosen.
func (a *Acquisition) complete(ctx context.Context, set Set, chosen []Part) error {
	missing, err := a.Missing(set)
	if len(missing) > 0 && !set.shared() {
		var unlock func()
		if unlock, err = buildenv.LockEntry(ctx, a.Options, a.Cache, a.Dir(set)); err != nil {
			return err
		}
		defer unlock()
		missing, err = a.Missing(set)
	}
	for _, p := range missing {
		if at := slices.IndexFunc(chosen, func(other Part) bool { return other.Name == p.Name && other.Version == p.Version }); at >= 0 {
			p = chosen[at]
		}
		if err := a.replace(ctx, set, p); err != nil && (ctx.Err() != nil || !a.keep(set, p, err)) {
			return err
		}
	}
	return err
}

// replace obtains a part and installs it in the directory of its set.
func (a *Acquisition) replace(ctx context.Context, set Set, p Part) error {
	work, err := filetree.MakeUnfinished(a.Dir(set) + "-" + p.Name)
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	end, unprotected := filetree.Protect(work) // NFS locks no directories
	if unprotected == nil {
		defer end()
	}
	stage := filepath.Join(work, p.Name)
	if err := os.Mkdir(stage, 0o755); err != nil {
		return err
	}
	record, found, err := a.fromOtherSet(p, stage)
	obtain := func() (err error) {
		record, err = a.obtain(ctx, p, stage)
		return err
	}
	switch {
	case found, err != nil:
	case set.shared(), unprotected != nil:
		err = obtain()
	default:
		err = buildenv.WithoutCache(ctx, a.Options, obtain)
	}
	if err != nil {
		return err
	}
	if err := Install(stage, a.Dir(set), set, p.Name, record); err != nil {
		return err
	}
	a.Options.MarkRebuilt(a.path(set, p))
	a.settled[a.path(set, p)] = true
	return nil
}
