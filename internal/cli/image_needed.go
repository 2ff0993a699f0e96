// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// findEngineRecord returns the file that records the container engine of a management cluster. The last data directory
// with such a file is used: it is the one of the kubeconfig. Another management cluster ignores the file.
func findEngineRecord(homes []string) string {
	for _, home := range slices.Backward(homes) {
		path, err := datadir.EngineRecordPath(home)
		if err != nil {
			continue
		}
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// containerEngine returns the options to connect to the container engine of this management cluster.
func (m *managementCluster) containerEngine(flags targetFlags) containers.Options {
	options := containers.Options{ManagementID: m.id, RecordPath: findEngineRecord(kubeconfigHomes(flags.kubeconfig)), Logger: logr.Discard()}
	if m.id == "" { // only container names contain the id
		options.ManagementID, options.RecordPath = "unknown", ""
	}
	return options
}

// isLocal reports whether the management cluster runs on this machine.
func (m *managementCluster) isLocal() bool {
	if !platform.IsLinux() { // loopback leads to a tunnel or a virtual machine there
		return false
	}
	address, err := url.Parse(m.config.Host)
	if err != nil || m.config.ServerName != "" { // a teammate's kubeconfig, whose address can be a tunnel on loopback
		return false
	}
	ip := net.ParseIP(address.Hostname())
	own, _ := net.InterfaceAddrs() // slipway up --listen-address takes one of them
	return address.Hostname() == "localhost" || ip.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

func (t *tool) printNote(format string, values ...any) {
	fmt.Fprintln(t.err, "Note: "+indentFollowingLines(fmt.Sprintf(format, values...)))
}

// imageCheck checks that images exist before machines need them.
type imageCheck struct {
	names []string
	from  buildFlags
	// local is true if the management cluster runs on this machine, so that images built here reach its machines.
	local bool
	// dryRun is true if nothing is built.
	dryRun bool
}

// findMissingImages returns the images that the container engine does not have.
func findMissingImages(ctx context.Context, engine containers.Options, names []string) (missing []string, err error) {
	docker, err := containers.New(ctx, engine)
	if err != nil {
		return nil, err
	}
	defer docker.Close()
	for _, name := range names {
		image, err := docker.Image(ctx, name)
		if err != nil {
			return nil, err
		}
		if !image.Exists {
			missing = append(missing, name)
		}
	}
	return missing, nil
}

// findBuilds returns the missing and outdated images that must be built. An image that cannot be built here is an error. The
// engine can pull other images. If no engine answers here, the controllers may still reach one, so that is only a note.
func (c imageCheck) findBuilds(ctx context.Context, engine containers.Options, note func(string, ...any)) ([]machineimage.Build, error) {
	if !platform.IsLinux() {
		for _, name := range c.names {
			if build, ours := machineimage.FindBuild(name); ours {
				note("if the machine of the management cluster lacks image %s, run there: %s", name, build.Command)
			}
		}
		return nil, nil
	}
	missing, err := findMissingImages(ctx, engine, c.names)
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		for _, name := range c.names {
			if build, _ := machineimage.FindBuild(name); c.local && build.Version != "" && c.from.checkVersion(build.Version) != nil {
				return nil, errors.New(missingImageText(name, c.from))
			}
		}
		note("cannot check whether image %s exists: %s", strings.Join(c.names, " and "), err)
		return nil, nil
	}
	var builds []machineimage.Build
	for _, name := range missing {
		if canBePulled(name) {
			note("image %s is not on this machine; the first machine pulls it", name)
			continue
		}
		if !c.local && !c.dryRun {
			// The engine of a teammate's machine is not that of the management cluster.
			note("cannot check the container engine of a management cluster on another machine; here, %s", missingImageText(name, c.from))
			continue
		}
		build, known := machineimage.FindBuild(name)
		if !known || (build.Version != "" && c.from.checkVersion(build.Version) != nil) {
			return nil, errors.New(missingImageText(name, c.from))
		}
		builds = append(builds, build)
	}
	if c.local && !c.dryRun {
		for _, build := range machineimage.OutdatedImages(ctx, engine, c.names) {
			note("image %s is from an earlier version of Slipway, and is renewed; existing machines keep theirs", build.Name)
			builds = append(builds, build)
		}
	}
	// Node images come first: they install the base, which the load balancer's image needs too, while they compile.
	slices.SortStableFunc(builds, func(a, b machineimage.Build) int { return strings.Compare(b.Version, a.Version) })
	return builds, nil
}

// noteImages prints a note for images that are missing here. The manifests may be for another machine, so missing
// images are no error.
func (t *tool) noteImages(ctx context.Context, flags targetFlags, spec creation.Spec, from buildFlags) {
	if !platform.IsLinux() {
		return
	}
	engine := (&managementCluster{}).containerEngine(flags)
	missing, err := findMissingImages(ctx, engine, []string{spec.NodeImage()})
	if err != nil {
		return
	}
	for _, name := range missing {
		if !canBePulled(name) {
			t.printNote("%s", missingImageText(name, from))
		}
	}
}

// canBePulled is false for images that only slipway builds.
func canBePulled(image string) bool {
	_, ours := machineimage.FindBuild(image)
	return !ours && !strings.HasPrefix(strings.TrimPrefix(image, "docker.io/"), containers.NodeRepository+":")
}

// missingImageText explains how to get a missing image that only slipway builds.
func missingImageText(name string, from buildFlags) string {
	build, known := machineimage.FindBuild(name)
	if !known {
		return fmt.Sprintf("image %s does not exist; list the available images with: slipway image list", name)
	}
	if build.Version == "" {
		return fmt.Sprintf("image %s does not exist; build it with: %s", name, build.Command)
	}
	refused := from.checkVersion(build.Version)
	if refused == nil {
		return fmt.Sprintf("image %s does not exist; build it with: %s", name, build.Command)
	}
	cause := refused.Error()
	if ofVersion, ok := errors.AsType[*catalog.VersionError](refused); ok {
		cause = ofVersion.Cause
	}
	return fmt.Sprintf("image %s does not exist and cannot be built: %s", name, cause)
}

// hostImages returns the node images of planned machines, and for each image the first machine that needs it. It skips
// machines of other providers.
func hostImages(hosts []forecast.Host) (names []string, first map[string]forecast.Host) {
	first = map[string]forecast.Host{}
	for _, host := range hosts {
		path := nodeimages.Path(host.Object)
		if path == nil {
			continue
		}
		image, _, _ := unstructured.NestedString(host.Object.Object, path...)
		if image == "" {
			image = containers.NodeImage(host.Version)
		}
		if _, known := first[image]; !known {
			first[image] = host
			names = append(names, image)
		}
	}
	return names, first
}

// addImagesToForecast adds the machines that cannot start because their image is missing.
func addImagesToForecast(ctx context.Context, m *managementCluster, flags targetFlags, predicted *forecast.Forecast) {
	names, first := hostImages(predicted.Hosts)
	if len(names) == 0 {
		return
	}
	notChecked := func(cause string) {
		predicted.Notes = append(predicted.Notes, fmt.Sprintf("Did not check whether image %s exists: %s.", strings.Join(names, " and "), cause))
	}
	if !m.isLocal() {
		notChecked("the management cluster is not on this machine")
		return
	}
	missing, err := findMissingImages(ctx, m.containerEngine(flags), names)
	if err != nil {
		notChecked(phrase.OneLine(err.Error()))
		return
	}
	predicted.Pending = append(missingImageBlockers(missing, first), predicted.Pending...)
	markMissingImages(missing, predicted)
	for _, name := range missing {
		if canBePulled(name) {
			predicted.Notes = append(predicted.Notes, fmt.Sprintf("Image %s is not on this machine; the first machine pulls it, which this plan did not try.", name))
		}
	}
}

// markMissingImages adds the missing images to the results of clusters that need them.
func markMissingImages(missing []string, predicted *forecast.Forecast) {
	needed := map[types.NamespacedName][]string{}
	for _, host := range predicted.Hosts {
		names, _ := hostImages([]forecast.Host{host})
		cluster := types.NamespacedName{Namespace: host.Machine.Namespace, Name: host.Object.GetLabels()[clusterv1.ClusterNameLabel]}
		for _, name := range names {
			if slices.Contains(missing, name) && !slices.Contains(needed[cluster], name) && !canBePulled(name) {
				needed[cluster] = append(needed[cluster], name)
			}
		}
	}
	for i := range predicted.Summaries {
		if images := needed[predicted.Summaries[i].Cluster]; len(images) > 0 {
			predicted.Summaries[i].Settled = false
			predicted.Summaries[i].Text = fmt.Sprintf("blocked until image %s exists; then %s", strings.Join(images, " and "), predicted.Summaries[i].Text)
		}
	}
}

// missingImageBlockers returns a blocked machine for each missing image.
func missingImageBlockers(missing []string, first map[string]forecast.Host) []forecast.PendingObject {
	var open []forecast.PendingObject
	for _, name := range missing {
		if !canBePulled(name) {
			open = append(open, forecast.PendingObject{
				Object: "Machine " + first[name].Machine.String(), Outcome: "Blocked", Reason: "ImageNotAvailable", Message: missingImageText(name, buildFlags{}),
			})
		}
	}
	return open
}
