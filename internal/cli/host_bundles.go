// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/management/pivot"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// bundleNeed has the bundles that a change of a cluster on hosts needs.
type bundleNeed struct {
	target                  targetFlags
	from                    buildFlags
	versions, architectures []string
	// addonsOf is another version, of which the nodes need only the add-on images; may be empty.
	addonsOf string
	dryRun   bool
}

// provideBundles builds the missing bundles and renews the outdated ones. A build takes minutes, so validate, which may be nil, runs
// before it. A management cluster that manages itself then gets the bundles.
func (t *tool) provideBundles(ctx context.Context, m *managementCluster, need bundleNeed, validate func() error, p *progress) error {
	own, _ := pivot.FindOwn(ctx, m.client) // a user without this right cannot send bundles either
	if own.OnHosts && !platform.IsLinux() {
		t.printNote("only Linux builds bundles and sends them to the management cluster; if machines report BundleNotAvailable, repeat the command on Linux")
		return nil
	}
	reachesControllers, all := own.OnHosts || m.isLocal(), need.versions
	if need.addonsOf != "" {
		all = append([]string{need.addonsOf}, all...)
	}
	builds, err := t.findMissingBundles(need, all, reachesControllers)
	if err != nil {
		return err
	}
	if reachesControllers {
		outdated := t.noteOutdatedBundles(need)
		if !need.dryRun {
			builds = append(builds, outdated...)
		}
	}
	if len(builds) > 0 && validate != nil {
		err = validate()
	}
	if len(builds) > 0 && err == nil {
		err = t.buildImages(ctx, m, need.target, need.from, builds, p)
	}
	if err != nil || !own.OnHosts || need.dryRun {
		return err
	}
	p.start("Sending the bundles to the management cluster")
	if err := own.SendBundles(ctx, m.client, all, need.architectures, p.setDetail); err != nil {
		p.failed()
		// It may have them already. Otherwise new machines wait for them, and old ones stay.
		t.printNote("%s\nIf machines report BundleNotAvailable, correct that and repeat the command.", phrase.OneLine(err.Error()))
		return ctx.Err()
	}
	p.done("")
	return nil
}

// noteOutdatedBundles prints a note for each bundle with an outdated agent, and returns their builds.
func (t *tool) noteOutdatedBundles(need bundleNeed) []machineimage.Build {
	outdated, err := machineimage.OutdatedBundles(need.from.source, need.versions, need.architectures)
	if err != nil {
		t.printNote("%s", err) // the bundles work as they are
	}
	for _, build := range outdated {
		if need.dryRun {
			t.printNote("the bundle %s has the agent of another version of Slipway; it is renewed without --dry-run, or with: %s", build.Name, build.Command)
		} else {
			t.printNote("the bundle %s has the agent of another version of Slipway, and is renewed", build.Name)
		}
	}
	return outdated
}

// findMissingBundles returns the bundles that must be built here. A bundle that cannot be built is an error.
func (t *tool) findMissingBundles(need bundleNeed, versions []string, reachesControllers bool) ([]machineimage.Build, error) {
	missing, err := machineimage.MissingBundles(versions, need.architectures)
	if err != nil {
		return nil, err
	}
	var builds []machineimage.Build
	for _, build := range missing {
		if !reachesControllers {
			t.printNote("cannot check the bundles of a management cluster on another machine; if it lacks %s, run there: %s", build.Name, build.Command)
		} else if err := need.from.checkVersion(build.Version); err != nil {
			return nil, fmt.Errorf("the bundle %s does not exist and cannot be built: %w", build.Name, err)
		} else if need.dryRun {
			t.printNote("the bundle %s does not exist; build it with: %s", build.Name, build.Command)
		} else {
			builds = append(builds, build)
		}
	}
	return builds, nil
}
