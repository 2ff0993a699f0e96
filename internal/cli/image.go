// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"
	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

func (t *tool) imageCommand() *cobra.Command {
	return commandGroup("image", "Build node images, Kubernetes binaries and bundles for hosts, and load your own images",
		`  slipway image build --kubernetes-version `+operations.DefaultVersion+`
  slipway image list`,
		t.imageBuildCommand(), t.imageBinariesCommand(), t.imageAddPackageCommand(), t.imageListCommand(), t.imageLoadCommand(), t.imageForgetCommand())
}

type imageFlags struct {
	version      string
	loadBalancer bool
	network      bool
	hosts        bool
	architecture hostArchitecture
	from         buildFlags
	noCache      bool
}

func (t *tool) imageBuildCommand() *cobra.Command {
	var flags imageFlags
	command := &cobra.Command{
		Use:   "build",
		Short: "Build the images for a Kubernetes version",
		Long: `Build the node image slipway/node:<version> from Go modules and Debian packages, without an image
registry. Also build the images of the load balancer, slipway/haproxy, and of the pod network,
slipway.dev/network, if they are missing: clusters need them with any node image.

With --hosts, build the bundle for your own hosts instead: Kubernetes, containerd and the images, which the
management cluster sends to them. That needs neither root nor a container engine.

The first build of a minor version takes ten to twenty minutes on two cores, an unchanged one seconds.

The Debian packages come from the mirror in SLIPWAY_DEBIAN_MIRROR, else from this host's apt sources,
else from Debian's servers. For later security fixes, build again with --no-cache.`,
		Example: `  slipway image build --kubernetes-version ` + operations.DefaultVersion + `

  # for clusters with another node image
  slipway image build --load-balancer --network

  # for your own hosts
  slipway image build --hosts --architecture arm64`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if command.Flags().Changed("architecture") && !flags.hosts {
				return operations.UsageErrorf("--architecture needs --hosts; images for containers have the architecture of this machine")
			}
			flags.architecture = cmp.Or(flags.architecture, hostArchitecture(runtime.GOARCH))
			node := !flags.hosts && (!flags.loadBalancer && !flags.network || command.Flags().Changed("kubernetes-version"))
			return t.imageBuild(command.Context(), flags, node)
		},
	}
	f := command.Flags()
	f.BoolVar(&flags.loadBalancer, "load-balancer", false, "build only the image of the load balancer, unless --kubernetes-version is set")
	f.BoolVar(&flags.network, "network", false, "build only the image of the pod network, unless --kubernetes-version is set")
	f.BoolVar(&flags.hosts, "hosts", false, "build the bundle for hosts instead of the node image")
	f.Var(&flags.architecture, "architecture", "architecture of the hosts (default: that of this machine)")
	_ = command.RegisterFlagCompletionFunc("architecture", cobra.FixedCompletions(bundles.Architectures, cobra.ShellCompDirectiveNoFileComp))
	flags.from.addSourceFlag(command)
	flags.from.addFlags(command)
	f.BoolVar(&flags.noCache, "no-cache", false, "build everything again")
	addVersionFlag(command, &flags.version)
	return command
}

func (t *tool) imageBuild(ctx context.Context, flags imageFlags, node bool) error {
	version, err := operations.ParseKubernetesVersion(flags.version)
	if err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	options := flags.from.options(version, p)
	options.NoCache, options.Docker = flags.noCache, imageEngineHost("")
	tell := func(image buildenv.Image) { p.println("%s", builtImageText(image)) }
	if err := nodeimage.BuildAll(ctx, options, tell, imageBuilds(flags, node)...); err != nil {
		p.failed()
		return err
	}
	return nil
}

// imageBuilds returns the images to build. A node image needs the two others.
func imageBuilds(flags imageFlags, node bool) []nodeimage.Build {
	var builds []nodeimage.Build
	if node || flags.loadBalancer {
		builds = append(builds, nodeimage.BuildLoadBalancer)
	}
	if node || flags.network {
		builds = append(builds, nodeimage.BuildNetwork)
	}
	if node {
		builds = append(builds, nodeimage.BuildNode)
	}
	if flags.hosts {
		builds = append(builds, nodeimage.HostBundle(string(flags.architecture)))
	}
	return builds
}

