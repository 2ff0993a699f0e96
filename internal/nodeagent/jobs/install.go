// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// Install installs the programs, images and units of a node, and starts containerd and the endpoint's agent.
func (h *Host) Install() error {
	return h.job("install", "install", func() error {
		if h.isDone("install") { // a second run must not undo the bootstrap's files, a stop or a handover
			return nil
		}
		s, err := h.settings()
		if err != nil {
			return err
		}
		if c := s.endpoint(); c != nil {
			if err := h.system.checkEndpoint(*c); err != nil {
				return advice{err, "Use the host's address in the endpoint's network, or a load balancer as the endpoint."}
			}
		}
		r, err := h.openRecord(s)
		if err != nil {
			return err
		}
		return inOrder(
			func() error { return h.installArchive(r, s) },
			func() error { return h.configure(r, s) },
			func() error { return h.prepareKernel(r, s) },
			func() error { return h.relabelInstalled(r) },
			func() error { return h.sync(r.Files.Names(h.tree, true)...) },
			h.notePrograms,
			func() error { return h.systemctl("daemon-reload") },
			func() error { return h.startUnits(s) },
			func() error { return h.tree.Remove(uploadFolder + "/" + s.Archive) },
		)
	})
}

func (h *Host) installArchive(r *record, s settings) error {
	if r.Unpacked != "" && r.Unpacked == s.Archive {
		return nil
	}
	if old := slices.DeleteFunc(r.Files.Had(h.tree, storeFolder), isLostAndFound); len(old) > 0 {
		return advice{fmt.Errorf("%s contains %s of another containerd", storeFolder, old[0]), "Empty that folder, and release the host."}
	}
	size, err := h.uploadSize(s.Archive)
	if err != nil {
		return err
	}
	started := r.Unpacked != "" // with another archive, before Slipway was updated
	r.Unpacked = ""
	return inOrder(
		func() error { return r.Files.Add(h.tree, undo.Replaced, unpackedPaths...) },
		func() error {
			if started {
				return h.stopUnits(containerdUnit)
			}
			return nil
		},
		func() error { return h.saveRecord(r) },
		h.removeUnpacked,
		func() error { return h.checkSpace(programFolder, size*expansion) },
		func() error { return h.checkSpace(storeFolder, size/2) },
		func() error {
			hadStore := h.tree.Exists(storeFolder)
			err := h.unpackUpload(s.Archive, h)
			if err == nil {
				return nil
			}
			if err = errors.Join(err, h.removeUnpacked()); !hadStore { // the disk may be full
				err = errors.Join(err, h.tree.Remove(storeFolder))
			}
			return err
		},
		// The upload need not reach the disk. After a crash before the next record, the controllers send it again.
		func() error { return h.tree.Remove(uploadFolder + "/" + s.Archive) },
		func() error { return h.sync(programFolder, storeFolder) },
		func() error { r.Unpacked = s.Archive; return h.saveRecord(r) },
	)
}

var unpackedPaths = slices.Concat(programPaths, []string{programFolder + unverified})

func isLostAndFound(path string) bool { return filepath.Base(path) == "lost+found" }

// removeUnpacked removes the files of an interrupted run.
func (h *Host) removeUnpacked() error {
	mounts, err := h.tree.Mounts()
	if err != nil {
		return err
	}
	for _, path := range slices.Concat(unpackedPaths, slices.DeleteFunc(h.tree.Glob(storeFolder+"/*"), isLostAndFound)) {
		err = errors.Join(err, h.tree.RemoveAll(filepath.Join(h.tree.Resolve(filepath.Dir(path)), filepath.Base(path)), mounts))
	}
	return err
}

// configure writes the configuration, links the programs, and enables the units.
func (h *Host) configure(r *record, s settings) error {
	files, links, err := h.installedFiles(s)
	if err != nil {
		return err
	}
	paths := slices.Concat(slices.Sorted(maps.Keys(files)), slices.Sorted(maps.Keys(links)))
	if err := r.Files.Add(h.tree, undo.Replaced, paths...); err != nil {
		return err
	}
	if err := h.saveRecord(r); err != nil {
		return err
	}
	if err := inOrder(func() error { return h.writeAll(paths, files, links) }, func() error { return h.note(paths...) }); err != nil {
		return err
	}
	// The kubelet of a worker logs an error every second without this folder.
	return os.MkdirAll(h.tree.At(filepath.Dir(apiServerManifest)), 0o755)
}

