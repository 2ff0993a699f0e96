// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
)

// The suites of the images: a release, the updates since its last point release, and its security fixes.
const (
	Suite         = "bookworm"
	UpdatesSuite  = Suite + "-updates"
	SecuritySuite = Suite + "-security"
)

// The variables that select mirrors.
const (
	MirrorEnvironment         = "SLIPWAY_DEBIAN_MIRROR"
	SecurityMirrorEnvironment = "SLIPWAY_DEBIAN_SECURITY_MIRROR"
)

// Debian's servers. Security fixes are an archive of their own.
const (
	defaultMirror         = "http://ftp.debian.org/debian"
	defaultSecurityMirror = "http://security.debian.org/debian-security"
)

// otherSuites are releases whose mirrors usually have Suite too. "stable" is not among them, because the
// repositories of many vendors use this name.
var otherSuites = []string{"bullseye", "trixie", "forky", "duke", "sid"}

// Mirrors are the URLs that serve the suites, without a slash at the end. Updates and Security can be empty.
type Mirrors struct {
	Release, Updates, Security string
	// origin says in messages where Release comes from.
	origin string
	// fallback follows mirrors that may lack Debian's Suite: the host uses them for another release, or with other keys.
	fallback *Mirrors
}

// FindMirrors returns the mirrors of the environment, else the mirrors in the host's apt sources, else Debian's servers.
func FindMirrors() (Mirrors, error) { return findMirrors(hostAptDir) }

func findMirrors(aptDir string) (Mirrors, error) {
	release, security, err := mirrorVariables()
	if err != nil {
		return Mirrors{}, err
	}
	if release != "" {
		return Mirrors{Release: release, Updates: release, Security: cmp.Or(security, release+"-security"), origin: "from " + MirrorEnvironment}, nil
	}
	sources, err := readSources(aptDir)
	if err != nil {
		return Mirrors{}, err
	}
	servers := Mirrors{Release: defaultMirror, Updates: defaultMirror, Security: cmp.Or(security, defaultSecurityMirror), origin: "the default"}
	// Vendors publish their own packages under Debian's suite names, with keys of their own.
	ofDebian := slices.DeleteFunc(slices.Clone(sources), func(s source) bool { return s.ownKeys })
	m := mirrorsOf(ofDebian, Suite)
	for _, suite := range otherSuites {
		if m.Release == "" {
			m = mirrorsOf(ofDebian, suite)
			m.Updates, m.Security, m.fallback = m.Release, cmp.Or(m.Security, defaultSecurityMirror), &servers
		}
	}
	if m.Release == "" {
		m = mirrorsOf(sources, Suite)
		m.fallback = &servers
	}
	if m.Release == "" {
		return servers, nil
	}
	m.Security = cmp.Or(security, m.Security)
	return m, nil
}

func mirrorVariables() (release, security string, err error) {
	clean := func(name, value string) string {
		mirror := strings.TrimRight(value, "/")
		if value != "" && !usableMirror(mirror) {
			// The value can contain a password.
			err = fmt.Errorf("%s must be a URL without a user or password, such as https://mirror.example.com/debian or file:///srv/debian", name)
		}
		return mirror
	}
	release = clean(MirrorEnvironment, os.Getenv(MirrorEnvironment))
	security = clean(SecurityMirrorEnvironment, os.Getenv(SecurityMirrorEnvironment))
	return release, security, err
}

func mirrorsOf(sources []source, suite string) Mirrors {
	first := func(suite string) string {
		for _, s := range sources {
			if slices.Contains(s.suites, suite) {
				return s.mirror
			}
		}
		return ""
	}
	return Mirrors{Release: first(suite), Updates: first(suite + "-updates"), Security: first(suite + "-security"), origin: "from this host's apt sources"}
}

// usableMirror reports whether builds support the address. It has no credentials, because messages show it.
func usableMirror(address string) bool {
	parsed, err := url.Parse(address)
	if err != nil || parsed.User != nil || strings.ContainsAny(address, "?# ") {
		return false
	}
	if parsed.Scheme == "file" {
		return parsed.Host == "" && parsed.Path != ""
	}
	return parsed.Host != "" && (parsed.Scheme == "http" || parsed.Scheme == "https")
}
