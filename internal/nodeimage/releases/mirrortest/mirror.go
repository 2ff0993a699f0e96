// SPDX-License-Identifier: Apache-2.0

// Package mirrortest makes a mirror of release files for tests, from programs that were compiled here,
// and serves it with faults.
package mirrortest

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// Mirror is a folder of release files at HOST/PATH. Their contents are not official, and therefore have
// their own checksums.
type Mirror struct {
	dir       string
	checksums map[string]string // by official URL
}

// New returns the mirror in a folder. It keeps the files that are there.
func New(dir string) (*Mirror, error) {
	m := &Mirror{dir: dir, checksums: map[string]string{}}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	file, err := os.Open(m.ChecksumsFile())
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	m.checksums, err = releases.ParseChecksums(file)
	return m, err
}

// Dir returns the folder of the mirror.
func (m *Mirror) Dir() string { return m.dir }

// ChecksumsFile returns the path of the file for SLIPWAY_CHECKSUMS.
func (m *Mirror) ChecksumsFile() string { return filepath.Join(m.dir, "checksums.txt") }

// Checksums returns the checksums by official URL.
func (m *Mirror) Checksums() map[string]string { return maps.Clone(m.checksums) }

// URLs returns the official URLs of all files.
func (m *Mirror) URLs() []string { return slices.Sorted(maps.Keys(m.checksums)) }

// Path returns the path of a file in the mirror.
func (m *Mirror) Path(f releases.File) string {
	return filepath.Join(m.dir, filepath.FromSlash(strings.TrimPrefix(f.URL, "https://")))
}

// Add writes the release file of a program for this architecture. folder contains programs with their
// official names, for example kubelet; symbolic links to one program become hard links in the archive.
func (m *Mirror) Add(program releases.Program, version, folder string) error {
	return m.AddFor(runtime.GOARCH, program, version, folder)
}

// AddFor is Add for any architecture.
func (m *Mirror) AddFor(architecture string, program releases.Program, version, folder string) error {
	f := releases.Release(program, version, architecture)
	content, err := contentOf(program, version, architecture, folder)
	if err != nil {
		return fmt.Errorf("add %s %s: %w", program, version, err)
	}
	if m.isFresh(f, content) {
		return nil
	}
	sum, err := content.write(m.Path(f))
	if err != nil {
		return fmt.Errorf("add %s %s: %w", program, version, err)
	}
	m.checksums[f.URL] = sum
	return m.writeChecksums()
}

// AddBuilt adds all programs in the folder "binaries" of a build cache. A program is also added as each
// pinned version of its minor, because clients request those.
func (m *Mirror) AddBuilt(binaries string) error {
	entries, err := os.ReadDir(binaries)
	if err != nil {
		return fmt.Errorf("read compiled programs: %w", err)
	}
	for _, entry := range entries {
		if entry.Type().IsRegular() { // restic for hosts
			continue
		}
		folder := filepath.Join(binaries, entry.Name())
		// The folder lacks Kubernetes if its compilation was interrupted.
		if _, err := os.Stat(filepath.Join(folder, "kubelet")); strings.HasPrefix(entry.Name(), "v1.") && err == nil {
			if err := m.Add(releases.KubernetesServer, entry.Name(), folder); err != nil {
				return err
			}
		}
		for _, one := range []struct {
			program releases.Program
			name    string
			module  string
		}{
			{releases.EtcdServer, "etcd", "go.etcd.io/etcd/server/v3"},
			{releases.CoreDNSServer, "coredns", "github.com/coredns/coredns"},
			{releases.ContainerdRuntime, "containerd", "github.com/containerd/containerd/v2"},
			{releases.RuncRuntime, "runc", "github.com/opencontainers/runc"},
			{releases.CNI, "bridge", "github.com/containernetworking/plugins"},
		} {
			version, err := builtVersion(filepath.Join(folder, one.name), one.module)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			for _, also := range append(pinnedPatches(one.program, version), version) {
				if err := m.Add(one.program, also, folder); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// pinnedPatches returns the pinned versions with the same minor.
func pinnedPatches(program releases.Program, version string) []string {
	minor := version[:strings.LastIndexByte(version, '.')+1]
	return slices.DeleteFunc(releases.PinnedVersions(program, runtime.GOARCH), func(pinned string) bool {
		return !strings.HasPrefix(pinned, minor)
	})
}

// builtVersion returns the version of a module in a Go program.
func builtVersion(program, module string) (string, error) {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return "", fmt.Errorf("read the version of %s: %w", program, err)
	}
	for _, dependency := range append(info.Deps, &info.Main) {
		if dependency.Path == module && strings.Count(dependency.Version, ".") >= 2 {
			return dependency.Version, nil
		}
	}
	return "", fmt.Errorf("read the version of %s: it does not contain %s", program, module)
}

func (m *Mirror) writeChecksums() error {
	var lines strings.Builder
	for _, url := range m.URLs() {
		fmt.Fprintln(&lines, m.checksums[url], url)
	}
	return os.WriteFile(m.ChecksumsFile(), []byte(lines.String()), 0o644)
}
