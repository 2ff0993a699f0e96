// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// Acquisition obtains the parts of one build. The cache comes first: programs of the requested version
// stay in use whatever their origin is, unless the user requests an origin or NoCache. So the result does
// not depend on the network of the day.
type Acquisition struct {
	Options buildenv.Options
	from    string // FromRelease, FromSource or "" for any origin
	Cache   string
	// Architecture is that of the programs.
	Architecture string
	client       *releases.Client
	packaged     packagedFolder

	tools       *gobuild.Toolchain         // set by toolchain
	unavailable map[string]error           // release files that the probe did not find, by URL
	settled     map[string]string          // records of the parts that this build has obtained, or keeps although they are outdated, by path
	inMirror    map[string]officialRelease // earlier releases that the mirror has in place of the best ones, by part
	compiles    bool                       // a notice says that releases are unavailable
}

func NewAcquisition(o buildenv.Options) (*Acquisition, error) {
	a := &Acquisition{Options: o, Architecture: runtime.GOARCH, settled: map[string]string{}, unavailable: map[string]error{},
		inMirror: map[string]officialRelease{}}
	var err error
	if a.from, err = o.Origin(); err != nil {
		return nil, err
	}
	if o.Checksum != "" {
		if a.Options.Checksum, err = releases.ParseChecksum(o.Checksum); err != nil { // in its usual notation
			return nil, err
		}
	}
	if a.Cache, err = o.Cache(); err != nil {
		return nil, err
	}
	if a.client, err = releases.FromEnvironment(filepath.Join(a.Cache, "downloads")); err != nil {
		return nil, err
	}
	a.packaged = installedPackage()
	return a, nil
}

// NewAcquisitions returns the acquisitions for the programs of an architecture, and for the programs that run during the build.
// They are the same one for the architecture of this machine.
func NewAcquisitions(o buildenv.Options, architecture string) (target, native *Acquisition, err error) {
	if target, err = NewAcquisition(o); err != nil || architecture == runtime.GOARCH {
		return target, target, err
	}
	target.Architecture, target.packaged = architecture, addedPackage(target.Cache, architecture)
	o.Checksum, o.NoCache = "", false // they are meant for the programs in the result
	native, err = NewAcquisition(o)
	return target, native, err
}

// IsNative reports whether the programs run on this machine.
func (a *Acquisition) IsNative() bool { return a.Architecture == runtime.GOARCH }

// canCompile reports whether sources and architecture allow compiling a part. The C compiler and its libraries are for this
// machine only.
func (a *Acquisition) canCompile(p Part) bool {
	return !p.releaseOnly && (a.IsNative() || !p.containsC())
}

// binaries returns the directory of all sets.
func (a *Acquisition) binaries() string {
	if a.IsNative() {
		return filepath.Join(a.Cache, "binaries")
	}
	return filepath.Join(a.Cache, "binaries", a.Architecture)
}

func (a *Acquisition) Dir(set Set) string { return filepath.Join(a.binaries(), set.Name) }

// path identifies a part of a set.
func (a *Acquisition) path(set Set, p Part) string { return filepath.Join(a.Dir(set), p.Name) }

// Missing returns the parts of a set that have to be obtained.
func (a *Acquisition) Missing(set Set) ([]Part, error) {
	records, err := readRecords(a.Dir(set), set.Parts)
	if err != nil {
		return nil, err
	}
	var missing []Part
	for _, p := range set.neededParts() {
		path := a.path(set, p)
		record, found := records[p.Name]
		if a.settled[path] == fmt.Sprint(record) {
			continue
		}
		fits := false
		if found && !a.Options.MustRebuild(path) {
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
func (a *Acquisition) fits(p Part, record Record) (bool, error) {
	if !p.isComplete(record) {
		return false, nil
	}
	official, released := a.official(p)
	// Other patch releases fit, because another slipway or the user's own checksums can have selected them.
	version := record.Version == p.Version || (released && record.Version == official.version) ||
		(a.from == "" && slices.Contains(a.releasedVersions(p), record.Version) && !p.hasDefect(record.Version)) ||
		(!p.exact && p.Version != "" && catalog.IsLaterPatch(p.Version, record.Version))
	if record.Origin == fromRelease {
		if !version || (a.from == buildenv.FromSource && a.canCompile(p)) {
			return false, nil
		}
		sum := a.client.Checksum(a.releaseFile(p, record.Version))
		return sum == "" || sum == record.Checksum || (a.from == "" && a.Options.Checksum == ""), nil
	}
	if released && a.from == buildenv.FromRelease && !a.lacksPin(p) {
		return false, nil
	}
	// A formerly pinned release stays usable after the pin has moved, also without a network.
	if p.otherPatch != nil || p.releaseOnly || (p.Version != "" && a.from != buildenv.FromSource) {
		return version, nil
	}
	inputs, err := p.Inputs()
	return err == nil && record.Inputs == inputs, err
}

// Hash adds the content of sets to a hash. complete is false if a part is missing.
func (a *Acquisition) Hash(hash buildenv.Hash, sets ...Set) (complete bool, err error) {
	for _, set := range sets {
		missing, err := a.Missing(set)
		if err != nil || len(missing) > 0 {
			return false, err
		}
		for _, p := range set.neededParts() {
			record, err := a.Record(set, p.Name)
			if err != nil {
				return false, err
			}
			hash.Add("part", append([]string{p.Name, record.Version, record.Inputs, record.Checksum}, record.Libraries...)...)
		}
	}
	return true, nil
}

// Record returns the record of a part in the cache.
func (a *Acquisition) Record(set Set, name string) (Record, error) {
	records, err := readRecords(a.Dir(set), set.Parts)
	if err != nil {
		return Record{}, err
	}
	record, found := records[name]
	if !found {
		return Record{}, fmt.Errorf("%s has no %s; run this again", a.Dir(set), name)
	}
	return record, nil
}

// Programs returns the programs of sets for a bill of materials.
func (a *Acquisition) Programs(sets ...Set) ([]sbom.Program, error) {
	var programs []sbom.Program
	for _, set := range sets {
		for _, p := range set.neededParts() {
			record, err := a.Record(set, p.Name)
			if err != nil {
				return nil, err
			}
			for _, name := range record.Files {
				path := filepath.Join(a.Dir(set), name)
				info, err := os.Lstat(path)
				if err != nil {
					return nil, fmt.Errorf("list binaries: %w", err)
				}
				if info.Mode().IsRegular() {
					programs = append(programs, sbom.Program{Path: path, Version: record.Version, URL: record.URL, Checksum: record.Checksum, Libraries: record.Libraries})
				}
			}
		}
	}
	return programs, nil
}
