// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/system/containerengine"
	"github.com/slipway-project/slipway/internal/system/reachability"
)

// ContentLabel is the image label with the hash of the image's inputs.
const ContentLabel = "slipway.dev/content"

// Engine is a connection to the Docker engine, or a compatible one, that stores the images.
type Engine struct {
	API     *client.Client
	DataDir string // the engine's data directory; empty if the engine runs on another host
	info    system.Info
}

func Open(ctx context.Context, host string) (Engine, error) {
	api, err := Connect(ctx, host)
	if err != nil {
		return Engine{}, err
	}
	info, err := api.Info(ctx, client.InfoOptions{})
	if err != nil {
		_ = api.Close()
		return Engine{}, fmt.Errorf("get information about the container engine at %s: %w", api.DaemonHost(), err)
	}
	e := Engine{API: api, info: info.Info}
	if strings.HasPrefix(api.DaemonHost(), "unix://") {
		if _, err := os.Stat(info.Info.DockerRootDir); err == nil {
			e.DataDir = info.Info.DockerRootDir
		}
	}
	return e, nil
}

// OpenForNodes refuses an engine that cannot run clusters, before their images are built.
func OpenForNodes(ctx context.Context, o buildenv.Options) (Engine, error) {
	e, err := Open(ctx, o.Docker)
	if err != nil {
		return Engine{}, err
	}
	warning, err := reachability.Check(ctx, e.API, e.info)
	if slices.Contains(e.info.SecurityOptions, "name=rootless") {
		err = fmt.Errorf("the container engine at %s is rootless, and cannot run nodes; set DOCKER_HOST to an engine that runs as root", e.API.DaemonHost())
	}
	if err != nil {
		e.Close()
		return Engine{}, err
	}
	if warning != "" {
		o.Noticef("%s", warning)
	}
	return e, nil
}

// Connect connects to the engine at host, else at DOCKER_HOST, else to the first that responds at a usual socket. The caller closes the client.
func Connect(ctx context.Context, host string) (*client.Client, error) {
	hosts, given := containerengine.Addresses(host)
	api, tried := firstAnswering(ctx, hosts)
	if api != nil {
		return api, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	next := "install your distribution's package of Docker Engine, start it (systemctl start docker, or run dockerd as root), make sure that this user can " +
		"access its socket, or set DOCKER_HOST to a Docker or Podman socket"
	if given {
		next = "start the engine at that address, make sure that this user can access it, or correct or unset DOCKER_HOST"
	}
	return nil, fmt.Errorf("no container engine answers (tried %s); %s", strings.Join(tried, "; "), next)
}

// firstAnswering returns a client for the first engine that responds. If none does, it returns nil and
// the error of each address.
func firstAnswering(ctx context.Context, hosts []string) (api *client.Client, tried []string) {
	for _, host := range hosts {
		api, _, err := containerengine.Dial(ctx, host)
		if err == nil {
			return api, nil
		}
		reason, _, _ := strings.Cut(strings.TrimSpace(err.Error()), "\n")
		tried = append(tried, host+": "+reason)
	}
	return nil, tried
}

func (e Engine) Close() { _ = e.API.Close() }

// Find returns an image and its content hash. It returns a zero Image if the engine does not have the
// reference.
func (e Engine) Find(ctx context.Context, reference string) (image buildenv.Image, content string, err error) {
	found, err := e.API.ImageInspect(ctx, reference)
	if errdefs.IsNotFound(err) {
		return buildenv.Image{}, "", nil
	}
	if err != nil {
		return buildenv.Image{}, "", fmt.Errorf("look up image %s: %w", reference, err)
	}
	if found.Config != nil {
		content = found.Config.Labels[ContentLabel]
	}
	return buildenv.Image{Reference: reference, ID: found.ID, Size: found.Size}, content, nil
}

// Load stores an image in the engine under the given references. layers are ordered from lowest to
// highest. The engine reuses layers that it already has.
func (e Engine) Load(ctx context.Context, references []string, config ImageConfig, created time.Time, layers []Layer) error {
	reader, writer := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := writeArchive(writer, references, config, created, layers)
		writer.CloseWithError(err)
		written <- err
	}()
	err := containerengine.Load(ctx, e.API, reader)
	_ = reader.Close() // always nil
	// The caller removes the layers next, and the client would report a full disk as a failed connection.
	if cause := <-written; cause != nil && !errors.Is(cause, io.ErrClosedPipe) {
		err = cause
	}
	if err != nil {
		return fmt.Errorf("load image %s: %w", references[0], err)
	}
	if config.Labels[ContentLabel] != "" { // the base is installed without the cache's lock, while another build may have yet to name its image
		e.removeDangling(ctx)
	}
	return nil
}

// removeDangling removes images of this package that have lost their references to newer images. The
// engine refuses to remove images that containers use; a later build tries again.
func (e Engine) removeDangling(ctx context.Context) {
	found, err := e.API.ImageList(ctx, client.ImageListOptions{
		Filters: client.Filters{}.Add("dangling", "true").Add("label", ContentLabel),
	})
	if err != nil {
		return // dangling images only cost disk space
	}
	for _, image := range found.Items {
		_, _ = e.API.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{PruneChildren: true})
	}
}
