// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
)

func TestBuildImages(t *testing.T) {
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	t.Setenv("KUBECONFIG", "")
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("SLIPWAY_FROM", "")
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	t.Setenv("SLIPWAY_SOURCE", "../..")
	version, checksum := olderVersion(t), "sha256:"+strings.Repeat("a1", 32)
	m := &managementCluster{id: "m1", config: &rest.Config{Host: "https://127.0.0.1:6443"}}
	balancer, _ := machineimage.FindBuild("slipway/haproxy:latest")
	node, _ := machineimage.FindBuild("slipway/node:" + version)
	missing := []machineimage.Build{balancer, node}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	for _, test := range []struct {
		name    string
		failure error
		want    []string
	}{
		{"built", nil, []string{
			"Building slipway/haproxy:latest and slipway/node:" + version + " first, once for all clusters; this takes up to 18 minutes on two cores.",
			"slipway/haproxy:latest built: 12 MB", "slipway/node:" + version + " built: 12 MB",
		}},
		{"failed", errors.New("no space left"), []string{"Nothing was written to the management cluster", "build image slipway/node:" + version + ": no space left"}},
		{"interrupted", context.Canceled, []string{"interrupted", "Run the same command again to continue"}},
	} {
		tool, _, output := newTool()
		var versions []string
		tool.build = func(ctx context.Context, o buildenv.Options, built func(buildenv.Image), builds ...nodeimage.Build) error {
			versions = append(versions, o.Version)
			if o.From != buildenv.FromSource || o.Checksum != checksum || len(builds) != 1 {
				t.Errorf("%s: got options %+v", test.name, o)
			}
			o.Progress("Compiling", false, "")
			if test.name == "interrupted" {
				interrupt()
				return ctx.Err()
			}
			if o.Version != "" && test.failure != nil {
				return test.failure
			}
			o.Progress("Compiling", true, "")
			built(buildenv.Image{Reference: missing[len(versions)-1].Name, Size: 12_000_000})
			return nil
		}
		err := tool.buildImages(ctx, m, targetFlags{}, buildFlags{from: buildenv.FromSource, checksum: archiveChecksum(checksum)},
			missing, newProgress(output, tool.now))
		if !errors.Is(err, test.failure) {
			t.Errorf("%s: got error %v", test.name, err)
		}
		if err != nil {
			tool.reportError(tool.rootCommand(), err)
		}
		if got := strings.Join(versions, ","); got != ","+version && test.name != "interrupted" {
			t.Errorf("%s: built versions %q", test.name, got)
		}
		for _, want := range test.want {
			if !strings.Contains(output.String(), want) {
				t.Errorf("%s: output is missing %q:\n%s", test.name, want, output)
			}
		}
		if strings.Contains(output.String(), "in memory") {
			t.Errorf("%s: suggests a cluster in memory without a management cluster:\n%s", test.name, output)
		}
	}
}

// The objects are written when the images exist, and not at all after a failed build.
func TestCreateBuildsMissingImages(t *testing.T) {
	running, m := useManagementCluster(t)
	t.Setenv("SLIPWAY_SOURCE", "../..")
	version := olderVersion(t)
	startFakeContainerEngine(t)
	clusters := func() int {
		t.Helper()
		list := &clusterv1.ClusterList{}
		if err := m.client.List(t.Context(), list); err != nil {
			t.Fatal(err)
		}
		return len(list.Items)
	}
	for _, test := range []struct {
		arguments string
		failure   error
		built     string // versions of the built images
		code      int
		clusters  int
	}{
		{"--kubernetes-version " + version, errors.New("no space left"), version, exitFailed, 0},
		{"--kubernetes-version v1.2.3", nil, "", exitFailed, 0},
		{"--pod-cidr 10.0.0.0/30", nil, "", exitUsage, 0},
		{"--kubernetes-version " + version, nil, version + ",", 0, 1},
		{"--kubernetes-version " + version + " --image registry.local/node:mine -n other", nil, "", exitFailed, 1}, // no such namespace
	} {
		tool, _, output := newTool()
		var built []string
		tool.build = func(_ context.Context, o buildenv.Options, _ func(buildenv.Image), _ ...nodeimage.Build) error {
			if got := clusters(); got != 0 {
				t.Errorf("%s: %d clusters during the build", test.arguments, got)
			}
			built = append(built, o.Version)
			return test.failure
		}
		code := tool.run(t.Context(), strings.Fields("create cluster demo --kubeconfig "+running.KubeconfigPath()+" "+test.arguments))
		if got := clusters(); code != test.code || got != test.clusters {
			t.Errorf("%s: exit code %d and %d clusters, want %d and %d:\n%s", test.arguments, code, got, test.code, test.clusters, output)
		}
		if got := strings.Join(built, ","); got != test.built {
			t.Errorf("%s: built versions %q, want %q", test.arguments, got, test.built)
		}
	}
}

func TestExpectedTime(t *testing.T) {
	for _, test := range []struct {
		minutes                 int
		flag, environment, want string
	}{
		{20, "", "", "a few minutes, or up to 20 on two cores if Kubernetes must be compiled"},
		{20, buildenv.FromRelease, buildenv.FromSource, "a few minutes"},
		{20, "", buildenv.FromSource, "up to 20 minutes on two cores"},
		{0, "", buildenv.FromSource, "a minute or two"},
	} {
		t.Setenv(buildenv.FromEnvironment, test.environment)
		if got := (buildFlags{from: programOrigin(test.flag)}).expectedTime(test.minutes); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
