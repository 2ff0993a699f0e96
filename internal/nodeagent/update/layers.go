// SPDX-License-Identifier: Apache-2.0

package update

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	stagedStore = staged + "/var/lib/containerd"
	stagedBlobs = stagedStore + "/io.containerd.content.v1.content/blobs"
	stagedRun   = "/run/slipway/update"
	// stagedSocket is that of a second containerd, which reads the staged store.
	stagedSocket = stagedRun + "/containerd.sock"
	stagedConfig = `version = 2
imports = ["` + stagedRun + `/none/*.toml"]
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
  "io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]`
	keepLabel = "containerd.io/gc.root"
	// scratch is the name of a temporary snapshot.
	scratch = "slipway-update"
)

// stageImages brings the layers of a node image or bundle into the node's containerd. Those have a store with unpacked layers and no
// archives. The files of each layer become a snapshot of the same name, which needs no hashing.
func (u *update) stageImages() {
	for _, link := range u.Tree.Glob(stagedStore + "/*.overlayfs/snapshots/*") {
		if target, err := os.Readlink(u.Tree.At(link)); err == nil && !undo.Within(target, attempt) {
			u.Do(func() error { return u.Tree.Link(link, staged+target) })
		}
	}
	u.Remove(stagedRun)
	u.Store(stagedRun+"/config.toml", stagedConfig)
	program := node.LookPath(u.Tree, staged+"/opt/slipway-host/bin:"+staged+"/usr/local/bin", "containerd")
	if unix.Access(u.Tree.At(program), unix.X_OK) != nil { // /var may forbid programs
		program = "containerd"
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	ended := make(chan error, 1)
	go func() {
		_, err := u.Exec(ctx, nil, program, "--config="+stagedRun+"/config.toml", "--root="+stagedStore, "--state="+stagedRun+"/state", "--address="+stagedSocket)
		ended <- err
	}()
	for u.OK() && len(ended) == 0 && !u.Has(stagedSocket) {
		u.Sleep(50 * time.Millisecond)
	}
	works := len(ended) == 0
	if works {
		u.copyLayers()
		u.Store(stagedImages, u.Ctr("--address="+stagedSocket, "images", "list"))
		u.writeArchive(parseImages(u.Get(stagedImages))) // it finds a missing manifest before any change
	}
	cancel()
	exitErr := <-ended
	if !works {
		u.Failf("the new containerd cannot read its images: %w", exitErr)
	}
	u.Remove(stagedRun)
}

// parents reads the list of snapshots.
func parents(list string) map[string]string {
	found := map[string]string{}
	for line := range strings.Lines(list) {
		if words := strings.Fields(line); len(words) > 1 && strings.HasPrefix(words[0], "sha256:") {
			found[words[0]] = strings.Join(words[1:len(words)-1], "")
		}
	}
	return found
}

func (u *update) copyLayers() {
	layers := parents(u.Ctr("--address="+stagedSocket, "snapshots", "list"))
	if len(layers) == 0 {
		u.Failf("the node image has no unpacked images; use one of slipway image build, or replace the machines")
	}
	// containerd may be about to collect the layers of a canceled attempt. ctr gives new snapshots this label by itself.
	for layer := range layers {
		u.Add(heldLayers, layer)
		u.Aside().Ctr("snapshots", "label", layer, keepLabel+"="+scratch)
	}
	present := parents(u.Ctr("snapshots", "list"))
	var ensure func(layer string)
	ensure = func(layer string) {
		if _, found := present[layer]; !found && layer != "" {
			present[layer] = layers[layer]
			ensure(layers[layer])
			u.copyLayer(layer, layers[layer])
		}
	}
	for layer := range layers {
		ensure(layer)
	}
}

var layerFolders = regexp.MustCompile(`"(?:upperdir=|lowerdir=|Source": ")(/[^"]*)`)

// openSnapshot creates the scratch snapshot on a parent, and returns the folders of its layers from the top.
func openSnapshot(n *node.Node, verb, parent string, flags ...string) (folders []string) {
	n.Aside().Ctr(append(flags, "snapshots", "remove", scratch)...)
	for _, found := range layerFolders.FindAllStringSubmatch(n.Ctr(append(flags, "snapshots", verb, "--mounts", scratch, parent)...), -1) {
		folders = append(folders, strings.Split(found[1], ":")...)
	}
	if len(folders) == 0 || !n.Is(folders[0], fs.ModeDir) {
		n.Failf("containerd names no folder for the layer %s; it must use the snapshotter overlayfs", parent)
	}
	return folders
}

func (u *update) copyLayer(layer, parent string) {
	from, to := openSnapshot(u.Node, "view", layer, "--address="+stagedSocket), openSnapshot(u.Node, "prepare", parent)
	if !u.OK() {
		return
	}
	linked := u.Aside()
	linked.Run("cp", "-al", from[0]+"/.", to[0])
	if !linked.OK() {
		u.RunWithin(5*time.Minute, nil, "cp", "-a", "--remove-destination", from[0]+"/.", to[0])
	}
	u.SyncFileSystem(to[0])
	u.Ctr("snapshots", "commit", layer, scratch)
}

// unpacked returns the folders of an image's layers from the top, and the image's environment.
func unpacked(n *node.Node, digest string) (folders, env []string) {
	var blob struct {
		Manifests []struct {
			Digest   string
			Platform struct{ OS, Architecture string }
		}
		Config struct {
			Digest string
			Env    []string
		}
		RootFS struct {
			Layers []string `json:"diff_ids"`
		}
	}
	text := n.Get(stagedBlob(digest))
	if text == "" {
		text = n.Ctr("content", "get", digest)
	}
	n.Fail(json.Unmarshal([]byte(text), &blob))
	for _, manifest := range blob.Manifests {
		if manifest.Platform.OS == "linux" && manifest.Platform.Architecture == runtime.GOARCH {
			return unpacked(n, manifest.Digest)
		}
	}
	if blob.Config.Digest != "" {
		return unpacked(n, blob.Config.Digest)
	}
	chain := ""
	for i, layer := range blob.RootFS.Layers {
		chain = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(chain+" "+layer)))
		if i == 0 {
			chain = layer
		}
	}
	defer n.Aside().Ctr("snapshots", "remove", scratch)
	return openSnapshot(n, "view", chain), blob.Config.Env
}

func stagedBlob(digest string) string {
	return stagedBlobs + "/" + strings.Replace(digest, ":", "/", 1)
}
