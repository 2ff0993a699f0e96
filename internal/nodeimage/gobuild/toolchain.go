// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SourceDateEpoch is the environment variable that sets build dates, in seconds since 1970, as defined
// by reproducible-builds.org.
const SourceDateEpoch = "SOURCE_DATE_EPOCH"

// Toolchain is the Go toolchain for all builds.
type Toolchain struct {
	Path string
	User map[string]string // the user's values of userSettings
	Arch string            // architecture of the programs; that of this program if empty
	c    bool              // compiles C code
	// amount is Options.Amount during a build.
	amount func(text string)
}

// userSettings are the Go settings that builds take from the user: the sources of modules and
// toolchains, and the locations of caches. Only GOTOOLCHAIN affects the output, through the toolchain's
// version.
var userSettings = []string{
	"GOPROXY", "GONOPROXY", "GOSUMDB", "GONOSUMDB", "GOPRIVATE", "GOINSECURE", "GOAUTH", "GOVCS", "GOTOOLCHAIN",
	"GOCACHE", "GOCACHEPROG", "GOPATH", "GOMODCACHE", "GOTMPDIR",
}

// buildSettings are the Go settings that affect the output. They override the user's environment and
// the file that go env -w writes. Go reads the file for empty variables, so each setting has a value
// where possible. The linker drops debug information, so compiling it would waste a tenth of the time.
var buildSettings = []string{
	"GOENV=off", "GOWORK=off", "GO111MODULE=on", "GOFLAGS=-trimpath -gcflags=all=-dwarf=false", "CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + runtime.GOARCH,
	"GOAMD64=v1", "GOARM64=v8.0", "GOFIPS140=off", "GOEXPERIMENT=", "GO_EXTLINK_ENABLED=", "GO_LDSO=",
}

// collectorSettings save about a fifth of the compiler's time, and do not affect the output. The limit keeps the linker and the
// largest packages near their usual memory.
var collectorSettings = []string{"GOGC=400", "GOMEMLIMIT=2GiB"}

// RequiredGo is the toolchain to install on machines without Go.
const RequiredGo = "Go 1.27 or newer (https://go.dev/dl)"

func FindGo() (string, error) {
	return findProgram("go", "compiling", "install "+RequiredGo)
}

// FindToolchain finds Go and reads the user's settings in the folder of a module that will be built.
// The module of the working directory may require another toolchain, which may not be available.
func FindToolchain(ctx context.Context, module string) (Toolchain, error) {
	path, err := FindGo()
	if err != nil {
		return Toolchain{}, err
	}
	ask := Command{Dir: module, Env: []string{"GOWORK=off", "GOFLAGS="}, Program: path, Args: append([]string{"env", "-json"}, userSettings...)}
	output, err := ask.Run(ctx)
	if err != nil {
		return Toolchain{}, fmt.Errorf("read the settings of Go: %w", err)
	}
	t := Toolchain{Path: path}
	if err := json.Unmarshal([]byte(output), &t.User); err != nil {
		return Toolchain{}, fmt.Errorf("read the settings of Go: %w", err)
	}
	return t, nil
}

// Environment returns settings with which a build depends only on the module and the toolchain.
func (t Toolchain) Environment() []string {
	environment := slices.Clone(buildSettings)
	if t.Arch != "" {
		environment = append(environment, "GOARCH="+t.Arch)
	}
	if t.c {
		environment = append(environment, cSettings...)
	}
	for _, name := range userSettings {
		if value, known := t.User[name]; known {
			environment = append(environment, name+"="+value)
		}
	}
	return environment
}

