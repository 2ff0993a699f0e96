// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
)

// Confirm obtains parts again that a build with other sources has replaced since Ensure. It keeps the cache's lock, so that they stay.
func (a *Acquisition) Confirm(ctx context.Context, sets ...Set) error {
	return a.completeAll(buildenv.KeepCache(ctx), sets, nil)
}

// settle accepts a part as it is in the cache now.
func (a *Acquisition) settle(set Set, p Part) {
	record, _ := a.Record(set, p.Name) // Missing reports an unreadable one
	a.settled[a.path(set, p)] = fmt.Sprint(record)
}

// completeAtOnce works on two lists of sets, so that one compiles while the other downloads or links.
func (a *Acquisition) completeAtOnce(ctx context.Context, main, aside []Set, chosen []Part) error {
	if len(main) == 0 || len(aside) == 0 {
		return a.completeAll(ctx, slices.Concat(main, aside), chosen)
	}
	second, client := *a, *a.client
	second.client, second.settled = &client, maps.Clone(a.settled)
	// If releases are not available, the first list says so when it compiles Kubernetes.
	second.compiles = a.compiles || slices.ContainsFunc(chosen, func(p Part) bool { return p.module == catalog.KubernetesModule })
	err := buildenv.Alongside(ctx, a.Options, func() error { return a.completeAll(ctx, main, chosen) }, func(ctx context.Context, o buildenv.Options) error {
		second.Options = o
		return second.completeAll(ctx, aside, chosen)
	})
	for _, set := range aside {
		for _, p := range set.Parts {
			a.settled[a.path(set, p)] = second.settled[a.path(set, p)]
		}
	}
	return err
}

func (a *Acquisition) completeAll(ctx context.Context, sets []Set, chosen []Part) error {
	for _, set := range sets {
		if err := a.complete(ctx, set, chosen); err != nil {
			return err
		}
	}
	return nil
}

// complete obtains the parts that a set still lacks, in the variants that Ensure has chosen.
func (a *Acquisition) complete(ctx context.Context, set Set, chosen []Part) error {
	missing, err := a.Missing(set)
	if len(missing) > 0 {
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
	stage := filepath.Join(work, p.Name)
	if err := os.Mkdir(stage, 0o755); err != nil {
		return err
	}
	record, found, err := a.fromOtherSet(p, stage)
	if !found && err == nil {
		err = buildenv.Fill(ctx, a.Options, work, func() (err error) {
			record, err = a.obtain(ctx, p, stage)
			return err
		})
	}
	if err != nil {
		return err
	}
	if err := Install(stage, a.Dir(set), set, p.Name, record); err != nil {
		return err
	}
	a.Options.MarkRebuilt(a.path(set, p))
	a.settle(set, p)
	return nil
}
