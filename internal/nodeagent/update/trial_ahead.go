// SPDX-License-Identifier: Apache-2.0

package update

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// triedAhead has the hash of the inputs of a trial that has passed completely before the machine's turn.
const triedAhead = attempt + "/tried"

// memoryAhead is twice what a trial takes, in MiB. While another control plane restarts, etcd's quorum depends on this one.
const memoryAhead = 1536

// maxInputs bounds the search for changes. A node with more files has its trial at its turn.
const maxInputs = 50_000

var (
	absolutePath = regexp.MustCompile(`(?m)(?:^|[\s"'=,])(/[\w.@+-][\w.@+/-]*)`)
	// dataFolders change all the time. A file in them counts if a setting names it, and a folder if a component mounts it for reading.
	dataFolders = []string{"/dev", "/proc", "/run", "/sys", "/tmp", "/var"}
)

// tryAhead keeps only a success. The trial at the machine's turn reports a failure, with the settings that then apply.
func (u *update) tryAhead() {
	if u.availableMiB() < memoryAhead {
		return
	}
	guess := &update{Node: u.Aside(), Work: u.Work}
	guess.storeWork()
	inputs := guess.hashInputs()
	if guess.OK() && inputs != "" {
		tryOut(guess)
	}
	if guess.OK() && !u.Has(untried) {
		u.Store(triedAhead, inputs)
	}
	u.Remove(untried)
}

func (u *update) availableMiB() (kibibytes int64) {
	_, line, _ := strings.Cut(u.Get("/proc/meminfo"), "MemAvailable:")
	_, _ = fmt.Sscan(line, &kibibytes) // an unknown amount counts as none
	return kibibytes >> 10
}

// wasTriedAhead reports whether a trial has passed with the present work, programs and files.
func (u *update) wasTriedAhead() bool {
	tried := u.Get(triedAhead)
	return tried != "" && !u.Has(damaged) && tried == u.hashInputs()
}

// hashInputs is empty if there are too many. The status of a file changes with each write, and no program can set it back.
func (u *update) hashInputs() string {
	hash, count := sha256.New(), 0
	fmt.Fprintln(hash, u.Get(workFile), u.Get(programList), u.Get(stagedImages), u.Get("/proc/sys/kernel/random/boot_id"))
	for _, root := range u.inputPaths() {
		_ = filepath.WalkDir(u.Tree.At(u.Tree.Resolve(root)), func(name string, _ fs.DirEntry, _ error) error { // a missing path is hashed as such
			describeFile(hash, name)
			count++
			if count > maxInputs {
				return filepath.SkipAll
			}
			return nil
		})
	}
	if count > maxInputs {
		return ""
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// describeFile leaves out the times of folders, which temporary files change, and of empty files, which may be the kernel's.
func describeFile(to io.Writer, name string) {
	fmt.Fprintln(to, name)
	info, err := os.Stat(name)
	if err != nil {
		return
	}
	fmt.Fprintln(to, info.Mode())
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && info.Mode().IsRegular() && info.Size() > 0 {
		fmt.Fprintln(to, stat.Ino, stat.Size, stat.Ctim)
	}
}

// inputPaths returns /etc, the user's files, and the paths that the settings of the kubelet, containerd and the components name.
func (u *update) inputPaths() []string {
	kubelet := readService(u.Node)
	paths := slices.Concat([]string{"/etc"}, u.Owned, kubelet.files, kubeletFiles)
	texts := slices.Concat(kubelet.argv, []string{u.Kubeadm, u.Get("/etc/containerd/config.toml")})
	for _, name := range u.Components {
		path := node.Manifest(node.Manifests, name)
		texts, paths = append(texts, u.Get(path)), append(paths, mountedForReading(u.Pod(path))...)
	}
	for _, found := range absolutePath.FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		path := filepath.Clean(found[1])
		isData := slices.ContainsFunc(dataFolders, func(folder string) bool { return undo.Within(path, folder) })
		if !isData || u.Is(path, 0) && filepath.Ext(path) != ".log" {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return strings.HasPrefix(path, "/etc/") && u.Tree.Resolve(path) == path })
}

func mountedForReading(pod node.Pod) (paths []string) {
	for _, mount := range pod.Main().Mounts {
		for _, volume := range pod.Spec.Volumes {
			if mount.ReadOnly && volume.Name == mount.Name && volume.HostPath.Path != "" {
				paths = append(paths, volume.HostPath.Path)
			}
		}
	}
	return paths
}
