// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/klauspost/compress/zstd"
	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/deploy/release"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// image is the image of the controllers.
type image struct {
	name string
	// The other fields are set if it is made from a program.
	tag, architecture, program string
}

// delivered returns the name if Slipway must bring the image to the nodes; else "".
func (i image) delivered() string {
	if i.tag == "" {
		return ""
	}
	return i.name
}

var notInTags = regexp.MustCompile(`[^A-Za-z0-9.-]`)

func (o Options) chooseImage(nodes []corev1.Node) (image, error) {
	if o.Image != "" {
		return image{name: o.Image}, nil
	}
	const remedy = "or push the controllers' image to a registry, and name it with --image"
	architecture, err := release.Architecture(o.Program)
	if err != nil {
		return image{}, fmt.Errorf("%w, %s", err, remedy)
	}
	for _, node := range nodes {
		if first, other := nodes[0].Status.NodeInfo.Architecture, node.Status.NodeInfo.Architecture; other != first {
			return image{}, fmt.Errorf("node %s is %s, and node %s is %s; use control planes of one architecture, %s", nodes[0].Name, first, node.Name, other, remedy)
		}
	}
	program := o.Program
	if len(nodes) > 0 && nodes[0].Status.NodeInfo.Architecture != architecture {
		other := nodes[0].Status.NodeInfo.Architecture
		if program, err = parts.AddedProgram(other, o.Version); err != nil {
			return image{}, fmt.Errorf("this program is for %s, and node %s is %s; %w, %s", architecture, nodes[0].Name, other, err, remedy)
		}
		architecture = other
	}
	hash := sha256.New()
	if err := copyFile(hash, program); err != nil {
		return image{}, err
	}
	// Builds from a checkout can have the same version.
	tag := fmt.Sprintf("%.60s-%.6x", notInTags.ReplaceAllString(o.Version, "_"), hash.Sum(nil))
	return image{name: release.ImageName + ":" + tag, tag: tag, architecture: architecture, program: program}, nil
}

// pack returns the archive of the image in the cache. A new one replaces the archives of other programs.
func (o Options) pack(i image) (bundles.File, error) {
	cache, err := bundles.CacheDir("")
	if err != nil {
		return bundles.File{}, err
	}
	if found, err := bundles.FindControllers(cache, i.name); !errors.Is(err, fs.ErrNotExist) {
		return found, err
	}
	o.Detail("making the image " + i.name)
	dir := bundles.ControllersDir(cache, i.name)
	if err := errors.Join(os.RemoveAll(filepath.Dir(dir)), os.MkdirAll(dir, 0o755)); err != nil {
		return bundles.File{}, fmt.Errorf("make the controllers' image: %w", err)
	}
	plain, err := release.WriteImage(release.Options{Version: i.tag, Programs: map[string]string{i.architecture: i.program}, Dir: dir})
	if err != nil {
		return bundles.File{}, err
	}
	if err := errors.Join(compress(plain), os.Remove(plain)); err != nil {
		return bundles.File{}, fmt.Errorf("make the controllers' image: %w", err)
	}
	return bundles.FindControllers(cache, i.name)
}

// compress writes a file in the form that the agent of hosts imports: with zstd, and named by its hash.
func compress(path string) error {
	file, err := os.Create(path + ".zst")
	if err != nil {
		return err
	}
	defer file.Close()
	hash := sha256.New()
	encoder, err := zstd.NewWriter(io.MultiWriter(file, hash), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}
	if err := errors.Join(copyFile(encoder, path), encoder.Close(), file.Sync()); err != nil {
		return err
	}
	return os.Rename(file.Name(), filepath.Join(filepath.Dir(path), fmt.Sprintf("%x", hash.Sum(nil))))
}

func copyFile(to io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(to, file)
	return err
}
