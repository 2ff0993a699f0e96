// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// Ensure obtains the missing parts of sets. The caller holds the cache's lock, which other builds get meanwhile.
func (a *Acquisition) Ensure(ctx context.Context, sets ...Set) error {
	missing := make([][]Part, len(sets))
	for i, set := range sets {
		var err error
		if missing[i], err = a.Missing(set); err != nil {
			return err
		}
		for _, p := range missing[i] {
			a.chooseInMirror(ctx, p)
		}
		if len(a.inMirror) > 0 { // the cache may have that release already
			if missing[i], err = a.Missing(set); err != nil {
				return err
			}
		}
	}
	all := slices.Concat(missing...)
	if len(all) == 0 {
		return nil
	}
	if a.packaged.problem != nil {
		a.Options.Noticef("The binaries in %s are not used: %v. To repair the package of slipway, %s.", a.packaged.dir, a.packaged.problem, a.packaged.remedy)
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
	var main, aside []Set
	for i, set := range sets {
		if len(missing[i]) > 0 && set.aside {
			aside = append(aside, set)
		} else if len(missing[i]) > 0 {
			main = append(main, set)
		}
	}
	if err := a.completeAtOnce(ctx, main, aside, all); err != nil {
		return err
	}
	return a.Confirm(ctx, sets...)
}

// probe checks in a few seconds which of the needed release files can be downloaded.
func (a *Acquisition) probe(ctx context.Context, parts []Part) error {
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
		if _, noGo := gobuild.FindGo(); noGo != nil || !slices.Contains(a.origins(p), FromSource) {
			client.ProbeTimeout = patientProbe // a slow network is better than none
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
func (a *Acquisition) origins(p Part) []string {
	_, packaged := a.packaged.find(a, p)
	_, released := a.official(p)
	if !a.canCompile(p) {
		return []string{fromRelease}
	}
	if a.from == buildenv.FromRelease && a.lacksPin(p) {
		return originOrder("", packaged, released)
	}
	return originOrder(a.from, packaged, released)
}

// originOrder returns the origins to try for a part that the installed package contains and that has an
// official release. With FromRelease, parts with an official release have no
// other origin; the others are small.
func originOrder(from string, packaged, released bool) []string {
	var order []string
	if packaged && !(from == buildenv.FromRelease && released) {
		order = append(order, fromPackage)
	}
	if released && from != buildenv.FromSource {
		order = append(order, fromRelease)
	}
	if !(from == buildenv.FromRelease && released) {
		order = append(order, FromSource)
	}
	return order
}

// checkPossible returns an error if no origin of a part is available.
func (a *Acquisition) checkPossible(ctx context.Context, p Part) error {
	var problems []error
	for _, origin := range a.origins(p) {
		var err error
		switch origin {
		case fromRelease:
			official, _ := a.official(p)
			err = a.unavailable[official.file.URL]
		case FromSource:
			if _, noGo := gobuild.FindGo(); noGo != nil {
				err = errors.New("Go, which could compile it, is not installed")
			} else if p.containsC() {
				err = gobuild.FindCompiler(ctx)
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
func (a *Acquisition) explain(p Part, problems []error) error {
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
	_, noGo := gobuild.FindGo()
	switch {
	case p.releaseOnly && p.otherPatch != nil:
		next = append([]string{"check that this release exists"}, next...)
	case noGo != nil && slices.Contains(origins, FromSource):
		next = append(next, "install "+gobuild.RequiredGo)
		if p.project == "" && a.IsNative() {
			next = append(next, "install the package of slipway, which contains "+p.String())
		} else if p.project == "" && a.Architecture == otherArchitecture && !slices.Contains(origins, fromPackage) { // a damaged one has named it
			next = append(next, PackageAdvice(a.Architecture))
		}
	case noGo == nil && a.from == buildenv.FromRelease && slices.Contains(origins, fromRelease) && a.canCompile(p):
		next = append(next, "compile it with --from source")
	}
	name := p.String()
	if !a.IsNative() {
		name += " for " + a.Architecture
	}
	text := fmt.Sprintf("obtain %s: %s", name, strings.Join(reason, "; "))
	if len(next) > 0 {
		text += "; " + strings.Join(next, ", or ")
	}
	return errors.New(text)
}

// keep reports whether the former patch release of a part stays in use because the wanted one cannot be
// obtained, for example after an upgrade of slipway without a network.
func (a *Acquisition) keep(set Set, p Part, reason error) bool {
	if p.Substitute != "" && a.from != buildenv.FromRelease {
		return a.useSubstitute(set, p, reason)
	}
	if p.exact || p.Version == "" || a.from != "" || a.Options.NoCache {
		return false
	}
	records, err := readRecords(a.Dir(set), set.Parts)
	former := records[p.Name]
	related := catalog.MinorOf(former.Version) == catalog.MinorOf(p.Version) || p.anyRelease && former.Version != ""
	if err != nil || !related || !p.isComplete(former) {
		return false
	}
	although := ""
	if p.hasDefect(former.Version) {
		although = ", although it " + p.defect.effect
	}
	a.Options.Noticef("%s stays in use%s. To use %s: %v", Part{Name: p.Name, Version: former.Version}, although, p.Version, reason)
	a.settle(set, p)
	return true
}

// useSubstitute reports whether images can do without a part. A former version stays in use.
func (a *Acquisition) useSubstitute(set Set, p Part, reason error) bool {
	records, err := readRecords(a.Dir(set), set.Parts)
	if err != nil {
		return false
	}
	used := p.Substitute
	if former := records[p.Name]; len(former.Files) > 0 {
		used = Part{Name: p.Name, Version: former.Version}.String()
	} else if err := Install("", a.Dir(set), set, p.Name, Record{Origin: FromBase}); err != nil {
		return false
	}
	a.Options.Noticef("Nodes use %s: %v", used, reason)
	a.settle(set, p)
	return true
}

// obtain writes the programs of a part below dir, from the first origin that works.
func (a *Acquisition) obtain(ctx context.Context, p Part, dir string) (Record, error) {
	var record Record
	var err error
	var problems []error
	for _, origin := range a.origins(p) {
		switch origin {
		case fromPackage:
			record, err = a.packaged.copy(a, p, dir)
		case fromRelease:
			record, err = a.download(ctx, p, dir)
		case FromSource:
			a.noticeFallback(p, problems)
			record, err = a.compile(ctx, p, dir)
		}
		if err == nil {
			return record, nil
		}
		if ctx.Err() != nil {
			return Record{}, ctx.Err()
		}
		problems = append(problems, err)
		if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
			return Record{}, fmt.Errorf("remove the unfinished %s: %w", p, err)
		}
	}
	return Record{}, a.explain(p, problems)
}

// noticeFallback explains why a part is compiled. A probe usually fails for all parts for the same reason,
// which is reported once.
func (a *Acquisition) noticeFallback(p Part, problems []error) {
	if _, err := gobuild.FindGo(); err != nil || len(problems) == 0 {
		return
	}
	official, _ := a.official(p)
	if a.unavailable[official.file.URL] == nil {
		a.Options.Noticef("%s is compiled, because of this problem: %v", p, errors.Join(problems...))
		return
	}
	if !a.compiles {
		a.compiles = true
		a.Options.Noticef("Programs are compiled, because official releases are not available: %v. To use a mirror of them, set %s.",
			problems[len(problems)-1], releases.MirrorEnvironment)
	}
}

// fromOtherSet links the programs of a part that another Kubernetes version in the cache also uses.
func (a *Acquisition) fromOtherSet(p Part, dir string) (Record, bool, error) {
	folders, err := filepath.Glob(filepath.Join(a.binaries(), "v*"))
	if err != nil || p.Version == "" {
		return Record{}, false, err
	}
	for _, folder := range folders {
		records, err := readRecords(folder, []Part{p})
		if err != nil {
			return Record{}, false, err
		}
		record, found := records[p.Name]
		if !found || a.Options.MustRebuild(filepath.Join(folder, p.Name)) {
			continue
		}
		if fits, err := a.fits(p, record); !fits || err != nil {
			continue
		}
		for _, name := range record.Files {
			if err := filetree.CopyLinked(filepath.Join(folder, name), filepath.Join(dir, name)); err != nil {
				return Record{}, false, fmt.Errorf("use %s of %s: %w", p, filepath.Base(folder), err)
			}
		}
		return record, true, nil
	}
	return Record{}, false, nil
}

// download unpacks the official release of a part.
func (a *Acquisition) download(ctx context.Context, p Part, dir string) (Record, error) {
	official, _ := a.official(p)
	if err := a.unavailable[official.file.URL]; err != nil {
		return Record{}, err
	}
	title := Part{Name: p.Name, Version: official.version}.String()
	done := a.Options.Phase("Downloading "+title, official.file.URL)
	a.client.Progress = gobuild.DownloadProgress(a.Options)
	archive, err := a.client.Fetch(ctx, official.file)
	if err != nil {
		return Record{}, err
	}
	record := Record{Version: official.version, Origin: fromRelease, URL: official.file.URL, Checksum: a.client.Checksum(official.file)}
	if record.Checksum == "" { // Fetch has verified the file with the checksum of the official host
		sum, err := filetree.Sum(archive)
		if err != nil {
			return Record{}, err
		}
		record.Checksum = "sha256:" + sum
	}
	programs := p.archived(official.version, a.Architecture)
	if err := releases.Unpack(archive, dir, programs); err != nil {
		return Record{}, err
	}
	for _, name := range programs {
		record.Files = append(record.Files, name)
	}
	slices.Sort(record.Files)
	done("")
	return record, nil
}

// compile builds a part from its sources.
func (a *Acquisition) compile(ctx context.Context, p Part, dir string) (Record, error) {
	if a.tools == nil {
		t, err := gobuild.FindToolchain(ctx, p.Programs[0].Module)
		if err != nil {
			return Record{}, err
		}
		t.Arch = a.Architecture
		a.tools = &t
	}
	err := buildenv.CheckSpace([]buildenv.SpaceNeed{
		{Path: a.tools.User["GOCACHE"], Bytes: 3 * buildenv.Gibibyte, Purpose: "Go's build cache"},
		{Path: a.tools.User["GOMODCACHE"], Bytes: 1 * buildenv.Gibibyte, Purpose: "Go's module cache"},
		{Path: a.Cache, Bytes: buildenv.Gibibyte / 2, Purpose: "binaries"},
	}, buildenv.MeasureFree)
	if err != nil {
		return Record{}, err
	}
	if p.otherPatch != nil {
		return compileOtherPatch(ctx, a.Options, *a.tools, *p.otherPatch, dir)
	}
	return p.compile(ctx, a.Options, *a.tools, dir)
}
