// SPDX-License-Identifier: Apache-2.0

// Package sandbox runs programs on a view of the machine whose changes go to memory. They have no network, and reach neither the
// processes nor the sockets of the machine. It protects from the normal work of trusted programs, not from attacks.
package sandbox

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// Box is a root folder for programs. It is valid only in the goroutine in which Enter has passed it on.
type Box struct {
	undo.Tree
	// memory is the folder for all changes.
	memory string
	// Meanwhile, if set, is called by Start while its server runs.
	Meanwhile func()
}

// Enter calls work with a view of the machine. It mounts on an empty folder, in namespaces that end with work or with the process.
// The view has the mounts of file servers only if needed reports their mount points, because one that is stuck blocks each access.
func Enter(folder string, needed func(mountPoint string) bool, work func(Box)) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine
		box := Box{Tree: undo.Tree{Root: folder + "/machine"}, memory: folder}
		err := isolate()
		if err == nil {
			err = box.mirror(needed)
		}
		if err == nil {
			work(box)
		}
		done <- err
	}()
	return <-done
}

func isolate() error {
	if err := unix.Unshare(unix.CLONE_NEWNS | unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create namespaces: %w", err)
	}
	// Servers listen on the address of the node.
	_ = os.WriteFile("/proc/sys/net/ipv6/ip_nonlocal_bind", []byte("1"), 0)
	return cmp.Or(
		mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""), os.WriteFile("/proc/sys/net/ipv4/ip_nonlocal_bind", []byte("1"), 0),
		netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}),
	)
}

func mount(source, target, kind string, flags uintptr, options string) error {
	if err := unix.Mount(source, target, kind, flags, options); err != nil {
		return fmt.Errorf("mount %s: %w", target, err)
	}
	return nil
}

var (
	// skipped are the mounts of the kernel and of Pods.
	skipped = regexp.MustCompile(`^/(proc|sys|snap)(/|$)|^/dev($|/[^s])|^/run/(containerd|netns)(/|$)|/kubelet/(pods|plugins)/|\\`)
	remote  = regexp.MustCompile(`^(nfs|cifs|smb|ceph|fuse|9p|autofs|lustre|afs)`)
)

func (b Box) mirror(needed func(string) bool) error {
	table, err := os.ReadFile("/proc/thread-self/mounts")
	if err := cmp.Or(err, mount("tmpfs", b.memory, "tmpfs", 0, "size=320m,mode=700")); err != nil {
		return err
	}
	if err := b.overlay("/", "/"); err != nil {
		return err
	}
	var points []string
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) <= 2 {
			continue
		}
		point, filesystem := fields[1], fields[2]
		if point != "/" && !skipped.MatchString(point) && (!remote.MatchString(filesystem) || needed(point)) {
			points = append(points, point)
		}
	}
	slices.Sort(points)
	for _, point := range slices.Compact(points) {
		var err error
		switch info, statErr := os.Stat(point); {
		case statErr != nil: // another mount hides it
		case info.Mode().IsRegular():
			err = b.Put(point, point)
		case info.IsDir():
			err = b.overlay(point, point)
		}
		// Some mounts, such as /boot/efi and namespaces, can be neither a layer nor copied.
		if err != nil && needed(point) {
			return err
		}
	}
	return b.addKernel()
}

func (b Box) overlay(path string, layers ...string) error {
	changes, err := os.MkdirTemp(b.memory, "")
	if err != nil {
		return err
	}
	target, options := b.At(b.Resolve(path)), fmt.Sprintf("lowerdir=%s,upperdir=%[2]s/upper,workdir=%[2]s/work", strings.Join(layers, ":"), changes)
	return cmp.Or(os.Mkdir(changes+"/upper", 0o755), os.Mkdir(changes+"/work", 0o755), os.MkdirAll(target, 0o755), mount("overlay", target, "overlay", 0, options))
}

func (b Box) addKernel() (err error) {
	for _, path := range []string{"/proc", "/sys", "/sys/fs/cgroup", "/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"} {
		err = cmp.Or(err, b.bind(path, path, true))
	}
	return err
}

func (b Box) bind(source, path string, readOnly bool) error {
	path = b.Resolve(path)
	info, err := os.Stat(source)
	switch {
	case err != nil || b.Exists(path):
	case info.IsDir():
		err = os.MkdirAll(b.At(path), 0o755)
	default:
		err = b.Write(path, "")
	}
	if !readOnly {
		return cmp.Or(err, mount(source, b.At(path), "", unix.MS_BIND|unix.MS_REC, ""))
	}
	if err := cmp.Or(err, mount(source, b.At(path), "", unix.MS_BIND, "")); err != nil {
		return err
	}
	return b.Protect(path)
}

// Protect makes a volume read-only.
func (b Box) Protect(path string) error {
	return mount("", b.At(b.Resolve(path)), "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
}

// Put makes a path equal to a file outside, which may be missing. Large files take no memory.
func (b Box) Put(source, path string) error {
	// For the kernel, an absolute link in the box would lead out of it.
	path = filepath.Join(b.Resolve(filepath.Dir(path)), filepath.Base(path))
	_ = unix.Unmount(b.At(path), unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW) // of an earlier Put
	info, missing := os.Lstat(source)
	if err := b.Remove(path); err != nil || missing != nil {
		return err
	}
	if info.Size() > 1<<20 {
		return b.bind(source, path, true)
	}
	return cmp.Or(os.MkdirAll(filepath.Dir(b.At(path)), 0o755), node.CopyFile(source, b.At(path)))
}

// Container returns another box with the layers of an image, from the top. volumes maps its paths to paths in this box.
func (b Box) Container(layers []string, volumes map[string]string) (Box, error) {
	root, err := os.MkdirTemp(b.memory, "")
	if err != nil {
		return Box{}, err
	}
	inner := Box{Tree: undo.Tree{Root: root}, memory: b.memory, Meanwhile: b.Meanwhile}
	err = cmp.Or(inner.overlay("/", layers...), inner.addKernel())
	for _, path := range slices.Sorted(maps.Keys(volumes)) {
		err = cmp.Or(err, inner.bind(b.At(b.Resolve(volumes[path])), path, false))
	}
	return inner, err
}
