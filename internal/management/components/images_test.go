// SPDX-License-Identifier: Apache-2.0

package components

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/system/platform"
)

func TestOverrideImages(t *testing.T) {
	second, err := os.ReadFile("../../../test/provider/operator-components.yaml")
	must(t, err)
	text := readRack(t) + strings.Replace(string(second), "operator:v2.0.0", "in/operator:v2.0.0@sha256:1", 1)
	for images, want := range map[string]string{
		"": "slipway.dev/rack:v0.1.0 slipway.dev/in/operator:v2.0.0@sha256:1",
		"{all: {repository: 'mirror:5000/a/'}, infrastructure-other: {tag: x}}":        "mirror:5000/a/rack:v0.1.0 mirror:5000/a/operator:v2.0.0@sha256:1",
		"{all: {repository: a, tag: 1.10}, Infrastructure-Rack: {Repository: b}}":      "b/rack:1.10 b/operator:1.10@sha256:1",
		"{infrastructure-rack: {tag: a}, infrastructure-rack/rack: {name: b, tag: c}}": "slipway.dev/b:c slipway.dev/in/operator:a@sha256:1",
	} {
		config, err := parseConfig([]byte("images: " + images))
		must(t, err)
		c, err := Parse([]byte(text), Source{}, lookup)
		must(t, err)
		c.OverrideImages(config)
		deployments, err := c.deployments()
		must(t, err)
		manager, operator := program.Containers(deployments[0]), program.Containers(deployments[1])
		if got := manager[0].Image + " " + operator[0].Image; got != want || operator[1].Image != manager[0].Image {
			t.Errorf("%s: got %s and the init container %s, want %s", images, got, operator[1].Image, want)
		}
	}
	for _, images := range []string{"[a]", "{all: secret}", "{all: {repository: 'a:secret@b'}}", "{all: {repository: 'https://b'}}"} {
		if _, err := parseConfig([]byte("images: " + images)); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v", images, err)
		}
	}
}

func TestOtherSystemsNameTheAlternative(t *testing.T) {
	defer func(before string) { platform.System = before }(platform.System)
	platform.System = "darwin"
	for _, request := range []Request{{}, {Program: "manager"}} {
		err := Installer{Client: fake.NewFakeClient()}.checkPodsRun(t.Context(), request)
		expectError(t, err, "the client for macOS; run this command on the Linux machine of slipway up, or use a management cluster with nodes")
	}
}
