// SPDX-License-Identifier: Apache-2.0

// Command imagestore writes a containerd root directory that contains unpacked images, so that a node's
// containerd has them when it starts. It uses containerd's own metadata, content and overlayfs snapshot
// packages in the node's version. It neither starts a daemon nor mounts file systems.
//
// It reads a JSON specification (type specification) from standard input.
//
// Layers are directories. Their files are hard-linked into the snapshots. Large snapshots are outside
// containerd's root, because the root is on a volume to which the container engine copies every file
// for every node, while they can remain in the read-only node image. The store has only
// manifests and configurations, no layer archives: containerd does not read archives after unpacking
// them, and can be configured to delete them (discard_unpacked_layers). Such images run, but nodes cannot
// export them; this program can.
package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
)

// specification defines the images and their location.
type specification struct {
	// Root is the containerd root directory to create on this host.
	Root string `json:"root"`
	// SnapshotsDir is the directory on this host for the snapshots' files. It must be on the same file
	// system as the layers.
	SnapshotsDir string `json:"snapshotsDir"`
	// SnapshotsPath is the path of SnapshotsDir on the node.
	SnapshotsPath string `json:"snapshotsPath"`
	// Architecture is that of the images' programs. Defaults to that of this program.
	Architecture string `json:"architecture,omitempty"`
	// Images are the images to write, in order.
	Images []imageSpecification `json:"images"`
	// Export requests an archive of some of the images. Optional.
	Export *exportSpecification `json:"export,omitempty"`
}

// imageSpecification defines one image.
type imageSpecification struct {
	// Name is the full reference, for example registry.k8s.io/pause:3.10.2.
	Name string `json:"name"`
	// Layers are the directories of the layers, lowest first.
	Layers     []string `json:"layers"`
	Entrypoint []string `json:"entrypoint"`
	// User is "uid:gid". Defaults to root.
	User string `json:"user,omitempty"`
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "imagestore:", err)
		os.Exit(1)
	}
}

func run() error {
	var spec specification
	decoder := json.NewDecoder(os.Stdin)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&spec); err != nil {
		return fmt.Errorf("read specification: %w", err)
	}
	if spec.Root == "" || spec.SnapshotsDir == "" || spec.SnapshotsPath == "" || len(spec.Images) == 0 {
		return fmt.Errorf("read specification: root, snapshotsDir, snapshotsPath and images are required")
	}
	store, err := openStore(spec.Root)
	if err != nil {
		return err
	}
	for _, image := range spec.Images {
		if err := store.add(image, cmp.Or(spec.Architecture, runtime.GOARCH)); err != nil {
			return fmt.Errorf("add image %s: %w", image.Name, err)
		}
	}
	if spec.Export != nil {
		if err := store.export(*spec.Export); err != nil {
			return fmt.Errorf("export images: %w", err)
		}
	}
	if err := store.close(); err != nil {
		return err
	}
	return moveSnapshots(spec)
}
