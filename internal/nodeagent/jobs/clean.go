// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	namespaceFolder = "/run/netns"
	volumeFolder    = protocol.VolumeFolder
)

// Stop stops and disables Kubernetes on the host, and keeps its data.
func (h *Host) Stop() error {
	return h.job("stop", "stop", func() error {
		if !h.tree.Exists(recordFile) { // units with these names are not the agent's
			return nil
		}
		return h.stop()
	})
}

func (h *Host) stop() error {
	// An installation that ended early has not replaced the host's own units, if it has any.
	var units []string
	for _, unit := range []string{endpointUnit, kubeletUnit, containerdUnit} {
		if h.isDone("install") || strings.Contains(h.tree.Text(unitFolder+"/"+unit), programFolder) {
			units = append(units, unit)
			if err := h.tree.Remove(wantsFolder + "/" + unit); err != nil {
				return err
			}
		}
	}
	// Stopping the bootstrap ends only its script, not the command that the script waits for. The unit may not exist.
	_ = h.systemctl("kill", "--signal=KILL", bootstrapUnit)
	return inOrder(
		func() error { return h.stopUnits(append([]string{bootstrapUnit, bootCommandsUnit}, units...)...) },
		func() error {
			if s, err := h.settings(); err == nil && s.Endpoint != nil { // otherwise an address expires by itself
				return h.system.dropEndpoint(*s.endpoint())
			}
			return nil
		},
		h.killContainers,
		func() error { return h.sync(wantsFolder) },
	)
}

// Clean returns the host to its recorded state.
func (h *Host) Clean() error {
	return h.job("clean", "clean", func() error {
		r, err := h.loadRecord()
		if err == nil && r != nil {
			err = h.restore(r)
		}
		if err != nil {
			return err
		}
		// Without the record, a second run leaves later changes alone.
		for _, path := range append(h.tree.Glob(doneFolder+"/images-*"), doneFolder+"/install", recordFile, copiesFolder, uploadFolder, retiredFile) {
			if err := h.tree.RemoveAll(path, nil); err != nil {
				return err
			}
		}
		return nil
	})
}

func (h *Host) restore(r *record) error {
	namespaces := slices.DeleteFunc(h.tree.Glob(namespaceFolder+"/cni-*"), func(path string) bool { return slices.Contains(r.Namespaces, path) })
	changed := r.Files.Names(h.tree, true)
	return inOrder(
		h.stop,
		h.removeEtcdData,
		h.removeVolumes,
		func() error { return h.stopUnits(protocol.APIUnit) }, // it would write its rules again
		func() error { return h.system.restoreNetwork(r.Network, namespaces) },
		func() error { return h.removeNamespaces(r, namespaces) },
		func() error { return h.unmountAll(r.Files.NewMounts) },
		h.removeCgroups,
		func() error { return h.removeUsers(r) },
		func() error { return r.Files.Restore(h.tree) },
		func() error { return h.relabel(r.Files.Names(h.tree, false)) },
		func() error { return h.restoreKernel(r) },
		func() error { return h.systemctl("daemon-reload") },
		func() error {
			// logind keeps the kubelet's delay of shutdowns until it reads its files again. It may not run.
			_ = h.systemctl("kill", "--signal=HUP", "systemd-logind.service")
			// It fails for units that systemd has already forgotten.
			_ = h.systemctl("reset-failed", containerdUnit, kubeletUnit, endpointUnit, bootstrapUnit, bootCommandsUnit, "kubepods*", "cri-containerd-*")
			return h.sync(append(changed, "/etc", "/opt", "/usr/local", "/var/lib")...)
		},
	)
}

// removeEtcdData also finds the data in a folder of the user's choice, which the record lacks. The next control plane would refuse that folder.
// The rest of it stays, such as the lost+found of a disk.
func (h *Host) removeEtcdData() error {
	folder := h.asNode().EtcdFlag("data-dir")
	if !filepath.IsAbs(folder) || !h.isDone("install") {
		return nil
	}
	mounts, err := h.tree.Mounts()
	if err != nil {
		return err
	}
	member := filepath.Join(h.tree.Resolve(folder), "member")
	if mounts[member] > 0 { // a volume keeps its data
		return nil
	}
	for _, path := range append(h.tree.Glob(member+node.BeforeRebuild+"*"), member) {
		if err := h.tree.RemoveAll(path, mounts); err != nil {
			return err
		}
	}
	return h.sync(filepath.Dir(member))
}

// removeVolumes runs while a disk for them is still mounted. It removes only the provisioner's folders, because a link may lead to a disk
// with other files.
func (h *Host) removeVolumes() error {
	if !h.isDone("install") || !h.tree.Exists(volumeFolder) {
		return nil
	}
	mounts, err := h.tree.Mounts()
	if err != nil {
		return err
	}
	folder := h.tree.Resolve(volumeFolder)
	entries, err := os.ReadDir(h.tree.At(folder))
	if err != nil {
		return advice{err, "Mount the disk with the volumes, or remove " + volumeFolder + "."}
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), protocol.VolumePrefix) || entry.Name() == filepath.Base(protocol.BackupFolder) {
			err = errors.Join(err, h.tree.RemoveAll(filepath.Join(folder, entry.Name()), mounts))
		}
	}
	if err = errors.Join(err, h.sync(folder)); err == nil && mounts[folder] == 0 {
		_ = syscall.Rmdir(h.tree.At(volumeFolder)) // it fails for a link, and with other files
	}
	return err
}

// unmountAll unmounts until choose returns nothing. Mounts may be stacked, and one may hide or contain others.
func (h *Host) unmountAll(choose func(undo.Mounts) []string) error {
	var failure error
	for range 20 {
		now, err := h.tree.Mounts()
		if err != nil {
			return err
		}
		points := choose(now)
		if len(points) == 0 {
			return nil
		}
		failure = fmt.Errorf("%s is mounted again and again", points[0])
		for _, point := range slices.Backward(slices.DeleteFunc(slices.Clone(points), func(point string) bool { return isBelowAny(point, points) })) {
			if err := h.system.unmount(h.tree.At(point)); err != nil {
				failure = fmt.Errorf("unmount %s: %w", point, err)
			}
		}
	}
	return advice{failure, "Unmount it, or reboot the host."}
}

func isBelowAny(path string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(path, folder+"/") })
}

// removeNamespaces removes the network namespaces of Pods. Their folder is shared with "ip netns", and may be mounted on itself.
func (h *Host) removeNamespaces(r *record, namespaces []string) error {
	err := h.unmountAll(func(now undo.Mounts) []string {
		return slices.DeleteFunc(slices.Clone(namespaces), func(path string) bool { return now[path] == 0 })
	})
	for _, path := range namespaces {
		err = errors.Join(err, h.tree.Remove(path))
	}
	if err != nil || len(h.tree.Glob(namespaceFolder+"/*")) > 0 {
		return err
	}
	err = h.unmountAll(func(now undo.Mounts) []string {
		if now[namespaceFolder] > r.Files.Mounts[namespaceFolder] {
			return []string{namespaceFolder}
		}
		return nil
	})
	if err != nil || r.NamespaceFolder {
		return err
	}
	return h.tree.Remove(namespaceFolder)
}
