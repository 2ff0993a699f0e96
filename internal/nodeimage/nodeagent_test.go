// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

func TestAgentVersionIsThatOfItsBuilds(t *testing.T) {
	source, err := unpackSources(sources.Archive, t.TempDir())
	inputs, hashErr := hostAgentPart(source).inputs()
	if succeed(t, err, hashErr); inputs != AgentVersion() {
		t.Errorf("builds record %s, and the controllers look for %s", inputs, AgentVersion())
	}
}

func TestAgentWithoutGoAndCache(t *testing.T) {
	t.Setenv("PATH", "")
	t.Setenv("SLIPWAY_CACHE", os.DevNull+"/cache")
	if path, err := FindAgent(t.Context(), runtime.GOARCH); path != ownProgram {
		t.Errorf("got %q, %v; want this program", path, err)
	}
	other := map[bool]string{true: "arm64", false: "amd64"}[runtime.GOARCH == "amd64"]
	if _, err := FindAgent(t.Context(), other); err == nil || !strings.Contains(err.Error(), "--hosts --architecture "+other) {
		t.Errorf("got %v; want the command that builds one", err)
	}
}

func TestAgentAloneHasTheVersionsOfTheProgram(t *testing.T) {
	alone, err := os.ReadFile("../nodeagent/alone.mod")
	root, rootErr := os.ReadFile("../../go.mod")
	succeed(t, err, rootErr)
	for _, module := range regexp.MustCompile(`\t\S+ v\S+`).FindAllString(string(alone), -1) {
		if !strings.Contains(string(root), module) {
			t.Errorf("go.mod does not require%s; copy its lines of go.mod and go.sum to alone.mod and alone.sum", module)
		}
	}
}
