// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
)

// installLabel is the label of the container that installs the base, and of its image. Its value is the
// owner.
const installLabel = "slipway.dev/installs-base-for"

// baseOwner identifies a cache. The holder of the lock of its bases owns all containers and images with this label.
func baseOwner(cache string) string {
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	return host + ":" + cache
}

// baseInstaller installs packages in a container. It uses only the engine's API, so the engine can run
// on another host.
type baseInstaller struct {
	engine oci.Engine
	owner  string
	work   string // a directory for temporary files
}

// install returns the file system with the packages of a node.
func (i baseInstaller) install(ctx context.Context, sets packageSets) (*exportedTree, error) {
	// A killed build may have left a container and an image.
	if err := i.remove(ctx); err != nil {
		return nil, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		_ = i.remove(ctx) // the next build tries again
	}()
	l := oci.Layer{Path: filepath.Join(i.work, "install.tar"), Origin: "Debian packages"}
	if err := writeInstallLayer(ctx, sets, l.Path); err != nil {
		return nil, err
	}
	reference := fmt.Sprintf("slipway/base:installing-%.12s", buildenv.NewHash(i.owner).Sum())
	labels := map[string]string{installLabel: i.owner}
	if err := i.engine.Load(ctx, []string{reference}, oci.ImageConfig{Labels: labels}, time.Now(), []oci.Layer{l}); err != nil {
		return nil, err
	}
	if err := os.Remove(l.Path); err != nil {
		return nil, err
	}
	created, err := i.engine.API.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: &container.Config{
			Image: reference, Entrypoint: []string{"/" + installScript}, User: "0:0", Labels: labels,
		},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return nil, fmt.Errorf("create container: %w", err)
	}
	if err := i.run(ctx, created.ID); err != nil {
		return nil, err
	}
	return i.export(ctx, created.ID)
}

// run runs the container to its end.
func (i baseInstaller) run(ctx context.Context, id string) error {
	wait := i.engine.API.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	if _, err := i.engine.API.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		return fmt.Errorf("start container: %w", err)
	}
	select {
	case result := <-wait.Result:
		if result.StatusCode == 0 {
			return nil
		}
		return fmt.Errorf("the installation ended with exit code %d:\n%s", result.StatusCode, i.log(ctx, id))
	case err := <-wait.Error:
		return fmt.Errorf("wait for container: %w", err)
	}
}

// log returns the end of the installation's output.
func (i baseInstaller) log(ctx context.Context, id string) string {
	found, err := i.engine.API.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: "/" + installDir + "/log"})
	if err != nil {
		return "its output cannot be read: " + err.Error()
	}
	defer found.Content.Close()
	archive := tar.NewReader(found.Content)
	var tail gobuild.TailWriter
	if _, err := archive.Next(); err == nil {
		_, _ = io.Copy(&tail, archive)
	}
	return tail.String()
}

func (i baseInstaller) export(ctx context.Context, id string) (*exportedTree, error) {
	content, err := i.engine.API.ContainerExport(ctx, id, client.ContainerExportOptions{})
	if err != nil {
		return nil, fmt.Errorf("export container: %w", err)
	}
	defer content.Close()
	file, err := os.Create(filepath.Join(i.work, "export.tar"))
	if err != nil {
		return nil, fmt.Errorf("export container: %w", err)
	}
	if _, err := io.Copy(file, content); err != nil {
		return nil, errors.Join(fmt.Errorf("export container: %w", err), file.Close())
	}
	tree, err := readExport(file)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("export container: %w", err), file.Close())
	}
	return tree, nil
}

// remove removes the owner's containers and images.
func (i baseInstaller) remove(ctx context.Context) error {
	mine := client.Filters{}.Add("label", installLabel+"="+i.owner)
	containers, err := i.engine.API.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: mine})
	if err != nil {
		return fmt.Errorf("list containers of earlier builds: %w", err)
	}
	for _, c := range containers.Items {
		if _, err := i.engine.API.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}); err != nil {
			return fmt.Errorf("remove container %s of an earlier build: %w", strings.Join(c.Names, " "), err)
		}
	}
	images, err := i.engine.API.ImageList(ctx, client.ImageListOptions{Filters: mine})
	if err != nil {
		return fmt.Errorf("list images of earlier builds: %w", err)
	}
	for _, image := range images.Items {
		if _, err := i.engine.API.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{Force: true, PruneChildren: true}); err != nil {
			return fmt.Errorf("remove image %s of an earlier build: %w", image.ID, err)
		}
	}
	return nil
}
