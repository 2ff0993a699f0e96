// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// ParallelDownloads is the number of downloads that an archive serves well at the same time.
const ParallelDownloads = 6

// Options configure Open.
type Options struct {
	// Architecture is Debian's name of the processor, such as amd64.
	Architecture string
	// Work is a directory for temporary files, and Downloads keeps packages for later builds.
	Work, Downloads string
	// Notice receives a sentence for each suite of updates that cannot be read.
	Notice func(format string, values ...any)
}

// Archive contains the newest version of each package in Suite and its updates.
type Archive struct {
	// Updates are the suites of updates that it includes.
	Updates []string

	catalog
	host      *host
	downloads string
}

// Open downloads and verifies the indexes. A suite of updates that cannot be read causes a notice but no error,
// because closed networks may not have it, and outdated images are better than none.
func Open(ctx context.Context, o Options) (*Archive, error) {
	h, err := readHost(ctx)
	if err != nil {
		return nil, err
	}
	return h.open(ctx, o)
}

// CheckEnvironment reports invalid values of this package's variables, for callers that have long work before Open.
func CheckEnvironment() error {
	_, _, err := mirrorVariables()
	if file := os.Getenv(KeyringEnvironment); file != "" && err == nil {
		_, err = trustedKeys("", file)
	}
	return err
}

// suite is the result of reading a suite from the first of its mirrors that works.
type suite struct {
	name, variable string
	mirrors        []string // empty ones are skipped

	packages []*Package
	problems []string // one for each mirror, if none works
}

func (h *host) open(ctx context.Context, o Options) (*Archive, error) {
	m, fallback := h.mirrors, cmp.Or(h.mirrors.fallback, &Mirrors{})
	suites := []*suite{
		{name: Suite, variable: MirrorEnvironment, mirrors: []string{m.Release, fallback.Release}},
		{name: UpdatesSuite, variable: MirrorEnvironment, mirrors: []string{m.Updates, fallback.Updates}},
		{name: SecuritySuite, variable: SecurityMirrorEnvironment, mirrors: []string{m.Security, fallback.Security}},
	}
	var group sync.WaitGroup
	for _, s := range suites {
		group.Go(func() { s.read(ctx, h, o) })
	}
	group.Wait()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if problems := suites[0].problems; problems != nil {
		return nil, fmt.Errorf("read Debian %s (the mirror is %s):\n%s", Suite, m.origin, strings.Join(problems, "\n"))
	}
	a := &Archive{host: h, downloads: o.Downloads}
	packages := suites[0].packages
	for _, s := range suites[1:] {
		if s.problems != nil {
			o.Notice("Images are built without %s of Debian: %s Then run slipway image build --no-cache.", s.name, strings.Join(s.problems, " "))
			continue
		}
		a.Updates, packages = append(a.Updates, s.name), append(packages, s.packages...)
	}
	a.catalog = newCatalog(packages, o.Architecture)
	return a, nil
}

func (s *suite) read(ctx context.Context, h *host, o Options) {
	for _, mirror := range slices.Compact(s.mirrors) {
		if mirror == "" {
			continue
		}
		packages, err := h.readSuite(ctx, mirror, s.name, o)
		if err == nil {
			s.packages, s.problems = packages, nil
			return
		}
		s.problems = append(s.problems, fmt.Sprintf("%s: %v. %s.", mirror, err, advice(err, s.variable)))
	}
	if s.problems == nil {
		s.problems = []string{"this host's apt sources have no usable address for it (http, https or file, without a password). Add one, or set " + s.variable + "."}
	}
}

// advice returns the remedy. variable selects the mirror.
func advice(err error, variable string) string {
	another := "set " + variable + " to another mirror"
	switch {
	case errors.Is(err, errUnknownKey):
		return "If the mirror has a key of its own, set " + KeyringEnvironment + " to a file with this key; if Debian has new keys, update Slipway"
	case errors.Is(err, errUnreachable):
		return "Check the network and the proxy (HTTP_PROXY, HTTPS_PROXY), or " + another
	case errors.Is(err, errBadSignature), errors.Is(err, errNotSigned):
		return "Check whether a proxy or a login page changes downloads, or " + another
	case errors.Is(err, errDate):
		return "Correct the clock, update the mirror, or " + another
	}
	return "Check the mirror, or " + another
}

// Download returns the path of a package's file with the right checksum, and downloads it if necessary. It
// continues partial downloads.
func (a *Archive) Download(ctx context.Context, p Package) (string, error) {
	address, checked, name, err := p.file()
	path := filepath.Join(a.downloads, name)
	if err == nil {
		err = a.host.client.Download(ctx, address, "sha256:"+checked.sha256, checked.size, path)
	}
	if err != nil {
		variable := MirrorEnvironment
		if p.mirror == a.host.mirrors.Security {
			variable = SecurityMirrorEnvironment
		}
		return "", fmt.Errorf("get the Debian package %s %s: %w\nRun this again, or set %s to another mirror", p.Name, p.Version, err, variable)
	}
	return path, nil
}

// Describe returns the release file of any suite on this host's mirror. It is not verified, because a newer
// release can have newer keys.
func Describe(ctx context.Context, suite string) ([]byte, error) {
	h, err := readHost(ctx)
	if err != nil {
		return nil, err
	}
	content, _, err := h.readSigned(ctx, h.mirrors.Release+"/dists/"+suite)
	return content, err
}
