// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// ensure obtains the missing parts of sets. The caller holds the cache's lock.
func (a *acquisition) ensure(ctx context.Context, sets ...binarySet) error {
	missing := make([][]part, len(sets))
	for i, set := range sets {
		var err error
		if missing[i], err = a.missing(set); err != nil {
			return err
		}
		for j, p := range missing[i] {
			missing[i][j] = a.mirrored(ctx, p)
		}
	}
	all := slices.Concat(missing...)
	if len(all) == 0 {
		return nil
	}
	if a.packaged.problem != nil {
		a.options.notice("The programs in %s are not used: %v. Install the package of slipway again.", a.packaged.dir, a.packaged.problem)
	}
	if err := a.probe(ctx, all); err != nil {
		return err
	}
	// Fail before long downloads and compilations if a later part cannot be obtained.
	for i, set := range sets {
		for _, p := range missing[i] {
			if err := a.checkPossible(ctx, p); err != nil && !a.keep(set, p, err) {
				return err
			}
		}
	}
	for i, set := range sets {
		for _, p := range missing[i] {
			if a.settled[a.path(set, p)] {
				continue
			}
			if err := a.replace(ctx, set, p); err != nil && (ctx.Err() != nil || !a.keep(set, p, err)) {
				return err
			}
		}
	}
	return nil
}

// mirrored returns a part with the variant of its release that the mirror has.
func (a *acquisition) mirrored(ctx context.Context, p part) part {
	if p.formerProject == "" || a.client.Mirror == "" || a.from == FromSource {
		return p
	}
	available := func(p part) bool {
		official, released := a.official(p)
		return released && (a.client.Downloaded(official.file) || a.client.Probe(ctx, official.file) == nil)
	}
	former := p
	former.project = p.formerProject
	if available(p) || !available(former) {
		return p
	}
	wanted, _ := a.official(p)
	a.options.notice("Nodes get %s. For older hosts, add %s to the mirror, and build with --from release.", former.project, wanted.file.URL)
	return former
}

// probe checks in a few seconds which of the needed release files can be downloaded.
func (a *acquisition) probe(ctx context.Context, parts []part) error {
	if a.from != "" {
		return nil // the user has decided, and a download waits longer for a slow network
	}
	var probes sync.WaitGroup
	var mu sync.Mutex
	for _, p := range parts {
		official, _ := a.official(p)
		if !slices.Contains(a.origins(p), fromRelease) || a.client.Downloaded(official.file) {
			continue
		}
		client := *a.client
		if _, noGo := findGo(); noGo != nil || !slices.Contains(a.origins(p), fromSource) {
			client.ProbeTimeout = 15 * time.Second // a slow network is better than none
		}
		probes.Go(func() {
			if err := client.Probe(ctx, official.file); err != nil {
				mu.Lock()
				defer mu.Unlock()
				a.unavailable[official.file.URL] = err
			}
		})
	}
	probes.Wait()
	return ctx.Err()
}

// origins returns the origins to try for a part.
func (a *acquisition) origins(p part) []string {
	_, packaged := a.packaged.find(a, p)
	_, released := a.official(p)
	if !a.canCompile(p) {
		return []string{fromRelease} // runc, whose releases are pinned for each architecture
	}
	return originOrder(a.from, packaged, released)
}

// originOrder returns the origins to try for a part that the installed package contains and that has an
// official release. With FromRelease, parts with an official release have no
// other origin; the others are small.
func originOrder(from string, packaged, released bool) []string {
	var order []string
	if packaged && !(from == FromRelease && released) {
		order = append(order, fromPackage)
	}
	if released && from != FromSource {
		order = append(order, fromRelease)
	}
	if !(from == FromRelease && released) {
		order = append(order, fromSource)
	}
	return order
}

// checkPossible returns an error if no origin of a part is available.
func (a *acquisition) checkPossible(ctx context.Context, p part) error {
	var problems []error
	for _, origin := range a.origins(p) {
		var err error
		switch origin {
		case fromRelease:
			official, _ := a.official(p)
			err = a.unavailable[official.file.URL]
		case fromSource:
			if _, noGo := findGo(); noGo != nil {
				err = errors.New("Go, which could compile it, is not installed")
			} else if p.containsC() {
				err = findCompiler(ctx)
			}
		}
		if err == nil {
			return nil
		}
		problems = append(problems, err)
	}
	return a.explain(p, problems)
}

