// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestAgentVersionIsThatOfItsBuilds(t *testing.T) {
	source, err := catalog.UnpackSources(sources.Archive, t.TempDir())
	inputs, hashErr := parts.HostAgentPart(source).Inputs()
	if buildtest.Succeed(t, err, hashErr); inputs != AgentVersion() {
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
	buildtest.Succeed(t, err, rootErr)
	for _, module := range regexp.MustCompile(`\t\S+ v\S+`).FindAllString(string(alone), -1) {
		if !strings.Contains(string(root), module) {
			t.Errorf("go.mod does not require%s; copy its lines of go.mod and go.sum to alone.mod and alone.sum", module)
		}
	}
}
