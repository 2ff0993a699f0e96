// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/netstate"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// kubernetesFolders are filled by kubeadm, the kubelet, containerd, Pod networks and the bootstrap.
var kubernetesFolders = []string{
	"/etc/kubernetes", "/etc/containerd", "/etc/cni/net.d", "/opt/cni/bin", "/usr/libexec/kubernetes", unitFolder + "/kubelet.service.d",
	storeFolder, "/var/lib/kubelet", "/var/lib/etcd/member", "/var/lib/cni", "/var/lib/kube-proxy", "/var/log/pods", "/var/log/containers",
	"/run/containerd", "/run/nri", "/run/cni", "/run/cni-ipam-state", "/run/kubernetes", "/run/slipway-network",
	"/run/flannel", "/run/calico", "/run/nodeagent", "/var/lib/calico", "/var/log/calico", "/run/cilium",
	"/run/slipway", "/run/kubeadm", "/run/cluster-api", "/var/lib/cloud/sem", "/var/lib/cloud/instance/sem", "/var/log/slipway-audit",
}

// mountedFolders are created for the Pods of the control plane, of kube-proxy and of the Pod network, if the host lacks them.
var mountedFolders = []string{"/etc/ssl/certs", "/lib/modules", "/run/wireguard"}

// shutdownDelayFile is the kubelet's setting for a graceful shutdown.
const shutdownDelayFile = "/etc/systemd/logind.conf.d/99-kubelet.conf"

// kubernetesFiles are written by the same programs.
var kubernetesFiles = []string{
	"/etc/default/kubelet", "/run/xtables.lock", "/usr/local/bin/cloud-init-per", shutdownDelayFile,
	unitFolder + "/" + bootCommandsUnit, unitFolder + "/multi-user.target.d/slipway-boot-commands.conf",
}

// record has the state of the host before the first change.
type record struct {
	Files   undo.Record     `json:"files"`
	Network netstate.Record `json:"network"`
	// Namespaces are the files in /run/netns, and NamespaceFolder is whether that folder existed.
	Namespaces      []string `json:"namespaces"`
	NamespaceFolder bool     `json:"namespaceFolder"`
	Sysctls         []sysctl `json:"sysctls"`
	// Modules were not loaded before install.
	Modules []string `json:"modules"`
	// NoProfile is whether the host's own kernel lacked containerd's AppArmor profile.
	NoProfile bool `json:"noProfile"`
	// Users maps an account of the bootstrap to whether it existed, and Groups lists the groups that existed.
	Users  map[string]bool `json:"users"`
	Groups []string        `json:"groups"`
	// Unpacked is the archive that is completely on disk.
	Unpacked string `json:"unpacked"`
}

// loadRecord returns nil if the agent has not changed the host.
func (h *Host) loadRecord() (*record, error) {
	content, err := os.ReadFile(h.tree.At(recordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	r := &record{}
	if err == nil {
		err = json.Unmarshal(content, r)
	}
	if err != nil {
		return nil, advice{fmt.Errorf("read %s: %w", recordFile, err), "The host's earlier state is unknown: install its operating system again."}
	}
	return r, nil
}

func (h *Host) saveRecord(r *record) error {
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return h.tree.Commit(recordFile, bytes.NewReader(content))
}

// openRecord returns the stored record, or else a new one of everything that Kubernetes will change. The caller saves it.
func (h *Host) openRecord(s settings) (*record, error) {
	r, err := h.loadRecord()
	if r != nil || err != nil {
		return r, err
	}
	r = &record{Files: undo.Record{Copies: copiesFolder}, Users: map[string]bool{}}
	if r.Files.Mounts, err = h.tree.Mounts(); err != nil {
		return nil, err
	}
	if r.Network, err = h.system.recordNetwork(); err != nil {
		return nil, err
	}
	r.Namespaces, r.NamespaceFolder = h.tree.Glob(namespaceFolder+"/*"), h.tree.Exists(namespaceFolder)
	h.recordKernel(r, s)
	r.Files.AddShared(h.tree, mountedFolders...)
	return r, errors.Join(r.Files.Add(h.tree, undo.Filled, kubernetesFolders...), r.Files.Add(h.tree, undo.Written, kubernetesFiles...))
}

// Record records the paths and accounts that the bootstrap will change, and prints the accounts that existed before.
func (h *Host) Record(input io.Reader, output io.Writer) error {
	var request struct {
		Paths, Users []string
		// Appended has the text for each of Paths that only gets longer.
		Appended map[string][]byte
	}
	if err := json.NewDecoder(io.LimitReader(input, 32<<20)).Decode(&request); err != nil {
		return fmt.Errorf("read the paths and users: %w", err)
	}
	var paths []string
	for _, path := range request.Paths {
		if !filepath.IsAbs(path) || filepath.Clean(path) == "/" || strings.ContainsRune(path, 0) {
			return fmt.Errorf("%q is not the absolute path of a file", path)
		}
		// The kernel's files have no content to restore, and the controllers remove Slipway's state.
		path = filepath.Clean(path)
		if !slices.ContainsFunc([]string{"/proc", "/sys", "/var/lib/slipway"}, func(folder string) bool { return undo.Within(path, folder) }) {
			paths = append(paths, path)
		}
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
		for _, path := range slices.DeleteFunc(paths, h.isShared) {
			if err := r.Files.AddAppended(h.tree, path, request.Appended[path]); err != nil {
				return err
			}
		}
		existing, err := h.recordUsers(r, request.Users)
		if err != nil {
			return err
		}
		if err := h.saveRecord(r); err != nil {
			return err
		}
		return json.NewEncoder(output).Encode(map[string][]string{"existingUsers": existing})
	})
}

// isShared reports whether a path is on a file server, where other nodes may still use it.
func (h *Host) isShared(path string) bool {
	var system unix.Statfs_t
	for unix.Statfs(h.tree.At(path), &system) != nil && path != "/" {
		path = filepath.Dir(path)
	}
	remote := []int64{unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC, unix.AUTOFS_SUPER_MAGIC}
	return slices.Contains(remote, system.Type)
}