// explain returns the error for a part that no origin provides.
func (a *acquisition) explain(p part, problems []error) error {
	reason := make([]string, len(problems))
	for i, problem := range problems {
		reason[i] = problem.Error()
	}
	origins, next := a.origins(p), []string{}
	if slices.Contains(origins, fromRelease) {
		if a.client.Mirror == "" {
			next = append(next, "set "+releases.MirrorEnvironment+" to a mirror of the official releases")
		} else {
			next = append(next, "check the mirror in "+releases.MirrorEnvironment)
		}
	}
	_, noGo := findGo()
	switch {
	case noGo != nil && slices.Contains(origins, fromSource):
		next = append(next, "install "+requiredGo)
		if p.project == "" && a.isNative() {
			next = append(next, "install the package of slipway, which contains "+p.String())
		}
	case noGo == nil && a.from == FromRelease && slices.Contains(origins, fromRelease) && a.canCompile(p):
		next = append(next, "compile it with --from source")
	}
	name := p.String()
	if !a.isNative() {
		name += " for " + a.architecture
	}
	text := fmt.Sprintf("obtain %s: %s", name, strings.Join(reason, "; "))
	if len(next) > 0 {
		text += "; " + strings.Join(next, ", or ")
	}
	return errors.New(text)
}

// keep reports whether the former patch release of a part stays in use because the wanted one cannot be
// obtained, for example after an upgrade of slipway without a network.
func (a *acquisition) keep(set binarySet, p part, reason error) bool {
	if p.substitute != "" && a.from != FromRelease {
		return a.useSubstitute(set, p, reason)
	}
	if p.exact || p.version == "" || a.from != "" || a.options.NoCache {
		return false
	}
	records, err := readRecords(a.dir(set), set.parts)
	former := records[p.name]
	if err != nil || minorOf(former.Version) != minorOf(p.version) || !p.isComplete(former) {
		return false
	}
	a.options.notice("%s stays in use. To use %s: %v", part{name: p.name, version: former.Version}, p.version, reason)
	a.settled[a.path(set, p)] = true
	return true
}

// useSubstitute reports whether images can do without a part. A former version stays in use.
func (a *acquisition) useSubstitute(set binarySet, p part, reason error) bool {
	records, err := readRecords(a.dir(set), set.parts)
	if err != nil {
		return false
	}
	used := p.substitute
	if former := records[p.name]; len(former.Files) > 0 {
		used = part{name: p.name, version: former.Version}.String()
	} else if err := install("", a.dir(set), set, p.name, partRecord{Origin: fromBase}); err != nil {
		return false
	}
	a.options.notice("Nodes use %s: %v", used, reason)
	a.settled[a.path(set, p)] = true
	return true
}

// replace obtains a part and installs it in the directory of its set.
func (a *acquisition) replace(ctx context.Context, set binarySet, p part) error {
	stage, err := makeUnfinished(a.dir(set) + "-" + p.name)
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	record, err := a.obtain(ctx, p, stage)
	if err != nil {
		return err
	}
	if err := install(stage, a.dir(set), set, p.name, record); err != nil {
		return err
	}
	a.options.markRebuilt(a.path(set, p))
	a.settled[a.path(set, p)] = true
	return nil
}

// obtain writes the programs of a part below dir, from the first origin that works.
func (a *acquisition) obtain(ctx context.Context, p part, dir string) (partRecord, error) {
	record, found, err := a.fromOtherSet(p, dir)
	if found || err != nil {
		return record, err
	}
	var problems []error
	for _, origin := range a.origins(p) {
		switch origin {
		case fromPackage:
			record, err = a.packaged.copy(a, p, dir)
		case fromRelease:
			record, err = a.download(ctx, p, dir)
		case fromSource:
			a.noticeFallback(p, problems)
			record, err = a.compile(ctx, p, dir)
		}
		if err == nil {
			return record, nil
		}
		if ctx.Err() != nil {
			return partRecord{}, ctx.Err()
		}
		problems = append(problems, err)
		if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
			return partRecord{}, fmt.Errorf("remove the unfinished %s: %w", p, err)
		}
	}
	return partRecord{}, a.explain(p, problems)
}

