// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
	"github.com/slipway-project/slipway/internal/nodeagent/netstate"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const searchPath = node.SearchPath

// commandLimit ends a program that hangs.
const commandLimit = 10 * time.Minute

// system has all effects on a host except changes of files, so that tests can replace them.
type system interface {
	run(input io.Reader, program string, args ...string) error
	signal(pid int, signal syscall.Signal)
	unmount(point string) error
	unloadModule(name string)
	freeSpace(folder string) (int64, error)
	syncFileSystem(folder string) error
	recordNetwork() (netstate.Record, error)
	restoreNetwork(record netstate.Record, podNamespaces []string) error
	checkEndpoint(endpoint.Config) error
	dropEndpoint(endpoint.Config) error
}

type linux struct{}

func (linux) run(input io.Reader, program string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), commandLimit)
	defer cancel()
	command := exec.CommandContext(ctx, node.LookPath(undo.Tree{}, searchPath, program), args...)
	command.Stdin, command.Env, command.WaitDelay = input, append(os.Environ(), "PATH="+searchPath, node.PlainLocale), time.Second
	output, err := command.CombinedOutput()
	if err != nil {
		words := strings.Join(strings.Fields(string(output)), " ")
		return fmt.Errorf("%s %s: %w: %s", filepath.Base(program), strings.Join(args[:min(len(args), 4)], " "), err, words[max(0, len(words)-300):])
	}
	return nil
}

// exitCode returns the exit code of a program that run has started, or -1.
func exitCode(err error) int {
	var exit interface{ ExitCode() int }
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	return -1
}

func (linux) signal(pid int, signal syscall.Signal) { _ = syscall.Kill(pid, signal) } // the callers look whether the process has ended

// unmount detaches a mount with all mounts below it. It makes them private first: a volume may be a recursive bind mount of the
// administrator's folder, whose own mounts would be unmounted too.
func (linux) unmount(point string) error {
	_ = unix.Mount("", point, "", unix.MS_REC|unix.MS_PRIVATE, "")
	return unix.Unmount(point, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
}

func (linux) unloadModule(name string) { _ = unix.DeleteModule(name, unix.O_NONBLOCK) } // the kernel refuses if it is in use

func (linux) freeSpace(folder string) (int64, error) {
	var s unix.Statfs_t
	err := unix.Statfs(folder, &s)
	return int64(s.Bavail) * s.Bsize, err
}

func (linux) syncFileSystem(folder string) error {
	file, err := os.Open(folder)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(file.Fd())), file.Close())
}

func (linux) recordNetwork() (netstate.Record, error) { return netstate.Take() }

func (linux) restoreNetwork(record netstate.Record, podNamespaces []string) error {
	return record.Restore(podNamespaces)
}

func (linux) checkEndpoint(c endpoint.Config) error { return c.Check() }

func (linux) dropEndpoint(c endpoint.Config) error {
	_, err := c.Remove()
	return errors.Join(err, endpoint.Unblock())
}

func (h *Host) systemctl(args ...string) error { return h.system.run(nil, "systemctl", args...) }

// stopUnits stops units in the given order. They need not exist.
func (h *Host) stopUnits(units ...string) error {
	const notLoaded = 5
	for _, unit := range units {
		if err := h.systemctl("stop", unit); err != nil && exitCode(err) != notLoaded {
			return err
		}
	}
	return nil
}

// sync makes all changes in the file systems of some paths durable, which is much faster than synchronizing each file.
func (h *Host) sync(paths ...string) error {
	done := map[uint64]bool{}
	for _, path := range paths {
		folder := h.existingFolder(path)
		var s unix.Stat_t
		if err := unix.Stat(h.tree.At(folder), &s); err != nil || done[s.Dev] {
			continue
		}
		done[s.Dev] = true
		if err := h.system.syncFileSystem(h.tree.At(folder)); err != nil {
			return fmt.Errorf("write %s to disk: %w", folder, err)
		}
	}
	return nil
}

// existingFolder returns the path if it is a folder, or else the nearest folder above it.
func (h *Host) existingFolder(path string) string {
	for ; path != "/"; path = filepath.Dir(path) {
		if info, err := os.Stat(h.tree.At(path)); err == nil && info.IsDir() {
			break
		}
	}
	return path
}

// relabel gives files their SELinux labels.
func (h *Host) relabel(args []string) error {
	if !h.tree.Exists("/sys/fs/selinux/enforce") || len(args) == 0 {
		return nil
	}
	if err := h.system.run(nil, "restorecon", args...); err != nil {
		return advice{err, "SELinux is on: install the package policycoreutils on the host."}
	}
	return nil
}
