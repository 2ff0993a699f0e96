// SPDX-License-Identifier: Apache-2.0

package mirrortest

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// officialNames are the programs in release files. Programs that a folder lacks are left out.
var officialNames = map[releases.Program][]string{
	releases.KubernetesServer:  {"kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubeadm", "kubectl", "kubelet"},
	releases.EtcdServer:        {"etcd", "etcdctl", "etcdutl"},
	releases.CoreDNSServer:     {"coredns"},
	releases.ContainerdRuntime: {"containerd", "containerd-shim-runc-v2", "ctr"},
	releases.RuncRuntime:       {"runc"},
	releases.CNI: {
		"bandwidth", "bridge", "dhcp", "dummy", "firewall", "host-device", "host-local", "ipvlan", "loopback",
		"macvlan", "portmap", "ptp", "sbr", "static", "tap", "tuning", "vlan", "vrf",
	},
}

// content describes a release file.
type content struct {
	plain bool   // the file is the program itself
	top   string // folder in the archive, with a trailing slash
	files []string
}

func contentOf(program releases.Program, version, architecture, folder string) (content, error) {
	c := content{plain: program == releases.RuncRuntime}
	switch program {
	case releases.KubernetesServer:
		c.top = "kubernetes/server/bin/"
	case releases.EtcdServer:
		c.top = fmt.Sprintf("etcd-v%s-linux-%s/", strings.TrimPrefix(version, "v"), architecture)
	case releases.ContainerdRuntime:
		c.top = "bin/"
	case releases.CNI:
		c.top = "./"
	}
	for _, name := range officialNames[program] {
		path := filepath.Join(folder, name)
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return content{}, err
		}
		c.files = append(c.files, path)
	}
	if len(c.files) == 0 {
		return content{}, fmt.Errorf("%s has none of %s", folder, strings.Join(officialNames[program], ", "))
	}
	return c, nil
}

// isFresh reports whether the mirror has a file that is newer than the programs in it.
func (m *Mirror) isFresh(f releases.File, c content) bool {
	archive, err := os.Stat(m.Path(f))
	if err != nil || m.checksums[f.URL] == "" {
		return false
	}
	for _, path := range c.files {
		if program, err := os.Stat(path); err != nil || program.ModTime().After(archive.ModTime()) {
			return false
		}
	}
	return true
}

// write writes the release file and returns its checksum.
func (c content) write(path string) (sum string, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".unfinished-*")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.Remove(file.Name()) }() // fails after the rename
	hash := sha256.New()
	if c.plain {
		err = copyFile(io.MultiWriter(file, hash), c.files[0])
	} else {
		err = c.writeArchive(io.MultiWriter(file, hash))
	}
	if err := errors.Join(err, file.Chmod(0o644), file.Close()); err != nil {
		return "", err
	}
	return "sha256:" + hex.EncodeToString(hash.Sum(nil)), os.Rename(file.Name(), path)
}

func (c content) writeArchive(target io.Writer) error {
	// Tests write large archives often and read them from a local disk, so speed precedes size.
	zipped, err := gzip.NewWriterLevel(target, gzip.BestSpeed)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(zipped)
	written := map[string]string{} // path without symbolic links -> name in the archive
	for _, path := range c.files {
		name := c.top + filepath.Base(path)
		resolved, err := filepath.EvalSymlinks(path)
		if err != nil {
			return err
		}
		info, err := os.Stat(resolved)
		if err != nil {
			return err
		}
		header := &tar.Header{Name: name, Mode: 0o755, ModTime: time.Unix(0, 0), Typeflag: tar.TypeReg, Size: info.Size()}
		if first := written[resolved]; first != "" {
			header.Typeflag, header.Linkname, header.Size = tar.TypeLink, first, 0
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if header.Typeflag == tar.TypeReg {
			written[resolved] = name
			if err := copyFile(archive, resolved); err != nil {
				return err
			}
		}
	}
	return errors.Join(archive.Close(), zipped.Close())
}

func copyFile(target io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(target, file)
	return err
}
