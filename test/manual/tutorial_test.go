// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/programs"
)

// TestTutorialInMemory stops before the containers. TestTutorial of test/e2e follows the whole page.
func TestTutorialInMemory(t *testing.T) {
	binaries, folder := programs.BinariesWithoutFsync(t), t.TempDir()
	program, err := programs.Slipway(t.TempDir())
	must(t, err)
	home := filepath.Join(folder, "home")
	reader := Reader{
		Folder: folder,
		Env: append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"), "SLIPWAY_HOME="+home, "KUBECONFIG=",
			"DOCKER_HOST=unix://"+filepath.Join(folder, "no-engine")),
		Replace: []string{"slipway up --detach", "slipway up --detach --binaries '" + binaries + "'", "/home/you/.slipway", home},
	}
	t.Cleanup(func() {
		if output, err := reader.shell(context.Background(), "slipway down").CombinedOutput(); err != nil {
			t.Errorf("slipway down: %v\n%s", err, output)
		}
	})
	page, _, found := strings.Cut(pages(t)["docs/start/tutorial.md"], " Create a cluster that runs Pods\n")
	if !found {
		t.Fatal("the section with containers has another title")
	}
	reader.Follow(t, page)
}

func TestHasShape(t *testing.T) {
	const output = "NAME   READY   AGE\ndemo-x7k2p-b4c5d   3/3   1m12s\n\nv1.30.1 at 127.0.0.1:4000\n"
	for shown, want := range map[string]bool{
		"NAME READY AGE\ndemo-zzzzz-22222 3/3 7s\nv1.30.1 at 10.0.0.1:6443": true,
		"...\nNAME ...\n...":           true,
		"NAME READY AGE":               false,
		"NAME AGE\n...":                false,
		"...\ndemo-zzzzz 2/3 7s\n...":  false,
		"...\ndemo-other 3/3 7s\n...":  false,
		"...\nv1.30.2 at 10.0.0.1":     false,
		"...\nv1.30.1 ...\nNAME ...\n": false,
	} {
		if got := HasShape(output, shown); got != want {
			t.Errorf("%q: got %t", shown, got)
		}
	}
}
