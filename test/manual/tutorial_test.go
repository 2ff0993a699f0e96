// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/programs"
)

// readerWithoutContainers has a data directory of its own, and stops its management cluster at the end.
func readerWithoutContainers(t *testing.T) Reader {
	t.Helper()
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
	return reader
}

// TestTutorialInMemory stops before the containers. TestTutorial of test/e2e follows the whole page.
func TestTutorialInMemory(t *testing.T) {
	reader := readerWithoutContainers(t)
	page, _, found := strings.Cut(pages(t)["docs/start/tutorial.md"], " Create a cluster that runs Pods\n")
	if !found {
		t.Fatal("the section with containers has another title")
	}
	reader.Follow(t, page)
}

// TestReadmeShowsRealAnswer applies the README's file without Hosts, and compares the answer of slipway why.
func TestReadmeShowsRealAnswer(t *testing.T) {
	reader := readerWithoutContainers(t)
	_, section, _ := strings.Cut(pages(t)["README.md"], "## A cluster on three servers\n")
	file, answer, found := strings.Cut(section, "```console\n")
	if !found {
		t.Fatal("the README has no section with a file and an answer")
	}
	reader.Follow(t, file+"```console\n$ slipway up --detach --disable=builds\n$ slipway apply -f prod.yaml --yes\n"+answer)
}

// TestProduction of test/e2e runs the example, and so the README's file.
func TestReadmeHasProductionExample(t *testing.T) {
	example, err := os.ReadFile("../../examples/production.yaml")
	must(t, err)
	_, objects, _ := strings.Cut(string(example), "\n")
	if !strings.Contains(pages(t)["README.md"], "```yaml\n# prod.yaml\n"+objects+"```") {
		t.Error("the file in the README differs from examples/production.yaml")
	}
}

// TestClassVariables of test/e2e applies the examples, and so the page's YAML.
func TestRecipesShowTheirExamples(t *testing.T) {
	blocks, _ := Parse(pages(t)["docs/guides/recipes.md"])
	blocks = slices.DeleteFunc(blocks, func(block Block) bool { return block.Language != "yaml" })
	names := []string{"audit", "gpu", "gpu-runtime-class"}
	if len(blocks) != len(names) {
		t.Fatalf("the page has %d blocks of YAML for the examples %v", len(blocks), names)
	}
	for i, name := range names {
		example, err := os.ReadFile("../../examples/recipes/" + name + ".yaml")
		must(t, err)
		shown := partComment.ReplaceAllString(blocks[i].Text, "")
		if !strings.HasSuffix(strings.Join(strings.Fields(string(example)), " "), strings.Join(strings.Fields(shown), " ")) {
			t.Errorf("line %d differs from the end of examples/recipes/%s.yaml", blocks[i].Line, name)
		}
	}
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