// Build compiles packages of the module in dir into output.
func (t Toolchain) Build(ctx context.Context, dir, output, tags string, settings, packages []string) error {
	linker := "-s -w -buildid="
	for _, setting := range settings {
		linker += " -X " + setting
	}
	args := []string{"build", "-v", "-trimpath", "-buildvcs=false", "-mod=readonly"}
	if t.c {
		linker += cLinker
		args = append(args, "-buildmode=pie")
	}
	args = append(args, "-ldflags", linker, "-o", output)
	if tags != "" {
		args = append(args, "-tags", tags)
	}
	args = append(args, packages...)
	environment := t.Environment()
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		environment = append(environment, collectorSettings...)
	}
	if t.User["GOTMPDIR"] == "" {
		// The output's directory is removed after an interrupted build, with the files that a killed go leaves.
		environment = append(environment, "GOTMPDIR="+filepath.Dir(output))
	}
	readLine, stop := t.watchCompilation(ctx, dir, tags, packages)
	defer stop()
	_, err := Command{Dir: dir, Env: environment, Program: t.Path, Args: args, readLine: readLine}.Run(ctx)
	if err != nil {
		return fmt.Errorf("compile %s in %s: %w", strings.Join(packages, " "), dir, err)
	}
	return nil
}

// moduleInfo describes a module that determines the version of a build.
type moduleInfo struct {
	Path    string
	Version string
	Time    time.Time // time of the version's tag
	Sum     string    // h1:<base64>, from go.sum
}

// Module returns information about a module that the module in dir requires.
func (t Toolchain) Module(ctx context.Context, dir, path string) (moduleInfo, error) {
	output, err := Command{Dir: dir, Env: t.Environment(), Program: t.Path, Args: []string{"list", "-mod=readonly", "-m", "-json", path}}.Run(ctx)
	if err != nil {
		return moduleInfo{}, fmt.Errorf("look up module %s: %w", path, err)
	}
	var facts moduleInfo
	if err := json.Unmarshal([]byte(output), &facts); err != nil {
		return moduleInfo{}, fmt.Errorf("look up module %s: %w", path, err)
	}
	if facts.Sum, err = ModuleSum(filepath.Join(dir, "go.sum"), path, facts.Version); err != nil {
		return moduleInfo{}, err
	}
	return facts, nil
}

// ModuleSum returns the hash of a module from a go.sum file.
func ModuleSum(file, path, version string) (string, error) {
	data, err := os.Open(file)
	if err != nil {
		return "", fmt.Errorf("read go.sum: %w", err)
	}
	defer data.Close()
	lines := bufio.NewScanner(data)
	for lines.Scan() {
		if fields := strings.Fields(lines.Text()); len(fields) == 3 && fields[0] == path && fields[1] == version {
			return fields[2], nil
		}
	}
	if err := lines.Err(); err != nil {
		return "", fmt.Errorf("read go.sum: %w", err)
	}
	return "", fmt.Errorf("read %s: no entry for %s %s; run go mod tidy there", file, path, version)
}

// KubernetesVersionFlags returns the linker settings for the version of Kubernetes. Without them,
// kubeadm rejects the cluster's components. The build date is the date of the version, or
// $SOURCE_DATE_EPOCH, so that builds are reproducible. Go modules have no git commit, so the commit is
// the beginning of the module's hash in go.sum.
func KubernetesVersionFlags(facts moduleInfo) ([]string, error) {
	numbers := strings.SplitN(strings.TrimPrefix(facts.Version, "v"), ".", 3)
	if len(numbers) != 3 {
		return nil, fmt.Errorf("version of %s is %q, not of the form v1.37.1", facts.Path, facts.Version)
	}
	digest, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(facts.Sum, "h1:"))
	if err != nil || len(digest) < 20 {
		return nil, fmt.Errorf("hash of %s in go.sum is %q, not of the form h1:<base64>", facts.Path, facts.Sum)
	}
	date := facts.Time
	if epoch := os.Getenv(SourceDateEpoch); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%s is %q, not a number of seconds", SourceDateEpoch, epoch)
		}
		date = time.Unix(seconds, 0)
	}
	var flags []string
	// component-base reports the version of servers and kubeadm; client-go uses it in the user agent.
	for _, pkg := range []string{"k8s.io/component-base/version", "k8s.io/client-go/pkg/version"} {
		flags = append(flags,
			pkg+".gitVersion="+facts.Version,
			pkg+".gitMajor="+numbers[0],
			pkg+".gitMinor="+numbers[1],
			pkg+".gitCommit="+hex.EncodeToString(digest[:20]),
			pkg+".gitTreeState=clean",
			pkg+".buildDate="+date.UTC().Format(time.RFC3339),
		)
	}
	return flags, nil
}
