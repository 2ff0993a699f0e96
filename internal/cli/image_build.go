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
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/shell"
)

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
func (t *tool) buildImages(ctx context.Context, m *managementCluster, target targetFlags, from buildFlags, missing []machineimage.Build, p *progress) error {
	var names []string
	minutes := 0
	for _, image := range missing {
		names = append(names, image.Name)
		if image.Version != "" {
			minutes = max(minutes, parts.ExpectedMinutes(from.options(image.Version, p), true))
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
		options := from.options(image.Version, p)
		options.Docker = imageEngineHost(target.kubeconfig)
		err := build(ctx, options, func(built buildenv.Image) { p.println("%s", builtImageText(built)) }, image.Build)
		if ctx.Err() != nil {
			p.failed()
			return withHint(ctx.Err(), "Nothing was written to the management cluster. Run the same command again to continue the build")
		}
		if err != nil && image.Renewal {
			p.failed()
			effect := "get the former agent, because the bundle"
			if _, isImage := machineimage.FindBuild(image.Name); isImage {
				effect = "lack the images of add-ons, because the image"
			}
			t.printNote("new machines %s %s could not be renewed: %s\nTo try again, run: %s", effect, image.Name, err, image.Command)
		} else if err != nil {
			p.failed()
			return withHint(fmt.Errorf("build image %s: %w", image.Name, err), "Nothing was written to the management cluster")
		}
	}
	return nil
}

// expectedTime describes how long a build takes that compiles for up to the given time on two cores. The time is
// shorter if the build can download programs.
func (b buildFlags) expectedTime(minutes int) string {
	origin := string(b.from)
	if origin == "" {
		origin = os.Getenv(buildenv.FromEnvironment)
	}
	switch {
	case origin == buildenv.FromRelease:
		return "a few minutes"
	case minutes == 0:
		return "a minute or two"
	case origin == buildenv.FromSource:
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
		works := err == nil && state.Ready && state.Healthy
		isThisCluster := works && m.id != "" && state.ManagementClusterID == m.id
		if !isThisCluster || !state.SameBuild() {
			continue
		}
		if err := m.client.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: name}, &clusterv1.Cluster{}); !apierrors.IsNotFound(err) {
			return ""
		}
		command := "slipway create cluster " + name + string(operations.NamespaceFlag(metav1.NamespaceDefault)) + " --provider memory --wait"
		if user, err := os.UserHomeDir(); err != nil || state.Kubeconfig != filepath.Join(user, ".slipway", "kubeconfig") {
			command += shell.Command(" --kubeconfig %s", state.Kubeconfig)
		}
		return command
	}
	return ""
}
