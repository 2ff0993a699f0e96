// SPDX-License-Identifier: Apache-2.0

// Package imagestore reads archives of images, keeps their content for the later machines of a cluster, and writes archives for nodes.
package imagestore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	digest "github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// Store is a directory with a Folder for each cluster. Clusters share no files, so the digest of another's image gives no access to it.
type Store string

// Folder has files that are named by their SHA-256.
type Folder string

// For returns the folder of a Cluster. Neither names nor namespaces have an underscore.
func (s Store) For(cluster types.NamespacedName) Folder {
	return Folder(filepath.Join(string(s), url.PathEscape(cluster.Namespace+"_"+cluster.Name)))
}

// Hold keeps Sweep from removing new files until a Cluster lists them.
func (s Store) Hold() (io.Closer, error) {
	if err := os.MkdirAll(string(s), 0o700); err != nil {
		return nil, err
	}
	return s.lock(platform.LockShared)
}

func (s Store) lock(acquire func(*os.File) error) (io.Closer, error) {
	folder, err := os.Open(string(s))
	if err != nil {
		return nil, err
	}
	if err := acquire(folder); err != nil {
		return nil, errors.Join(err, folder.Close())
	}
	return folder, nil
}

// Sweep removes the files that no Cluster lists, unless a command holds the store. objects must not be a cache.
func (s Store) Sweep(ctx context.Context, objects client.Reader) error {
	lock, err := s.lock(platform.TryLock)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EWOULDBLOCK) {
		return nil
	} else if err != nil {
		return err
	}
	defer lock.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	entries, err := os.ReadDir(string(s))
	for _, entry := range entries {
		namespace, name, _ := strings.Cut(entry.Name(), "_")
		if name == "" || !entry.IsDir() {
			continue
		}
		key, cluster := types.NamespacedName{Namespace: namespace, Name: name}, &clusterv1.Cluster{}
		if failure := client.IgnoreNotFound(objects.Get(ctx, key, cluster)); failure != nil {
			err = errors.Join(err, failure)
		} else if listed, invalid := delivery.ImagesOf(cluster); invalid == nil {
			err = errors.Join(err, s.For(key).keepOnly(listed.Items))
		}
	}
	return err
}

const partPrefix = "part-"

func (f Folder) keepOnly(images []delivery.Image) error {
	needed := map[string]bool{}
	for _, image := range images {
		var manifest ocispec.Manifest
		if err := f.readJSON(digest.Digest(image.Digest), &manifest); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		needed[image.Digest] = true
		for _, blob := range blobsOf(manifest) {
			needed[string(blob.Digest)] = true
		}
	}
	entries, err := os.ReadDir(string(f))
	for _, entry := range entries {
		if id := "sha256:" + entry.Name(); delivery.IsDigest(id) && !needed[id] || strings.HasPrefix(entry.Name(), partPrefix) {
			err = errors.Join(err, os.Remove(filepath.Join(string(f), entry.Name())))
		}
	}
	_ = os.Remove(string(f)) // only an empty one
	return err
}

func (f Folder) open(id digest.Digest) (*os.File, error) {
	if !delivery.IsDigest(string(id)) {
		return nil, fs.ErrNotExist
	}
	return os.Open(filepath.Join(string(f), id.Encoded()))
}

// Copy is a Source.
func (f Folder) Copy(id digest.Digest, to io.Writer) error {
	file, err := f.open(id)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(to, file)
	return err
}

// maxJSON limits manifests and configurations, which are read into memory.
const maxJSON = 4 << 20

func (f Folder) readJSON(id digest.Digest, into any) error {
	file, err := f.open(id)
	if err != nil {
		return err
	}
	defer file.Close()
	return json.NewDecoder(io.LimitReader(file, maxJSON)).Decode(into)
}

// reserve stays free, because the management cluster's etcd is on the same disk.
const reserve = 512 << 20

// put also replaces a damaged file.
func (f Folder) put(content io.Reader, size int64) (digest.Digest, error) {
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return "", err
	}
	free, total, err := platform.DiskSpace(string(f))
	if err != nil {
		return "", err
	}
	if total > 0 && free < uint64(size)+reserve {
		return "", fmt.Errorf("%s has %d MB free, too little for %d MB and a reserve of %d MB; free some space", f, free/1e6, size/1e6, reserve/1_000_000)
	}
	file, err := os.CreateTemp(string(f), partPrefix)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(file.Name())
	hash := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, hash), content)
	if err := cmp.Or(err, file.Sync(), file.Close()); err != nil {
		return "", err
	}
	id := digest.NewDigest(digest.SHA256, hash)
	return id, os.Rename(file.Name(), filepath.Join(string(f), id.Encoded()))
}
