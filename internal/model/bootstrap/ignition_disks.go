// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"fmt"
	"path"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
)

func (c *ignitionConfig) addDisks(setup bootstrapv1.DiskSetup) error {
	for i, partition := range setup.Partitions {
		field := fmt.Sprintf("diskSetup.partitions[%d]", i)
		disk := v2.Disk{Device: partition.Device, WipeTable: ptr.Deref(partition.Overwrite, false)}
		if partition.Layout != nil {
			disk.Partitions = []v2.Partition{{}}
		}
		if !ptr.Deref(partition.Layout, true) {
			c.ignore("spec.%s.layout: with the format ignition even false creates a partition, so remove the entry", field)
		}
		if len(partition.DiskLayout) > 0 {
			c.ignore("spec.%s.diskLayout: with the format ignition only additionalConfig divides a disk", field)
		}
		if err := ignition.Validate(disk); err != nil {
			return fmt.Errorf("%s.device: %w; give it like /dev/sdb", field, err)
		}
		c.Storage.Disks = append(c.Storage.Disks, disk)
	}
	for i, given := range setup.Filesystems {
		mount := v2.Mount{Device: given.Device, Format: given.Filesystem, WipeFilesystem: ptr.Deref(given.Overwrite, false)}
		if given.Label != "" {
			mount.Label = &given.Label
		}
		for _, option := range given.ExtraOpts {
			mount.Options = append(mount.Options, v2.MountOption(option))
		}
		if err := ignition.Validate(mount); err != nil {
			return fmt.Errorf("diskSetup.filesystems[%d]: %w (Ignition creates ext4, btrfs, xfs, vfat and swap, on devices like /dev/sdb1)", i, err)
		}
		if given.Label == ignition.RootFilesystem {
			return fmt.Errorf("diskSetup.filesystems[%d].label: Ignition would write all files to a filesystem of this name; choose another", i)
		}
		c.Storage.Filesystems = append(c.Storage.Filesystems, v2.Filesystem{Name: given.Label, Mount: &mount})
	}
	return nil
}

// addMounts takes each entry as a label, a mount point and options, and not as a line of fstab.
func (c *ignitionConfig) addMounts(spec bootstrapv1.KubeadmConfigSpec) error {
	for i, mount := range spec.Mounts {
		if len(mount) < 2 || !path.IsAbs(mount[1]) {
			c.ignore("spec.mounts[%d]: with the format ignition it needs a label and an absolute path", i)
			continue
		}
		c.enable(unit.UnitNamePathEscape(path.Clean(mount[1]))+".mount", fmt.Sprintf("[Unit]\nDescription = Mount %s\n[Mount]\nWhat=%s\nWhere=%s\nOptions=%s\n%s",
			mount[0], deviceOf(mount[0], spec.DiskSetup), mount[1], strings.Join(mount[2:], ","), atBoot))
		if err := ignition.Validate(c.Systemd.Units[len(c.Systemd.Units)-1]); err != nil {
			return fmt.Errorf("mounts[%d]: %w; give short values without line breaks", i, err)
		}
	}
	return nil
}

func deviceOf(source string, setup bootstrapv1.DiskSetup) string {
	label := strings.TrimPrefix(source, "LABEL=")
	for _, filesystem := range setup.Filesystems {
		if filesystem.Label == label {
			return filesystem.Device
		}
	}
	if strings.ContainsAny(label, "/=") {
		return source
	}
	return "/dev/disk/by-label/" + label
}
