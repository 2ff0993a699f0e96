// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

// architectureVariable selects another architecture than the host's for the comparison with apt.
const architectureVariable = "SLIPWAY_TEST_DEBIAN_ARCHITECTURE"

// TestPackagesEqualAptsInDocker compares the packages of the images with the choice of the real apt, on the real mirror.
func TestPackagesEqualAptsInDocker(t *testing.T) {
	if _, err := exec.LookPath("apt-get"); err != nil || os.Getenv(buildtest.DockerVariable) == "" {
		t.Skipf("needs apt and Debian's mirrors: set %s=1", buildtest.DockerVariable)
	}
	architecture := cmp.Or(os.Getenv(architectureVariable), runtime.GOARCH)
	archive, err := debian.Open(t.Context(), debian.Options{Architecture: architecture, Work: t.TempDir(), Notice: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	apt := newApt(t, architecture, archive.Updates)
	for i, names := range wantedPackages(archive) {
		packages, err := archive.Resolve(names)
		if err != nil {
			t.Fatal(err)
		}
		var got, want []string
		for _, p := range packages {
			got = append(got, p.Name+" "+p.Version)
		}
		// apt finds the essential packages by itself.
		asked := slices.Concat([]string{"--simulate", "install", "?essential", "?priority(required)"}, names[len(archive.Essential()):])
		for line := range strings.Lines(apt(asked...)) {
			// "Inst libc6 (2.36-9 Debian:12.15/oldstable [amd64])"
			if fields := strings.Fields(line); len(fields) > 2 && fields[0] == "Inst" {
				want = append(want, fields[1]+" "+strings.TrimPrefix(fields[2], "("))
			}
		}
		slices.Sort(want)
		if diff := gocmp.Diff(want, got); diff != "" || len(got) < 50 {
			t.Errorf("set %d has %d packages (-apt +slipway):\n%s", i, len(got), diff)
		}
		t.Logf("set %d for %s: %d packages", i, architecture, len(got))
	}
}

// newApt returns a function that runs apt-get for an empty system, with current lists.
func newApt(t *testing.T, architecture string, updates []string) func(arguments ...string) string {
	t.Helper()
	mirrors, err := debian.FindMirrors()
	if err != nil {
		t.Fatal(err)
	}
	keyring, err := filepath.Abs("../debian/archive-keyring.gpg")
	if err != nil {
		t.Fatal(err)
	}
	sources := ""
	for _, suite := range append([]string{debian.Suite}, updates...) {
		mirror := map[string]string{debian.Suite: mirrors.Release, debian.UpdatesSuite: mirrors.Updates, debian.SecuritySuite: mirrors.Security}[suite]
		sources += fmt.Sprintf("deb [arch=%s signed-by=%s target=Packages] %s %s main\n", architecture, keyring, mirror, suite)
	}
	dir := buildtest.WriteTree(t, map[string]string{"sources.list": sources, "status": "", "lists/partial/.keep": "", "archives/partial/.keep": ""})
	var options []string
	for _, option := range []string{
		"Dir::Etc::SourceList=" + dir + "/sources.list", "Dir::Etc::SourceParts=/dev/null", "Dir::Etc::Preferences=/dev/null", "Dir::Etc::PreferencesParts=/dev/null",
		"Dir::State=" + dir, "Dir::State::Status=" + dir + "/status", "Dir::Cache=" + dir, "Dir::Cache::pkgcache=pkgcache.bin", "Dir::Log=" + dir,
		"APT::Architecture=" + architecture, "APT::Architectures=" + architecture, "APT::Install-Recommends=false", "APT::Default-Release=",
		"APT::Sandbox::User=root", "APT::Update::Error-Mode=any", "Acquire::Retries=2", "Acquire::GzipIndexes=false",
	} {
		options = append(options, "-o", option)
	}
	// The host's hooks must not run after an update.
	hooks := buildtest.WriteTree(t, map[string]string{"apt.conf": "#clear APT::Update::Pre-Invoke;\n#clear APT::Update::Post-Invoke;\n#clear " +
		"APT::Update::Post-Invoke-Success;\n"})
	run := func(arguments ...string) string {
		t.Helper()
		output, err := gobuild.Command{Program: "apt-get", Args: slices.Concat([]string{"-c", hooks + "/apt.conf"}, options, arguments),
			Env: []string{"LC_ALL=C"}}.Run(t.Context())
		if err != nil {
			t.Fatalf("apt-get %s: %v", strings.Join(arguments, " "), err)
		}
		return output
	}
	run("update")
	return run
}
