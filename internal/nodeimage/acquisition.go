// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// acquisition obtains the parts of one build. The cache comes first: programs of the requested version
// stay in use whatever their origin is, unless the user requests an origin or NoCache. So the result does
// not depend on the network of the day.
type acquisition struct {
	options Options
	from    string // FromRelease, FromSource or "" for any origin
	cache   string
	// architecture is that of the programs.
	architecture string
	client       *releases.Client
	packaged     packagedFolder

	tools       *toolchain       // set by toolchain
	unavailable map[string]error // release files that the probe did not find, by URL
	settled     map[string]bool  // parts that this build has obtained, or keeps although they are outdated, by path
	compiles    bool             // a notice says that releases are unavailable
}

func newAcquisition(o Options) (*acquisition, error) {
	a := &acquisition{options: o, architecture: runtime.GOARCH, settled: map[string]bool{}, unavailable: map[string]error{}}
	var err error
	if a.from, err = o.from(); err != nil {
		return nil, err
	}
	if o.Checksum != "" {
		if a.options.Checksum, err = releases.ParseChecksum(o.Checksum); err != nil { // in its usual notation
			return nil, err
		}
	}
	if a.cache, err = o.cacheDir(); err != nil {
		return nil, err
	}
	if a.client, err = releases.FromEnvironment(filepath.Join(a.cache, "downloads")); err != nil {
		return nil, err
	}
	a.packaged = installedPackage()
	return a, nil
}

// newAcquisitions returns the acquisitions for the programs of an architecture, and for the programs that run during the build.
// They are the same one for the architecture of this machine.
func newAcquisitions(o Options, architecture string) (target, native *acquisition, err error) {
	if target, err = newAcquisition(o); err != nil || architecture == runtime.GOARCH {
		return target, target, err
	}
	target.architecture, target.packaged = architecture, packagedFolder{}
	o.Checksum, o.NoCache = "", false // they are meant for the programs in the result
	native, err = newAcquisition(o)
	return target, native, err
}

// isNative reports whether the programs run on this machine.
func (a *acquisition) isNative() bool { return a.architecture == runtime.GOARCH }

// canCompile reports whether the architecture allows compiling a part. The C compiler and its libraries are for this
// machine only.
func (a *acquisition) canCompile(p part) bool {
	return a.isNative() || !p.containsC()
}

// binaries returns the directory of all sets.
func (a *acquisition) binaries() string {
	if a.isNative() {
		return filepath.Join(a.cache, "binaries")
	}
	return filepath.Join(a.cache, "binaries", a.architecture)
}

func (a *acquisition) dir(set binarySet) string { return filepath.Join(a.binaries(), set.name) }

// path identifies a part of a set.
func (a *acquisition) path(set binarySet, p part) string { return filepath.Join(a.dir(set), p.name) }

// missing returns the parts of a set that have to be obtained.
func (a *acquisition) missing(set binarySet) ([]part, error) {
	records, err := readRecords(a.dir(set), set.parts)
	if err != nil {
		return nil, err
	}
	var missing []part
	for _, p := range set.neededParts() {
		path := a.path(set, p)
		record, found := records[p.name]
		if a.settled[path] {
			continue
		}
		fits := false
		if found && !a.options.mustRebuild(path) {
			if fits, err = a.fits(p, record); err != nil {
				return nil, err
			}
		}
		if !fits {
			missing = append(missing, p)
		}
	}
	return missing, nil
}

// fits reports whether programs in the cache or in the installed package can be used for a part.
func (a *acquisition) fits(p part, record partRecord) (bool, error) {
	if !p.isComplete(record) {
		return false, nil
	}
	official, released := a.official(p)
	// Later patch releases fit, because another slipway or the user's own checksums can have selected them.
	version := record.Version == p.version || (released && record.Version == official.version) ||
		(!p.exact && p.version != "" && isLaterPatch(p.version, record.Version))
	if record.Origin == fromRelease {
		if !version || (a.from == FromSource && a.canCompile(p)) {
			return false, nil
		}
		sum := a.client.Checksum(a.releaseFile(p, record.Version))
		return sum == "" || sum == record.Checksum || (a.from == "" && a.options.Checksum == ""), nil
	}
	if released && a.from == FromRelease {
		return false, nil
	}
	// A formerly pinned release stays usable after the pin has moved, also without a network.
	if p.otherPatch != nil || (p.version != "" && a.from != FromSource) {
		return version, nil
	}
	inputs, err := p.inputs()
	return err == nil && record.Inputs == inputs, err
}

// releaseFile returns the release file of a part.
func (a *acquisition) releaseFile(p part, version string) releases.File {
	file := releases.Release(p.project, version, a.architecture)
	if p.project == releases.KubernetesServer && a.options.Checksum != "" {
		file.Checksum = a.options.Checksum
	}
	return file
}

// officialRelease is a release file with programs of a part.
type officialRelease struct {
	version string
	file    releases.File
}

// official returns the release file for a part: that of its version or, if its checksum is not known and
// patch releases fit, the newest known one of the same minor version.
func (a *acquisition) official(p part) (officialRelease, bool) {
	if p.project == "" {
		return officialRelease{}, false
	}
	version := p.version
	if !p.exact {
		known := a.client.Versions(p.project, a.architecture)
		if !slices.Contains(known, version) {
			i := slices.IndexFunc(known, func(other string) bool { return minorOf(other) == minorOf(version) })
			if i < 0 && p.anyRelease && len(known) > 0 {
				i = 0 // the newest
			}
			if i < 0 {
				return officialRelease{}, false
			}
			version = known[i]
		}
	}
	return officialRelease{version, a.releaseFile(p, version)}, true
}

// hash adds the content of sets to a hash. complete is false if a part is missing.
func (a *acquisition) hash(hash contentHash, sets ...binarySet) (complete bool, err error) {
	for _, set := range sets {
		missing, err := a.missing(set)
		if err != nil || len(missing) > 0 {
			return false, err
		}
		for _, p := range set.neededParts() {
			record, err := a.record(set, p.name)
			if err != nil {
				return false, err
			}
			hash.add("part", append([]string{p.name, record.Version, record.Inputs, record.Checksum}, record.Libraries...)...)
		}
	}
	return true, nil
}

// record returns the record of a part in the cache.
func (a *acquisition) record(set binarySet, name string) (partRecord, error) {
	records, err := readRecords(a.dir(set), set.parts)
	if err != nil {
		return partRecord{}, err
	}
	record, found := records[name]
	if !found {
		return partRecord{}, fmt.Errorf("%s has no %s; run this again", a.dir(set), name)
	}
	return record, nil
}

// programs returns the programs of sets for a bill of materials.
func (a *acquisition) programs(sets ...binarySet) ([]billedProgram, error) {
	var programs []billedProgram
	for _, set := range sets {
		for _, p := range set.neededParts() {
			record, err := a.record(set, p.name)
			if err != nil {
				return nil, err
			}
			for _, name := range record.Files {
				path := filepath.Join(a.dir(set), name)
				info, err := os.Lstat(path)
				if err != nil {
					return nil, fmt.Errorf("list binaries: %w", err)
				}
				if info.Mode().IsRegular() {
					programs = append(programs, billedProgram{path: path, version: record.Version, url: record.URL, checksum: record.Checksum, libraries: record.Libraries})
				}
			}
		}
	}
	return programs, nil
}
