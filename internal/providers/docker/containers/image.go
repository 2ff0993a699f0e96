// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/internal/system/containerengine"
)

const (
	// NodeRepository and LoadBalancerRepository are the repositories of images built by "slipway image build".
	NodeRepository         = "slipway/node"
	LoadBalancerRepository = "slipway/haproxy"
	// DefaultLoadBalancerImage is used for DockerClusters that name no image.
	DefaultLoadBalancerImage = LoadBalancerRepository + ":latest"

	// localNodeRepositories is the prefix of images that are built locally and run inside nodes.
	localNodeRepositories = "slipway.dev/"

	// pullResponseTimeout limits the time to a registry's first response, pullStallTimeout a pull without progress,
	// and pullTimeout the whole pull.
	pullResponseTimeout = 10 * time.Second
	pullStallTimeout    = 60 * time.Second
	pullTimeout         = 10 * time.Minute
)

// Image describes an image on the engine's host.
type Image struct {
	Exists bool
	ID     string
	Labels map[string]string

	entrypoint, command []string
	size                int64
}

// NodeImage returns the default node image for a Kubernetes version such as "v1.37.1".
func NodeImage(version string) string {
	return NodeRepository + ":" + strings.ReplaceAll(version, "+", "_")
}

// LoadBalancerImage returns the load balancer image for the repository and tag of a DockerCluster. As in upstream's
// field, the image in the repository is called "haproxy": "kindest" and "v1" give "kindest/haproxy:v1".
func LoadBalancerImage(repository, tag string) string {
	name := LoadBalancerRepository
	if repository != "" {
		name = strings.TrimSuffix(repository, "/") + "/haproxy"
	}
	if tag == "" {
		tag = "latest"
	}
	return name + ":" + tag
}

// Image reads an image of the engine's host.
func (c *Client) Image(ctx context.Context, name string) (Image, error) {
	if _, err := reference.ParseNormalizedNamed(name); err != nil {
		return Image{}, fmt.Errorf("image %q is not a valid image name (%w): correct it", name, err)
	}
	var result client.ImageInspectResult
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		result, err = c.api.ImageInspect(ctx, name)
		return err
	})
	if isNotFound(err) {
		return Image{}, nil
	}
	if err != nil {
		return Image{}, fmt.Errorf("read image %s: %w", name, err)
	}
	image := Image{Exists: true, ID: result.ID, size: result.Size}
	if result.Config != nil {
		image.entrypoint, image.command, image.Labels = result.Config.Entrypoint, result.Config.Cmd, result.Config.Labels
	}
	return image, nil
}

// EnsureImage pulls an image if it is missing on the engine's host. It never pulls images of our own repositories:
// they are built locally, and a public registry could serve another image under that name. It returns
// *MissingImageError, within seconds if no registry answers.
func (c *Client) EnsureImage(ctx context.Context, name string) (Image, error) {
	image, err := c.Image(ctx, name)
	if err != nil || image.Exists {
		return image, err
	}
	if next, own := buildHint(name); own {
		return Image{}, &MissingImageError{Image: name, Hint: next}
	}
	if err := c.pull(ctx, name); err != nil {
		if ctx.Err() != nil {
			return Image{}, fmt.Errorf("pull image %s: %w", name, ctx.Err())
		}
		return Image{}, &MissingImageError{Image: name, Cause: err, Hint: "load it there (docker load), correct the image's name, or use an image made by slipway image build"}
	}
	return c.Image(ctx, name)
}

// PreflightImage returns *MissingImageError if an image that must be built locally is missing on the engine's host.
// Other images are pulled on demand. ActionImage reports when an image has arrived.
func (c *Client) PreflightImage(ctx context.Context, name string) error {
	next, own := buildHint(name)
	if !own {
		return nil
	}
	image, err := c.Image(ctx, name)
	if err == nil && !image.Exists {
		err = &MissingImageError{Image: name, Hint: next}
	}
	return err
}

// buildHint returns the command that builds an image; own is false for images that are not built locally.
func buildHint(name string) (next string, own bool) {
	if !policy.BuiltLocally(name) {
		return "", false
	}
	if strings.HasPrefix(name, localNodeRepositories) {
		return "build it with: slipway image build --network", true
	}
	short := strings.TrimPrefix(strings.TrimPrefix(name, "index."), "docker.io/")
	if version, isNode := strings.CutPrefix(short, NodeRepository+":"); isNode {
		return "build it with: slipway image build --kubernetes-version " + strings.ReplaceAll(version, "_", "+"), true
	}
	return "build it with: slipway image build", true
}

// pull downloads an image and gives up if the registry stalls.
func (c *Client) pull(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()
	silent := errors.New("the registry does not answer")
	ctx, giveUp := context.WithCancelCause(ctx)
	watchdog := time.AfterFunc(pullResponseTimeout, func() { giveUp(silent) })
	defer watchdog.Stop()
	stream, err := c.api.ImagePull(ctx, name, client.ImagePullOptions{})
	if err != nil {
		return firstCause(ctx, err)
	}
	defer stream.Close()
	for message, err := range stream.JSONMessages(ctx) {
		if err != nil {
			return firstCause(ctx, err)
		}
		if message.Error != nil {
			return errors.New(firstLine(message.Error.Message))
		}
		watchdog.Reset(pullStallTimeout)
	}
	return firstCause(ctx, nil)
}

// LoadArchive adds the images of an archive to the engine.
func (c *Client) LoadArchive(ctx context.Context, archive io.Reader) error {
	return c.callEngine(ctx, c.timeouts.load, func(ctx context.Context) error { return withHint(containerengine.Load(ctx, c.api, archive)) })
}

// firstCause prefers the context's cause over the resulting call error.
func firstCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	if err != nil {
		return errors.New(firstLine(err.Error()))
	}
	return nil
}