// noticeFallback explains why a part is compiled. A probe usually fails for all parts for the same reason,
// which is reported once.
func (a *acquisition) noticeFallback(p part, problems []error) {
	if _, err := findGo(); err != nil || len(problems) == 0 {
		return
	}
	official, _ := a.official(p)
	if a.unavailable[official.file.URL] == nil {
		a.options.notice("%s is compiled, because of this problem: %v", p, errors.Join(problems...))
		return
	}
	if !a.compiles {
		a.compiles = true
		a.options.notice("Programs are compiled, because official releases are not available: %v. To use a mirror of them, set %s.", problems[len(problems)-1], releases.MirrorEnvironment)
	}
}

// fromOtherSet links the programs of a part that another Kubernetes version in the cache also uses.
func (a *acquisition) fromOtherSet(p part, dir string) (partRecord, bool, error) {
	folders, err := filepath.Glob(filepath.Join(a.binaries(), "v*"))
	if err != nil || p.version == "" {
		return partRecord{}, false, err
	}
	for _, folder := range folders {
		records, err := readRecords(folder, []part{p})
		if err != nil {
			return partRecord{}, false, err
		}
		record, found := records[p.name]
		if !found || a.options.mustRebuild(filepath.Join(folder, p.name)) {
			continue
		}
		if fits, err := a.fits(p, record); !fits || err != nil {
			continue
		}
		for _, name := range record.Files {
			if err := copyLinked(filepath.Join(folder, name), filepath.Join(dir, name)); err != nil {
				return partRecord{}, false, fmt.Errorf("use %s of %s: %w", p, filepath.Base(folder), err)
			}
		}
		return record, true, nil
	}
	return partRecord{}, false, nil
}

// download unpacks the official release of a part.
func (a *acquisition) download(ctx context.Context, p part, dir string) (partRecord, error) {
	official, _ := a.official(p)
	if err := a.unavailable[official.file.URL]; err != nil {
		return partRecord{}, err
	}
	title := part{name: p.name, version: official.version}.String()
	done := a.options.phase("Downloading "+title, official.file.URL)
	a.client.Progress = a.options.downloadProgress()
	archive, err := a.client.Fetch(ctx, official.file)
	if err != nil {
		return partRecord{}, err
	}
	record := partRecord{Version: official.version, Origin: fromRelease, URL: official.file.URL, Checksum: a.client.Checksum(official.file)}
	if record.Checksum == "" { // Fetch has verified the file with the checksum of the official host
		sum, err := fileSum(archive)
		if err != nil {
			return partRecord{}, err
		}
		record.Checksum = "sha256:" + sum
	}
	programs := p.archived(official.version, a.architecture)
	if err := releases.Unpack(archive, dir, programs); err != nil {
		return partRecord{}, err
	}
	for _, name := range programs {
		record.Files = append(record.Files, name)
	}
	slices.Sort(record.Files)
	done("")
	return record, nil
}

// compile builds a part from its sources.
func (a *acquisition) compile(ctx context.Context, p part, dir string) (partRecord, error) {
	if a.tools == nil {
		t, err := findToolchain(ctx, p.programs[0].module)
		if err != nil {
			return partRecord{}, err
		}
		t.arch = a.architecture
		a.tools = &t
	}
	err := checkSpace([]spaceNeed{
		{path: a.tools.user["GOCACHE"], bytes: 3 * gibibyte, purpose: "Go's build cache"},
		{path: a.tools.user["GOMODCACHE"], bytes: 1 * gibibyte, purpose: "Go's module cache"},
		{path: a.cache, bytes: gibibyte / 2, purpose: "binaries"},
	}, measureFree)
	if err != nil {
		return partRecord{}, err
	}
	if p.otherPatch != nil {
		return compileOtherPatch(ctx, a.options, *a.tools, *p.otherPatch, dir)
	}
	return p.compile(ctx, a.options, *a.tools, dir)
}
