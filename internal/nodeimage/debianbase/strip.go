// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"archive/tar"
	"maps"
	"path"
	"slices"
	"strings"
)

// strippedPaths are the paths that nodes do not need, as patterns of path.Match relative to the
// root. Copyright files are kept because licences require them.
var strippedPaths = []string{
	"var/cache/apt/*", "var/cache/debconf/*-old", "var/cache/ldconfig/*", "var/lib/apt/lists/*", "var/log/*",
	"usr/share/man/*", "usr/share/info/*", "usr/share/locale/*", "usr/share/lintian/*", "usr/share/bug/*",
	"usr/share/doc-base/*", "usr/share/bash-completion/*", "usr/share/zsh/*",
	"usr/lib/udev/hwdb.bin", "usr/lib/udev/hwdb.d", "etc/udev/hwdb.bin",
	"etc/hostname", "etc/hosts", "etc/resolv.conf", "var/lib/dbus/machine-id",
	// These scripts of nfs-common need Python.
	"usr/sbin/mountstats", "usr/sbin/nfsiostat", "usr/sbin/rpcctl",
	// These files reveal the host's mirrors.
	"etc/apt/sources.list*",
	// These links start services that a container does not need.
	"etc/systemd/system/*.wants",
	"tmp/*", "run/*",
}

// maskedUnits are systemd units that fail in a container or affect the host.
var maskedUnits = []string{
	"systemd-udevd.service", "systemd-udev-trigger.service", "systemd-udevd-control.socket", "systemd-udevd-kernel.socket",
	"systemd-modules-load.service", "kmod-static-nodes.service", "systemd-binfmt.service", "proc-sys-fs-binfmt_misc.automount",
	"sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-kernel-config.mount", "sys-fs-fuse-connections.mount",
	"dev-hugepages.mount", "dev-mqueue.mount", "systemd-random-seed.service", "systemd-firstboot.service", "systemd-repart.service",
	"systemd-machine-id-commit.service", "systemd-update-utmp.service", "systemd-update-utmp-runlevel.service",
	"systemd-ask-password-console.path", "systemd-ask-password-wall.path", "systemd-logind.service", "getty.target",
	"getty-static.service", "systemd-remount-fs.service", "systemd-networkd-wait-online.service", "systemd-initctl.socket",
	"systemd-journald-audit.socket", "systemd-pcrphase.service", "systemd-pcrphase-sysinit.service", "systemd-user-sessions.service",
	"remote-fs.target", "cryptsetup.target", "integritysetup.target", "veritysetup.target",
}

// dpkgDatabase is the directory of the package database in a stripped tree.
const dpkgDatabase = "usr/lib/sysimage/dpkg"

// engineFiles are files that container engines add to every file system.
var engineFiles = []string{".dockerenv", "run/.containerenv", "dev/*", "proc/*", "sys/*", installDir}

// strip removes files that only cost space or start-up time, and files that must differ between nodes.
func (t *exportedTree) strip() {
	for _, pattern := range slices.Concat(strippedPaths, engineFiles) {
		for name := range maps.Clone(t.files) {
			if matched, _ := path.Match(pattern, name); matched {
				t.remove(name)
			}
		}
	}
	t.keepCopyrights("usr/share/doc/")
	for _, unit := range maskedUnits {
		unit = "etc/systemd/system/" + unit
		t.remove(unit)
		t.addLink(unit, "/dev/null")
	}
	// The engine copies /var to a volume for every node, so the many small files of the package
	// database are moved out of it.
	t.addDirectory("usr/lib/sysimage")
	t.move("var/lib/dpkg", dpkgDatabase)
	t.addLink("var/lib/dpkg", "../../"+dpkgDatabase)
	// If the file is empty but exists, systemd uses the machine ID that the entry point writes.
	t.addEmpty("etc/machine-id", 0o444)
}

// keepCopyrights removes all files except copyright files.
func (t *exportedTree) keepCopyrights(doc string) {
	maps.DeleteFunc(t.files, func(name string, entry exportedFile) bool {
		inside, found := strings.CutPrefix(name, doc)
		if !found || entry.header.Typeflag == tar.TypeDir || path.Base(name) == "copyright" {
			return false
		}
		// The directory of a package can be a link to that of another one.
		return entry.header.Typeflag != tar.TypeSymlink || strings.Contains(inside, "/")
	})
}
