// SPDX-License-Identifier: Apache-2.0

package install

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/slipway-project/slipway"

// goMounts shares Go, its caches and this repository with a machine, which then compiles little and downloads no module.
func goMounts(t *testing.T) []string {
	t.Helper()
	clone := t.TempDir()
	// A local clone would keep the paths of repositories from which the checkout borrows objects, and the machine lacks those.
	onHost(t, "git", "clone", "--quiet", "--bare", "--no-local", "../..", clone)
	// Go finds a commit only on a branch, and a checkout can have none.
	onHost(t, "git", "--git-dir", clone, "update-ref", "refs/heads/served", onHost(t, "git", "rev-parse", "HEAD"))
	return []string{
		clone + ":/go/repository:ro",
		onHost(t, "go", "env", "GOROOT") + ":/usr/local/go:ro",
		onHost(t, "go", "env", "GOCACHE") + ":/go/cache",
		onHost(t, "go", "env", "GOMODCACHE") + "/cache/download:/go/modules:ro",
	}
}

// goInstall installs the last commit for a new user with an empty home. Later commands run as this user.
func (m *machine) goInstall() {
	m.t.Helper()
	m.login = "gopher"
	// The id is that of the owner of Go's cache.
	m.root(fmt.Sprintf("useradd --create-home --groups engine --non-unique --uid %d %s", os.Getuid(), m.login))
	m.root("apt-get install --quiet --quiet --yes --no-install-recommends git")
	m.environment = append(m.environment, "PATH=/home/"+m.login+"/go/bin:/usr/local/go/bin:/usr/bin:/usr/sbin",
		"GOCACHE=/go/cache", "GOFLAGS=-trimpath -gcflags=all=-dwarf=false", "GOPROXY=file:///go/modules", "GOSUMDB=off", "GOPRIVATE="+module)
	m.user("git config --global url.file:///go/repository.insteadOf https://" + module)
	m.user("go install " + module + "/cmd/slipway@served 2>&1 | { grep -v '^go: downloading' || true; } && slipway version")
}

func onHost(t *testing.T, name string, arguments ...string) string {
	t.Helper()
	output, err := exec.Command(name, arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, arguments, err, output)
	}
	return strings.TrimSpace(string(output))
}