func builtImageText(image buildenv.Image) string {
	how := "built"
	if image.Reused {
		how = "is up to date"
	}
	return fmt.Sprintf("%s %s: %d MB, bill of materials %s", image.Reference, how, image.Size/1_000_000, image.SBOM)
}

// listedImage is a row of slipway image list.
type listedImage struct {
	Name    string    `json:"name"`
	Present bool      `json:"present"`
	Size    int64     `json:"size,omitempty"` // in bytes
	Created time.Time `json:"created,omitzero"`
}

func (t *tool) imageListCommand() *cobra.Command {
	var output format
	var flags deliveryFlags
	command := &cobra.Command{
		Use:     "list",
		Short:   "List existing and buildable images, and bundles for hosts",
		Example: "  slipway image list\n  slipway image list --cluster demo",
		Args:    noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if flags.cluster != "" {
				return t.listLoadedImages(command.Context(), flags, output)
			}
			images, err := t.listImagesAndBundles(command.Context())
			if err != nil {
				return err
			}
			if output != formatTable {
				return output.print(t.out, images)
			}
			return writeTable(t.out, imageRows(images))
		},
	}
	output.addFlag(command)
	t.addClusterFlag(command, &flags, "list the images that were loaded into this cluster instead")
	return command
}

// builtRepositories lists the repositories of the images that slipway image build makes.
var builtRepositories = []string{nodeimage.NodeRepository, nodeimage.LoadBalancerRepository, nodeimage.NetworkRepository}

// listImagesAndBundles lists the bundles also without a container engine, which users of hosts do not need.
func (t *tool) listImagesAndBundles(ctx context.Context) ([]listedImage, error) {
	built, err := bundles.List("")
	if err != nil {
		t.printNote("cannot list bundles: %s", err)
	}
	images, err := listImages(ctx)
	if err != nil {
		if len(built) == 0 || ctx.Err() != nil {
			return nil, err
		}
		t.printNote("cannot list images for containers: %s", err)
	}
	for _, bundle := range built {
		images = append(images, listedImage{Name: nodeimage.HostBundleName(bundle.Version, bundle.Architecture), Present: true, Size: bundle.Size()})
	}
	return images, nil
}

func listImages(ctx context.Context) ([]listedImage, error) {
	api, err := oci.Connect(ctx, imageEngineHost(""))
	if err != nil {
		return nil, err
	}
	defer api.Close()
	asking, done := context.WithTimeout(ctx, answerTimeout)
	defer done()
	found, err := api.ImageList(asking, client.ImageListOptions{Filters: client.Filters{}.Add("reference", builtRepositories...)})
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, fmt.Errorf("list the images of the container engine at %s: %s", api.DaemonHost(), phrase.OneLine(operations.InnermostText(err)))
	}
	var images []listedImage
	for _, item := range found.Items {
		for _, name := range item.RepoTags {
			name = strings.TrimPrefix(name, "localhost/") // Podman's prefix for names without a registry
			repository, _, _ := strings.Cut(name, ":")
			if slices.Contains(builtRepositories, repository) {
				images = append(images, listedImage{Name: name, Present: true, Size: item.Size, Created: time.Unix(item.Created, 0).UTC()})
			}
		}
	}
	versions, err := catalog.Versions("")
	if err != nil && len(images) == 0 {
		return nil, errors.Join(errors.New("no image exists"), err)
	}
	return addBuildable(images, versions), nil
}

// addBuildable adds the images that can be built, and sorts the list.
func addBuildable(images []listedImage, versions []string) []listedImage {
	for _, version := range versions {
		name := nodeimage.NodeRepository + ":" + version
		if !slices.ContainsFunc(images, func(i listedImage) bool { return i.Name == name }) {
			images = append(images, listedImage{Name: name})
		}
	}
	slices.SortFunc(images, func(a, b listedImage) int { return strings.Compare(a.Name, b.Name) })
	return images
}

func imageRows(images []listedImage) [][]string {
	rows := [][]string{{"IMAGE", "SIZE", "STATE"}}
	for _, image := range images {
		state, size := "built", fmt.Sprintf("%d MB", image.Size/1_000_000)
		if !image.Present {
			size, state = "", "not built yet; slipway create cluster builds it"
		}
		rows = append(rows, []string{image.Name, size, state})
	}
	return rows
}
