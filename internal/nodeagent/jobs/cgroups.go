// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

const cgroupFolder = "/sys/fs/cgroup"

// podCgroups returns the folders of the kubelet's cgroups in the hierarchies that match a pattern, each before those below it.
func (h *Host) podCgroups(hierarchies string) (groups []string) {
	for _, top := range slices.Concat(h.tree.Glob(hierarchies+"/kubepods"), h.tree.Glob(hierarchies+"/kubepods.slice")) {
		_ = filepath.WalkDir(h.tree.At(top), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
	}
	return groups
}

// thawPods lets killed processes end, which frozen ones cannot do with cgroup v1. A backup freezes Pods. So does runc for a moment
// when it starts a container, which stays frozen if runc is killed then.
func (h *Host) thawPods() {
	for _, group := range h.podCgroups(cgroupFolder + "/freezer") {
		_ = os.WriteFile(group+"/freezer.state", []byte("THAWED"), 0o644) // the caller checks whether the processes have ended
	}
}

// removeCgroups removes the kubelet's slices. With cgroup v1, systemd leaves their folders in the hierarchies that it does not manage.
func (h *Host) removeCgroups() error {
	if err := h.stopUnits("kubepods.slice"); err != nil {
		return err
	}
	for _, group := range slices.Backward(slices.Concat(h.podCgroups(cgroupFolder), h.podCgroups(cgroupFolder+"/*"))) {
		_ = syscall.Rmdir(group) // an empty group that remains has no effect
	}
	var err error
	for _, path := range h.tree.Glob("/run/systemd/system.control/kubepods*") {
		err = errors.Join(err, h.tree.RemoveAll(path, nil))
	}
	return err
}
