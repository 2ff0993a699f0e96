// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"debug/elf"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/go-logr/logr"
	"golang.org/x/tools/txtar"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// ownProgram stays this program if an update has replaced its file.
const ownProgram = "/proc/self/exe"

// AgentVersion returns the hash of the agent's sources in this program. It writes nothing, because a Pod has no cache to write.
var AgentVersion = sync.OnceValue(func() string {
	hash := buildenv.NewHash("part/1")
	tree, _ := txtar.FS(txtar.Parse(sources.Archive)) // a test reads the same archive
	_ = hash.AddSourcesOf(tree, "nodeagent")
	return hash.Sum()
})

// FindAgent returns a program that is the agent of AgentVersion on nodes of an architecture. It prefers a small one that is at hand to
// this program, and compiles only if this program might not run there.
func FindAgent(ctx context.Context, architecture string) (string, error) {
	if path := builtAgent(architecture); path != "" {
		return path, nil
	}
	native := runtime.GOOS == "linux" && architecture == runtime.GOARCH
	if native && isStatic(ownProgram) {
		return ownProgram, nil
	}
	logr.FromContextOrDiscard(ctx).Info("compiling the agent of nodes, which takes up to a minute", "architecture", architecture)
	path, err := compileAgent(ctx, architecture)
	switch {
	case err == nil:
		return path, nil
	case native:
		return ownProgram, nil
	}
	return "", fmt.Errorf("the controllers have no agent of this version for %[1]s machines; run slipway image build --hosts --architecture %[1]s, "+
		"and slipway pivot again if the cluster manages itself (%[2]w)", architecture, err)
}

// builtAgent looks in the installed package, the compiled programs, and the bundles of all versions of Kubernetes.
func builtAgent(architecture string) string {
	cache, _ := bundles.CacheDir("") // without one, nothing is found
	paths := parts.CompiledAgents(cache, architecture, AgentVersion())
	all, _ := bundles.List(cache)
	for _, bundle := range all {
		if bundle.Architecture == architecture && HasCurrentAgent(bundle) {
			paths = append(paths, bundle.Agent.Path)
		}
	}
	for _, path := range paths {
		if isStatic(path) {
			return path
		}
	}
	return ""
}

// HasCurrentAgent reports whether a bundle has the agent of AgentVersion.
func HasCurrentAgent(bundle bundles.Bundle) bool {
	var manifest bundleManifest
	data, _ := os.ReadFile(filepath.Join(filepath.Dir(bundle.Agent.Path), bundles.ManifestFile))
	return json.Unmarshal(data, &manifest) == nil && manifest.Inputs.AgentSources == AgentVersion()
}

// isStatic is false for a file that is missing or cut off.
func isStatic(path string) bool {
	file, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	info, err := os.Stat(path)
	for _, segment := range file.Progs {
		if err != nil || segment.Type == elf.PT_INTERP || int64(segment.Off+segment.Filesz) > info.Size() {
			return false
		}
	}
	return true
}

func compileAgent(ctx context.Context, architecture string) (string, error) {
	target, _, err := parts.NewAcquisitions(buildenv.Options{}, architecture)
	if err != nil {
		return "", err
	}
	source, err := catalog.UnpackSources(sources.Archive, target.Cache)
	if err != nil {
		return "", err
	}
	ctx, unlock, err := buildenv.LockCache(ctx, buildenv.Options{}, target.Cache)
	if err != nil {
		return "", err
	}
	defer unlock()
	if err := target.Ensure(ctx, parts.HostAgentSet(source)); err != nil {
		return "", err
	}
	if path := builtAgent(architecture); path != "" {
		return path, nil
	}
	return "", fmt.Errorf("%s has another version, and Go cannot compile this one", target.Dir(parts.HostAgentSet(source)))
}
