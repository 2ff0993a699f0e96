// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/management/adoption"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func TestAdoptUsageErrors(t *testing.T) {
	t.Setenv("KUBECONFIG", "")
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	for line, want := range map[string]string{
		"adopt":                  "needs --image",
		"adopt --undo --dry-run": "omit --dry-run",
		"adopt --image a --conversion-url https://a": "only one of them",
		"adopt --conversion-url http://a":            "https://HOST:PORT",
		"adopt --dry-run --timeout 0":                "must be positive",
		"up --disable=core":                          "is not one of",
		"controllers --disable=core --share":         "omit --share",
		"controllers --disable=core,docker,hosts":    "leaves no controller",
	} {
		tool, _, failures := newTool()
		if code := tool.run(t.Context(), strings.Fields(line)); code != exitUsage || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway %s: exit code %d and %q, want a usage error with %q", line, code, failures, want)
		}
	}
}

func TestAdoptReportEscapesHostileText(t *testing.T) {
	predicted := &forecast.AdoptionForecast{Forecast: forecast.Forecast{Notes: []string{hostileText}, Report: forecast.Report{
		Summaries: []forecast.Summary{{Object: hostileText, Text: hostileText}}, Actions: []forecast.Action{{Target: hostileText, Reason: hostileText}},
		Pending: []forecast.PendingObject{{Object: hostileText, Message: hostileText}},
	}}}
	var out strings.Builder
	err := printAdoptionReport(terminal.NewWriter(&out), &adoption.Report{
		Providers: []adoption.Manager{{Provider: hostileText, Version: hostileText, Name: hostileText}}, Forecast: predicted, Obstacles: []string{hostileText},
	})
	if err != nil || strings.Contains(out.String(), "No machine would be replaced") {
		t.Errorf("got %v and:\n%s", err, &out)
	}
	checkPrinted(t, hostileState{}, []string{"adopt"}, out.String())
}

func TestAdoptPodsRunNoProviders(t *testing.T) {
	objects, err := controllerPods("example.com/slipway:v1")
	if err != nil {
		t.Fatal(err)
	}
	container := objects[0].(*appsv1.Deployment).Spec.Template.Spec.Containers[0]
	if container.Image != "example.com/slipway:v1" || !slices.Contains(container.Args, "--disable=docker,hosts,memory") {
		t.Errorf("the container runs %s with %q", container.Image, container.Args)
	}
}
