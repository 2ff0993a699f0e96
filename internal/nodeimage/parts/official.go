// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// patientProbe limits the probe of a release whose alternative is worse than waiting.
const patientProbe = 15 * time.Second

// officialRelease is a release file with programs of a part.
type officialRelease struct {
	version string
	file    releases.File
}

// defect is a known fault of all releases before the one that fixes it.
type defect struct{ fixedIn, effect string }

func (p Part) hasDefect(version string) bool {
	return p.defect.fixedIn != "" && version != p.Version && catalog.CompareVersions(version, p.defect.fixedIn) < 0
}

// lacksPin reports whether only releases with a defect have a known checksum. A mirror alone cannot provide such a part, so packages
// contain it, and it may be compiled although the user has asked for releases.
func (a *Acquisition) lacksPin(p Part) bool {
	return p.defect.fixedIn != "" && a.client.Checksum(a.releaseFile(p, p.Version)) == "" &&
		!slices.ContainsFunc(a.client.Versions(p.project, a.Architecture), func(known string) bool { return catalog.IsLaterPatch(p.Version, known) })
}

// needsNoRelease reports whether a part can be had without a download or a C compiler.
func (a *Acquisition) needsNoRelease(p Part) bool {
	_, packaged := a.packaged.find(a, p)
	_, noGo := gobuild.FindGo()
	return (a.from == "" || a.lacksPin(p)) && (packaged || noGo == nil && !p.containsC())
}

// releaseFile returns the release file of a part.
func (a *Acquisition) releaseFile(p Part, version string) releases.File {
	file := releases.Release(p.project, version, a.Architecture)
	if p.project == releases.KubernetesServer && a.Options.Checksum != "" {
		file.Checksum = a.Options.Checksum
	}
	return file
}

// official returns the release file for a part: the one that its mirror has, or else the first that fits.
func (a *Acquisition) official(p Part) (officialRelease, bool) {
	if chosen, found := a.inMirror[p.String()]; found {
		return chosen, true
	}
	versions := a.releasedVersions(p)
	if len(versions) == 0 {
		return officialRelease{}, false
	}
	return officialRelease{versions[0], a.releaseFile(p, versions[0])}, true
}

// releasedVersions returns the releases that fit a part, the best first: its own version, and then other patch releases with a known checksum.
// A release whose checksum has to be read from its official host precedes only those with a defect.
func (a *Acquisition) releasedVersions(p Part) []string {
	switch {
	case p.project == "":
		return nil
	case p.exact:
		return []string{p.Version}
	}
	var own, patches, others, defective []string
	for _, version := range slices.DeleteFunc(a.client.Versions(p.project, a.Architecture), p.isTooOld) {
		switch isPatch := catalog.MinorOf(version) == catalog.MinorOf(p.Version); {
		case version == p.Version:
			own = append(own, version)
		case !isPatch && !p.anyRelease:
		case p.hasDefect(version):
			defective = append(defective, version)
		case isPatch:
			patches = append(patches, version)
		default:
			others = append(others, version)
		}
	}
	sound := slices.Concat(own, patches, others)
	if len(sound) == 0 && (p.minimum != "" || len(defective) > 0) {
		sound = []string{cmp.Or(p.minimum, p.Version)}
	}
	return append(sound, defective...)
}

// chooseInMirror selects the best release of a part that the mirror has, because it may have been filled for an earlier version of slipway.
func (a *Acquisition) chooseInMirror(ctx context.Context, p Part) {
	wanted, released := a.official(p)
	if !released || a.client.Mirror == "" || a.origins(p)[0] != fromRelease {
		return
	}
	former := p
	former.project = p.formerProject
	var candidates, defective []officialRelease
	for _, variant := range []Part{p, former} {
		for _, version := range a.releasedVersions(variant) {
			list := &candidates
			if p.hasDefect(version) {
				list = &defective
			}
			*list = append(*list, officialRelease{version, a.releaseFile(variant, version)})
		}
	}
	if a.needsNoRelease(p) {
		defective = nil
	}
	candidates = append(candidates, defective...)
	if len(candidates) == 1 {
		return
	}
	client, problems := *a.client, map[officialRelease]error{}
	if len(defective) > 0 {
		client.ProbeTimeout = patientProbe // a slow network is better than a defect
	}
	at := slices.IndexFunc(candidates, func(one officialRelease) bool {
		if !client.Downloaded(one.file) {
			problems[one] = client.Probe(ctx, one.file)
		}
		return problems[one] == nil
	})
	if at < 0 || candidates[at] == wanted {
		return
	}
	chosen := candidates[at]
	a.inMirror[p.String()] = chosen
	if chosen.file != a.releaseFile(p, chosen.version) {
		a.Options.Noticef("Nodes get %s. For older hosts, add %s to the mirror, and build with --from release.", p.formerProject, wanted.file.URL)
	}
	if p.hasDefect(chosen.version) {
		a.Options.Noticef("Nodes get %s from the mirror, which %s. To avoid that, build with --from source, or let the mirror provide %s: %v",
			Part{Name: p.Name, Version: chosen.version}, p.defect.effect, wanted.version, problems[wanted])
	}
}
