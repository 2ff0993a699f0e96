// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
)

// Progress receives the phases of a build. At the start of a phase, and whenever the phase continues
// with another item, done is false and detail names the item. At the end, done is true and detail
// describes the result. A failed phase has no end. Calls are not concurrent.
type Progress func(phase string, done bool, detail string)

// Options configure a build.
type Options struct {
	// Version is the Kubernetes version, for example "v1.37.1"; the leading v is optional. BuildNode,
	// HostBundle and Binaries use it.
	Version string
	// SourceDir is the nodeimage folder of a checkout. Defaults to the result of FindSource.
	SourceDir string
	// CacheDir is the directory for binaries, Debian packages and bills of materials. Defaults to
	// $SLIPWAY_CACHE, or else to slipway in the user's cache directory.
	CacheDir string
	// Docker is the address of the container engine (unix:///..., tcp://...). Defaults to DOCKER_HOST,
	// or else to the usual sockets of Docker and Podman.
	Docker string
	// Progress receives the phases of the build. Optional.
	Progress Progress
	// Amount receives about every second how much of the open phase is done, for example "412 of 1583
	// packages, ~6 min left". Optional.
	Amount func(text string)
	// NoCache rebuilds everything except the contents of Go's own build cache, and unpacks releases again.
	NoCache bool
	// Notice receives a sentence for each part that images lack, with the remedy. Optional.
	Notice func(text string)
	// From is the origin of programs that have official releases: FromRelease or FromSource. Defaults to
	// $SLIPWAY_FROM; if that is also empty, a short probe decides whether releases can be downloaded.
	From string
	// Checksum is the checksum of the server archive of Version ("sha512:<hex>"). Only releases whose
	// checksum this package does not contain need it.
	Checksum string

	// rebuilt are the directories that NoCache has already rebuilt. It is nil unless several images are
	// built together (BuildAll).
	rebuilt map[string]bool
}

// Image is a built image. For a bundle, Reference is its folder in the cache, Size that of its files, and ID is empty.
type Image struct {
	// Reference is the name of the image in the engine, for example "slipway/node:v1.37.1".
	Reference string
	// ID is the ID of the image in the engine, "sha256:<hex>".
	ID string
	// Size is the unpacked size of all layers in bytes, as reported by the engine.
	Size int64
	// SBOM is the path of the bill of materials (SPDX 2.3, JSON).
	SBOM string
	// Reused is true if the image existed and its inputs have not changed.
	Reused bool
}

// Cache returns the absolute path of CacheDir or its default.
func (o Options) Cache() (string, error) { return bundles.CacheDir(o.CacheDir) }

// Together returns the options for several builds, among which NoCache rebuilds each directory only once.
func (o Options) Together() Options {
	o.rebuilt = map[string]bool{}
	return o
}

// MustRebuild reports whether NoCache requires a new build of a directory.
func (o Options) MustRebuild(dir string) bool { return o.NoCache && !o.rebuilt[dir] }

// MarkRebuilt records a rebuilt directory, so that later images of the same run reuse it.
func (o Options) MarkRebuilt(dir string) {
	if o.rebuilt != nil {
		o.rebuilt[dir] = true
	}
}

func (o Options) Noticef(format string, values ...any) {
	if o.Notice != nil {
		o.Notice(fmt.Sprintf(format, values...))
	}
}

// Phase reports the start of a phase and returns the function that reports its end.
func (o Options) Phase(name, detail string) func(detail string) {
	if o.Progress == nil {
		return func(string) {}
	}
	o.Progress(name, false, detail)
	return func(detail string) { o.Progress(name, true, detail) }
}
