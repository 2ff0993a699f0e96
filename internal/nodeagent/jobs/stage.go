// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const stageFolder = stateFolder + "/update/new"

// Stage prepares an update in place, and changes nothing that runs. The folder image gets the files that Install would write for
// an uploaded agent and archive. The folder originals gets some paths as they were before the bootstrap.
func (h *Host) Stage(input io.Reader) error {
	var request struct {
		Agent, Archive string
		Originals      []string
		Kept           []keptPart
		// Spare asks for the files of a repair instead, and leaves an update alone.
		Spare bool
	}
	if err := json.NewDecoder(io.LimitReader(input, 32<<20)).Decode(&request); err != nil {
		return fmt.Errorf("read the request: %w", err)
	}
	return h.locked(func() error {
		s, err := h.settings()
		if err != nil {
			return err
		}
		r, err := h.openRecord(s)
		if err != nil {
			return err
		}
		if request.Spare {
			spare := undo.Tree{Root: h.tree.At(protocol.SpareFolder)}
			return inOrder(
				func() error { return h.tree.Remove(protocol.SpareComplete) },
				func() error { return os.RemoveAll(spare.Root) },
				func() error { return h.stageImage(r, s, spare, request.Agent, request.Archive, request.Kept) },
				func() error { return h.sync(protocol.SpareFolder) },
				func() error { return h.tree.Commit(protocol.SpareComplete, strings.NewReader("")) },
			)
		}
		image, originals := undo.Tree{Root: h.tree.At(stageFolder + "/image")}, undo.Tree{Root: h.tree.At(stageFolder + "/originals")}
		for _, tree := range []undo.Tree{image, originals} {
			if err := os.RemoveAll(tree.Root); err != nil {
				return err
			}
		}
		if request.Archive == "" {
			image = h.tree
		} else if err := h.stageImage(r, s, image, request.Agent, request.Archive, request.Kept); err != nil {
			return err
		}
		installed := configuration(s, strings.TrimSpace(image.Text(programFolder+"/pause-image")))
		for _, path := range request.Originals {
			path = filepath.Clean("/" + path)
			if content, found := installed[path]; found {
				err = originals.Write(path, content)
			} else {
				err = r.Files.CopyOriginal(h.tree, path, originals)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func (h *Host) stageImage(r *record, s settings, image undo.Tree, agent, archive string, kept []keptPart) error {
	if _, err := h.verifyUpload(agent); err != nil {
		return err
	}
	staged := &Host{tree: image, system: h.system}
	if err := h.unpackUpload(archive, staged, kept...); err != nil {
		return err
	}
	files, links, err := staged.installedFiles(s)
	if err != nil {
		return err
	}
	paths := slices.Concat(slices.Sorted(maps.Keys(files)), slices.Sorted(maps.Keys(links)))
	return inOrder(
		func() error { return r.Files.Add(h.tree, undo.Replaced, slices.Concat(programPaths, paths)...) },
		func() error { return h.saveRecord(r) },
		func() error { return staged.writeAll(paths, files, links) },
		func() error {
			return os.Link(h.tree.At(uploadFolder+"/"+agent), image.At(programFolder+"/slipway-host"))
		},
		func() error { return os.Chmod(image.At(programFolder+"/slipway-host"), 0o755) },
		func() error { return h.tree.Remove(uploadFolder + "/" + archive) },
	)
}
