// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	docker "github.com/moby/moby/client"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// imageBuild describes how slipway builds an image.
type imageBuild struct {
	name  string
	build nodeimage.Build
	// version is the Kubernetes version of a node image; empty for other images.
	version string
	// command builds the image.
	command string
}

// findImageBuild returns how to build an image; ok is false if slipway does not build it.
func findImageBuild(name string) (b imageBuild, ok bool) {
	short := strings.TrimPrefix(name, "docker.io/")
	tag, isNode := strings.CutPrefix(short, containers.NodeRepository+":")
	version := strings.ReplaceAll(tag, "_", "+")
	switch {
	case short == containers.DefaultLoadBalancerImage:
		return imageBuild{name: name, build: nodeimage.BuildLoadBalancer, command: "slipway image build --load-balancer"}, true
	case strings.HasPrefix(short, nodeimage.NetworkRepository+":"):
		return imageBuild{name: name, build: nodeimage.BuildNetwork, command: "slipway image build --network"}, true
	case isNode && versionPattern.MatchString(version):
		return imageBuild{name: name, build: nodeimage.BuildNode, version: version, command: shellCommand("slipway image build --kubernetes-version %s", version)}, true
	}
	return imageBuild{}, false
}

// buildCommand returns the command that builds an image; empty if slipway does not build it.
func buildCommand(image string) string {
	b, _ := findImageBuild(image)
	return b.command
}

// imageEngineHost returns the address of the container engine that runs the machines; empty if DOCKER_HOST is set or no
// engine is recorded.
func imageEngineHost(kubeconfig string) string {
	if os.Getenv(docker.EnvOverrideHost) != "" {
		return ""
	}
	return containers.RecordedHost(findEngineRecord(kubeconfigHomes(kubeconfig)))
}

// buildImages builds missing images. Objects are written after it, so an interruption changes nothing in the
// management cluster.
func (t *tool) buildImages(ctx context.Context, m *managementCluster, target targetFlags, from buildFlags, missing []imageBuild, p *progress) error {
	var names []string
	minutes := 0
	for _, image := range missing {
		names = append(names, image.name)
		if image.version != "" {
			minutes = max(minutes, nodeimage.ExpectedMinutes(from.options(image.version, p), true))
		}
	}
	p.println("Building %s first, once for all clusters; this takes %s.", strings.Join(names, " and "), from.expectedTime(minutes))
	if offer := m.memoryClusterCommand(ctx, kubeconfigHomes(target.kubeconfig)); minutes > 0 && offer != "" {
		p.println("To try a cluster in memory meanwhile, run in another terminal: %s", offer)
	}
	build := t.build
	if build == nil {
		build = nodeimage.BuildAll
	}
	for _, image := range missing {
		options := from.options(image.version, p)
		options.Docker = imageEngineHost(target.kubeconfig)
		err := build(ctx, options, func(built nodeimage.Image) { p.println("%s", builtImageText(built)) }, image.build)
		if ctx.Err() != nil {
			p.failed()
			return withHint(ctx.Err(), "Nothing was written to the management cluster. Run the same command again to continue the build")
		}
		if err != nil {
			p.failed()
			return withHint(fmt.Errorf("build image %s: %w", image.name, err), "Nothing was written to the management cluster")
		}
	}
	return nil
}

// expectedTime describes how long a build takes that compiles for up to the given time on two cores. The time is
// shorter if the build can download programs.
func (b buildFlags) expectedTime(minutes int) string {
	origin := string(b.from)
	if origin == "" {
		origin = os.Getenv(nodeimage.FromEnvironment)
	}
	switch {
	case origin == nodeimage.FromRelease:
		return "a few minutes"
	case minutes == 0:
		return "a minute or two"
	case origin == nodeimage.FromSource:
		return fmt.Sprintf("up to %d minutes on two cores", minutes)
	}
	return fmt.Sprintf("a few minutes, or up to %d on two cores if Kubernetes must be compiled", max(minutes, 3))
}

// memoryClusterCommand returns a command that creates a cluster in memory and works now; empty if there is none. Only
// slipway up always runs the provider of such clusters.
func (m *managementCluster) memoryClusterCommand(ctx context.Context, homes []string) string {
	const name = "tryout"
	for _, home := range homes {
		state, err := standalone.Status(ctx, home)
		if err != nil || !state.Ready || !state.Healthy || m.id == "" || state.ManagementClusterID != m.id || !state.SameBuild() {
			continue
		}
		if err := m.client.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: name}, &clusterv1.Cluster{}); !apierrors.IsNotFound(err) {
			return ""
		}
		command := "slipway create cluster " + name + string(namespaceFlag(metav1.NamespaceDefault)) + " --provider memory --wait"
		if user, err := os.UserHomeDir(); err != nil || state.Kubeconfig != filepath.Join(user, ".slipway", "kubeconfig") {
			command += shellCommand(" --kubeconfig %s", state.Kubeconfig)
		}
		return command
	}
	return ""
}
