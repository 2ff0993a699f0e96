// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/version"
)

// ownModules begins the paths of this repository's modules.
const ownModules = "github.com/slipway-project/"

// moduleFile is the output of go mod edit -json.
type moduleFile struct {
	Require []struct {
		Path, Version string
		Indirect      bool
	}
	Tool []struct{ Path string }
}

// readPins returns the direct requirements of all modules below dir, and the modules of their
// tools.
func readPins(ctx context.Context, dir string) ([]pin, error) {
	var pins []pin
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && path != dir && (strings.HasPrefix(entry.Name(), ".") || path == filepath.Join(dir, "bin")) {
			return fs.SkipDir
		}
		if entry.Name() != "go.mod" {
			return nil
		}
		output, err := runGo(ctx, filepath.Dir(path), "mod", "edit", "-json")
		if err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		var file moduleFile
		if err := json.Unmarshal(output, &file); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		place, err := filepath.Rel(dir, path)
		pins = addPins(pins, file, filepath.ToSlash(place))
		return err
	})
	return pins, err
}

// addPins adds the direct requirements of a module file.
func addPins(pins []pin, file moduleFile, place string) []pin {
	for _, required := range file.Require {
		providesTool := slices.ContainsFunc(file.Tool, func(tool struct{ Path string }) bool {
			return tool.Path == required.Path || strings.HasPrefix(tool.Path, required.Path+"/")
		})
		direct := !required.Indirect || providesTool
		if !direct || strings.HasPrefix(required.Path, ownModules) || followsKubernetes(required.Path, required.Version, place) {
			continue
		}
		same := slices.IndexFunc(pins, func(p pin) bool { return p.name == required.Path && p.version == required.Version })
		if same < 0 {
			pins = append(pins, pin{name: required.Path, version: required.Version})
			same = len(pins) - 1
		}
		pins[same].places = append(pins[same].places, place)
	}
	return pins
}

var minorFolder = regexp.MustCompile(`^internal/nodeimage/v1\.[0-9]+/`)

// followsKubernetes reports whether the version of Kubernetes determines a requirement: its own modules,
// their dependencies, and the version of CoreDNS that kubeadm uses.
func followsKubernetes(path, required, place string) bool {
	if required == "v0.0.0" {
		return true
	}
	return minorFolder.MatchString(place) && path != "k8s.io/kubernetes" && !strings.HasPrefix(path, "go.etcd.io/etcd/")
}

// keepsMinor reports whether only patch releases can replace a version: there is a folder for each minor
// version of Kubernetes, with the minor version of etcd that its kubeadm uses.
func keepsMinor(p pin) bool {
	return slices.ContainsFunc(p.places, minorFolder.MatchString)
}

// moduleVersions is a part of the output of go list -m -u -versions -json.
type moduleVersions struct {
	Path, Version string
	Time          time.Time
	Versions      []string
	Update        *struct {
		Version string
		Time    time.Time
	}
	Error *struct{ Err string }
}

// moduleIndex has the versions of modules and the times of some of them.
type moduleIndex struct {
	modules map[string]moduleVersions // by path@version
	times   map[string]time.Time      // by path@version
}

// queryModules asks the module proxy for newer versions, in two requests for all modules together.
func queryModules(ctx context.Context, dir string, pins []pin) (moduleIndex, error) {
	index := moduleIndex{modules: map[string]moduleVersions{}, times: map[string]time.Time{}}
	var wanted []string
	for _, p := range pins {
		wanted = append(wanted, p.name+"@"+p.version)
	}
	found, err := listModules(ctx, dir, append([]string{"-u", "-versions"}, wanted...))
	if err != nil {
		return index, err
	}
	var next []string
	for _, module := range found {
		index.modules[module.Path+"@"+module.Version] = module
	}
	for _, p := range pins {
		if newer := index.newer(p); len(newer) > 0 {
			next = append(next, p.name+"@"+newer[0])
		}
	}
	if len(next) == 0 {
		return index, nil
	}
	slices.Sort(next)
	released, err := listModules(ctx, dir, slices.Compact(next))
	for _, module := range released {
		index.times[module.Path+"@"+module.Version] = module.Time
	}
	return index, err
}

// newer returns the newer versions that can replace a pin, oldest first, without pre-releases.
func (index moduleIndex) newer(p pin) []string {
	pinned, err := version.ParseSemantic(p.version)
	if err != nil {
		return nil
	}
	var newer []string
	for _, name := range index.modules[p.name+"@"+p.version].Versions {
		candidate, err := version.ParseSemantic(name)
		if err != nil || candidate.PreRelease() != "" || !pinned.LessThan(candidate) {
			continue
		}
		if keepsMinor(p) && candidate.Minor() != pinned.Minor() {
			continue
		}
		newer = append(newer, name)
	}
	slices.SortFunc(newer, func(a, b string) int {
		order, _ := version.MustParseSemantic(a).Compare(b)
		return order
	})
	return newer
}

// compare returns a pin as outdated if it has a newer version. Modules without releases are compared by the
// times of their commits.
func (index moduleIndex) compare(p pin, now time.Time) (outdatedPin, bool) {
	if newer := index.newer(p); len(newer) > 0 {
		since := index.times[p.name+"@"+newer[0]]
		return outdatedPin{pin: p, newest: newer[len(newer)-1], days: daysBetween(since, now)}, true
	}
	module := index.modules[p.name+"@"+p.version]
	if module.Update == nil || len(module.Versions) > 0 {
		return outdatedPin{}, false
	}
	return outdatedPin{pin: p, newest: module.Update.Version, days: daysBetween(module.Time, module.Update.Time)}, true
}

func daysBetween(from, to time.Time) int { return int(to.Sub(from).Hours() / 24) }

// listModules runs go list -m -json. Modules without an answer are left out, unless none has one.
func listModules(ctx context.Context, dir string, arguments []string) ([]moduleVersions, error) {
	output, err := runGo(ctx, dir, append([]string{"list", "-e", "-m", "-json"}, arguments...)...)
	if err != nil {
		return nil, err
	}
	var modules []moduleVersions
	var failure error
	for decoder := json.NewDecoder(bytes.NewReader(output)); ; {
		var module moduleVersions
		if err := decoder.Decode(&module); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if module.Error != nil {
			failure = errors.New(module.Error.Err)
			continue
		}
		modules = append(modules, module)
	}
	if len(modules) > 0 {
		failure = nil
	}
	return modules, failure
}

// runGo runs go in dir and returns its output. An error has the last line of the error output.
func runGo(ctx context.Context, dir string, arguments ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir = dir
	command.Env = append(command.Environ(), "GOWORK=off", "GOFLAGS=-mod=mod")
	var problem bytes.Buffer
	command.Stderr = &problem
	output, err := command.Output()
	if ctx.Err() != nil {
		return nil, fmt.Errorf("no answer within %s", limit)
	}
	if text := strings.TrimSpace(problem.String()); err != nil && text != "" {
		return nil, errors.New(text[strings.LastIndexByte(text, '\n')+1:])
	}
	return output, err
}