// note adds paths to the record that inspections compare with the host.
func (h *Host) note(paths ...string) error {
	n := h.asNode()
	installed.Note(n, paths...)
	return n.Err
}

// notePrograms completes the record. The unpacked layers of images belong to containerd.
func (h *Host) notePrograms() error {
	n := h.asNode()
	installed.Note(n, append(slices.DeleteFunc(slices.Clone(programPaths), func(path string) bool { return path == layerFolder }), protocol.HostAgent)...)
	installed.Complete(n)
	return n.Err
}

// installedFiles returns the content of files and the targets of links for the unpacked archive.
func (h *Host) installedFiles(s settings) (files, links map[string]string, err error) {
	pauseImage := strings.TrimSpace(h.tree.Text(programFolder + "/pause-image"))
	if pauseImage == "" {
		return nil, nil, advice{errors.New("the node archive names no pause image"), `Run "slipway image build --hosts" again.`}
	}
	files, links = configuration(s, pauseImage), map[string]string{}
	if h.tree.Exists("/etc/needrestart/conf.d") {
		files["/etc/needrestart/conf.d/slipway.conf"] = needrestartConfig
	}
	for from, to := range map[string]string{binFolder: "/usr/local/bin", programFolder + "/cni": pluginFolder} {
		for _, program := range h.tree.Glob(from + "/*") {
			links[to+"/"+filepath.Base(program)] = program
		}
	}
	for path := range files {
		if filepath.Dir(path) == unitFolder {
			links[wantsFolder+"/"+filepath.Base(path)] = path
		}
	}
	return files, links, nil
}

func (h *Host) writeAll(paths []string, files, links map[string]string) error {
	for _, path := range paths {
		var err error
		if target, isLink := links[path]; isLink && filepath.Dir(path) == pluginFolder {
			// Multus and others mount this folder into their containers, where a symbolic link would lead nowhere.
			err = h.tree.PlaceProgram(path, target)
		} else if isLink {
			err = h.tree.Link(path, target)
		} else {
			err = h.tree.Write(path, files[path])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *Host) relabelInstalled(r *record) error {
	// The programs come last, because they share their files with the snapshots and need the label of programs.
	folders := []string{"-R", "-i", programFolder, storeFolder, "/etc/kubernetes", "/etc/containerd", "/opt/cni", unitFolder + "/kubelet.service.d"}
	return h.relabel(slices.Concat(folders, r.Files.Names(h.tree, false), []string{binFolder}))
}

func (h *Host) startUnits(s settings) error {
	units := []string{"start", containerdUnit}
	if s.Endpoint != nil {
		units = append(units, endpointUnit)
	}
	if err := h.systemctl(units...); err != nil {
		return advice{err, `See "journalctl -u containerd" on the host, and remove the cause.`}
	}
	return nil
}

var versionName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.+_-]{0,127}$`)

// Import imports the images of an add-on archive. They are pinned, because the host has no registry to get them again.
func (h *Host) Import(sum, version string) error {
	marker := "images-" + version
	return h.job("import", marker, func() error {
		if !versionName.MatchString(version) || !checksum.MatchString(sum) {
			return fmt.Errorf("%q and %q are not a SHA-256 checksum and a version", sum, version)
		}
		removeUpload := func() error { return h.tree.Remove(uploadFolder + "/" + sum) }
		if h.isDone(marker) {
			return removeUpload()
		}
		size, err := h.verifyUpload(sum) // first, because an import cannot be taken back
		if err != nil {
			return err
		}
		ctr := func(content io.Reader) error {
			return h.system.run(content, binFolder+"/ctr", "--namespace=k8s.io", "images", "import", "--local",
				"--label=io.cri-containerd.pinned=pinned", "--label=io.cri-containerd.image=managed", "-")
		}
		return inOrder(
			func() error { return h.checkSpace(storeFolder, 2*size*expansion) }, // containerd keeps layers both packed and unpacked
			func() error { return h.startUnits(settings{}) },
			func() error { return h.readUpload(sum, ctr) },
			func() error { return h.sync(storeFolder) },
			func() error { return h.markDone(marker) }, // before the upload is gone
			removeUpload,
		)
	})
}
