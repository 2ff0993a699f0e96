// SPDX-License-Identifier: Apache-2.0

package nodeimage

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

// sourceDateEpoch is the environment variable that sets build dates, in seconds since 1970, as defined
// by reproducible-builds.org.
const sourceDateEpoch = "SOURCE_DATE_EPOCH"

// toolchain is the Go toolchain for all builds.
type toolchain struct {
	path string
	user map[string]string // the user's values of userSettings
	arch string            // architecture of the programs; that of this program if empty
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

// requiredGo is the toolchain to install on machines without Go.
const requiredGo = "Go 1.26.6 or newer (https://go.dev/dl)"

func findGo() (string, error) {
	return findProgram("go", "compiling", "install "+requiredGo)
}

// findToolchain finds Go and reads the user's settings in the folder of a module that will be built.
// The module of the working directory may require another toolchain, which may not be available.
func findToolchain(ctx context.Context, module string) (toolchain, error) {
	path, err := findGo()
	if err != nil {
		return toolchain{}, err
	}
	ask := command{dir: module, env: []string{"GOWORK=off", "GOFLAGS="}, program: path, args: append([]string{"env", "-json"}, userSettings...)}
	output, err := ask.run(ctx)
	if err != nil {
		return toolchain{}, fmt.Errorf("read the settings of Go: %w", err)
	}
	t := toolchain{path: path}
	if err := json.Unmarshal([]byte(output), &t.user); err != nil {
		return toolchain{}, fmt.Errorf("read the settings of Go: %w", err)
	}
	return t, nil
}

// environment returns settings with which a build depends only on the module and the toolchain.
func (t toolchain) environment() []string {
	environment := slices.Clone(buildSettings)
	if t.arch != "" {
		environment = append(environment, "GOARCH="+t.arch)
	}
	if t.c {
		environment = append(environment, cSettings...)
	}
	for _, name := range userSettings {
		if value, known := t.user[name]; known {
			environment = append(environment, name+"="+value)
		}
	}
	return environment
}

// build compiles packages of the module in dir into output.
func (t toolchain) build(ctx context.Context, dir, output, tags string, settings, packages []string) error {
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
	environment := t.environment()
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		environment = append(environment, collectorSettings...)
	}
	if t.user["GOTMPDIR"] == "" {
		// The output's directory is removed after an interrupted build, with the files that a killed go leaves.
		environment = append(environment, "GOTMPDIR="+filepath.Dir(output))
	}
	readLine, stop := t.watchCompilation(ctx, dir, tags, packages)
	defer stop()
	_, err := command{dir: dir, env: environment, program: t.path, args: args, readLine: readLine}.run(ctx)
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

// module returns information about a module that the module in dir requires.
func (t toolchain) module(ctx context.Context, dir, path string) (moduleInfo, error) {
	output, err := command{dir: dir, env: t.environment(), program: t.path, args: []string{"list", "-mod=readonly", "-m", "-json", path}}.run(ctx)
	if err != nil {
		return moduleInfo{}, fmt.Errorf("look up module %s: %w", path, err)
	}
	var facts moduleInfo
	if err := json.Unmarshal([]byte(output), &facts); err != nil {
		return moduleInfo{}, fmt.Errorf("look up module %s: %w", path, err)
	}
	if facts.Sum, err = moduleSum(filepath.Join(dir, "go.sum"), path, facts.Version); err != nil {
		return moduleInfo{}, err
	}
	return facts, nil
}

// moduleSum returns the hash of a module from a go.sum file.
func moduleSum(file, path, version string) (string, error) {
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

// kubernetesVersionFlags returns the linker settings for the version of Kubernetes. Without them,
// kubeadm rejects the cluster's components. The build date is the date of the version, or
// $SOURCE_DATE_EPOCH, so that builds are reproducible. Go modules have no git commit, so the commit is
// the beginning of the module's hash in go.sum.
func kubernetesVersionFlags(facts moduleInfo) ([]string, error) {
	numbers := strings.SplitN(strings.TrimPrefix(facts.Version, "v"), ".", 3)
	if len(numbers) != 3 {
		return nil, fmt.Errorf("version of %s is %q, not of the form v1.37.1", facts.Path, facts.Version)
	}
	digest, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(facts.Sum, "h1:"))
	if err != nil || len(digest) < 20 {
		return nil, fmt.Errorf("hash of %s in go.sum is %q, not of the form h1:<base64>", facts.Path, facts.Sum)
	}
	date := facts.Time
	if epoch := os.Getenv(sourceDateEpoch); epoch != "" {
		seconds, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%s is %q, not a number of seconds", sourceDateEpoch, epoch)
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
