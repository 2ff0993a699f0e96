// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// File is a release file at its official address.
type File struct {
	URL string
	// Checksum is "sha256:HEX" or "sha512:HEX". It is empty if no checksum is pinned.
	Checksum string
}

// Program is a program with official releases.
type Program string

// Programs with official releases.
const (
	KubernetesServer  Program = "Kubernetes"
	EtcdServer        Program = "etcd"
	CoreDNSServer     Program = "CoreDNS"
	ContainerdRuntime Program = "containerd"
	RuncRuntime       Program = "runc"
	CNI               Program = "CNI plugins"
	// ContainerdWithGlibc does not start on older distributions, unlike the static ContainerdRuntime.
	ContainerdWithGlibc Program = "containerd for glibc 2.35 or newer"
)

// addresses are the official addresses of all programs. VERSION has no leading v.
var addresses = map[Program]string{
	KubernetesServer:    "https://dl.k8s.io/vVERSION/kubernetes-server-linux-ARCH.tar.gz",
	EtcdServer:          "https://github.com/etcd-io/etcd/releases/download/vVERSION/etcd-vVERSION-linux-ARCH.tar.gz",
	CoreDNSServer:       "https://github.com/coredns/coredns/releases/download/vVERSION/coredns_VERSION_linux_ARCH.tgz",
	ContainerdRuntime:   "https://github.com/containerd/containerd/releases/download/vVERSION/containerd-static-VERSION-linux-ARCH.tar.gz",
	ContainerdWithGlibc: "https://github.com/containerd/containerd/releases/download/vVERSION/containerd-VERSION-linux-ARCH.tar.gz",
	RuncRuntime:         "https://github.com/opencontainers/runc/releases/download/vVERSION/runc.ARCH",
	CNI:                 "https://github.com/containernetworking/plugins/releases/download/vVERSION/cni-plugins-linux-ARCH-vVERSION.tgz",
}

//go:embed pins.txt
var pinsText string

// pins are the checksums by official address.
var pins = sync.OnceValue(func() map[string]string {
	parsed, err := ParseChecksums(strings.NewReader(pinsText))
	if err != nil {
		panic("pins.txt: " + err.Error()) // a test parses the embedded file
	}
	return parsed
})

// Release returns the file of a program for a version, with or without a leading v, and an architecture
// such as "amd64".
func Release(program Program, version, arch string) File {
	url := strings.NewReplacer("VERSION", strings.TrimPrefix(version, "v"), "ARCH", arch).Replace(addresses[program])
	return File{URL: url, Checksum: pins()[url]}
}

// PinnedVersions returns the versions of a program, such as "v3.6.14", that have a pinned checksum for
// an architecture, newest first.
func PinnedVersions(program Program, arch string) []string {
	return versionsIn(maps.Keys(pins()), program, arch)
}

// versionsIn returns the versions of a program among official addresses, newest first. A program without official
// releases has none.
func versionsIn(urls func(yield func(string) bool), program Program, arch string) []string {
	before, rest, released := strings.Cut(addresses[program], "VERSION")
	if !released {
		return nil
	}
	var versions []string
	for url := range urls {
		after, found := strings.CutPrefix(url, before)
		if !found {
			continue
		}
		version, _, _ := strings.Cut(after, rest[:1])
		if Release(program, version, arch).URL == url {
			versions = append(versions, "v"+version)
		}
	}
	slices.SortFunc(versions, func(a, b string) int { return -compareVersions(a, b) })
	return versions
}

// compareVersions compares versions such as v1.37.1 and v1.38.0-rc.0 by their numbers. A pre-release
// precedes its release.
func compareVersions(a, b string) int {
	a, beforeA, preA := strings.Cut(strings.TrimPrefix(a, "v"), "-")
	b, beforeB, preB := strings.Cut(strings.TrimPrefix(b, "v"), "-")
	if order := slices.Compare(numbers(a), numbers(b)); order != 0 {
		return order
	}
	if preA != preB {
		if preA {
			return -1
		}
		return 1
	}
	return cmp.Compare(beforeA, beforeB)
}

func numbers(version string) []int {
	var parsed []int
	for part := range strings.SplitSeq(version, ".") {
		number, _ := strconv.Atoi(part)
		parsed = append(parsed, number)
	}
	return parsed
}
