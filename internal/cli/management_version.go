// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
)

// managementBinaries is a Kubernetes version and the directory of its binaries.
type managementBinaries struct {
	version string // of Kubernetes
	dir     string // empty until the binaries are built or found
}

// compatibleVersions returns the offered versions that can use the recorded data, best first: the newest patch release
// of the same minor version, then the next minor version.
func compatibleVersions(recorded string, offered []string) []string {
	wrote, err := version.ParseSemantic(recorded)
	if err != nil {
		return nil
	}
	var found []string
	for _, ahead := range []uint{0, 1} {
		var minor []*version.Version
		for _, one := range offered {
			parsed, err := version.ParseSemantic(one)
			if err == nil && parsed.Major() == wrote.Major() && parsed.Minor() == wrote.Minor()+ahead {
				minor = append(minor, parsed)
			}
		}
		slices.SortFunc(minor, func(a, b *version.Version) int {
			if a.LessThan(b) {
				return 1
			}
			return -1
		})
		for _, one := range minor {
			found = append(found, "v"+one.String())
		}
	}
	return found
}

// chooseVersion chooses the version if the user passed none: the newest buildable patch release of the recorded minor
// version, because a downgrade is not possible later. The note describes a change, or how to upgrade.
func chooseVersion(recorded string, buildable []string) (chosen, note string) {
	// Binaries built without a version record no valid version.
	if !operations.VersionPattern.MatchString(recorded) {
		return operations.DefaultVersion, ""
	}
	chosen = recorded
	if fit := compatibleVersions(recorded, buildable); len(fit) > 0 {
		chosen = fit[0]
	}
	if chosen != recorded {
		return chosen, fmt.Sprintf("The management cluster is upgraded from Kubernetes %s to %s.", recorded, chosen)
	}
	wrote, newest := version.MustParseSemantic(recorded), version.MustParseSemantic(operations.DefaultVersion)
	if newest.Major() != wrote.Major() || newest.Minor() != wrote.Minor()+1 {
		return chosen, ""
	}
	return chosen, fmt.Sprintf("The management cluster stays at Kubernetes %s, the version of its data. To upgrade it to %s, without a way back: slipway up --kubernetes-version %s",
		recorded, operations.DefaultVersion, operations.DefaultVersion)
}

// findBinaries finds or builds the binaries of a version. If the build fails, for example without a network, it uses
// compatible binaries that already exist; with exactly, only binaries of the same version.
func findBinaries(ctx context.Context, home string, options buildenv.Options, exactly bool, p *progress) (managementBinaries, error) {
	if options.SourceDir == "" {
		if _, err := catalog.FindSource(); err != nil {
			if dir, built, err := parts.BuiltBinaries(options); err != nil || built {
				return managementBinaries{options.Version, dir}, err
			}
		}
	}
	dir, failure := parts.ManagementBinaries(ctx, options)
	if failure == nil || ctx.Err() != nil {
		return managementBinaries{options.Version, dir}, failure
	}
	built, err := parts.BuiltVersions(options)
	if err != nil {
		return managementBinaries{}, errors.Join(failure, err)
	}
	recorded, err := datadir.RecordedVersion(home)
	if err != nil {
		return managementBinaries{}, err
	}
	if !operations.VersionPattern.MatchString(recorded) {
		recorded = options.Version
	}
	for _, candidate := range compatibleVersions(recorded, built) {
		if exactly && candidate != options.Version {
			continue
		}
		found := options
		found.Version = candidate
		dir, _, err := parts.BuiltBinaries(found)
		if err != nil || supervisor.CheckBinaries(ctx, home, dir) != nil {
			continue
		}
		p.failed()
		p.println("Kubernetes %s cannot be built now (%s); the management cluster runs %s, which already exists.", options.Version, lastErrorLine(failure), candidate)
		return managementBinaries{candidate, dir}, nil
	}
	return managementBinaries{}, failure
}

// lastErrorLine returns the last line of an error, which usually has the cause, shortened for use in a sentence.
func lastErrorLine(err error) string {
	lines := strings.Split(strings.TrimSpace(err.Error()), "\n")
	text := strings.TrimSpace(lines[len(lines)-1])
	const most = 160
	if runes := []rune(text); len(runes) > most {
		text = string(runes[:most]) + "..."
	}
	return strings.TrimRight(text, ":.")
}
