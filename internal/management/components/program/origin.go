// SPDX-License-Identifier: Apache-2.0

package program

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/management/components/image"
	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/platform"
)

const (
	// dataSuffix names the folder with the other files of a program's working directory.
	dataSuffix     = ".data"
	downloadPrefix = ".download-"
)

// Origin is a program in an image.
type Origin struct {
	image.Image
	Program string `json:"program"`
}

// key names the program in the store. It is the same for all architectures and mirrors.
func (o Origin) key() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(o.Digest+" "+o.Program))) }

// Same reports whether both are the same program of the same digest.
func (o Origin) Same(other Origin) bool { return o.key() == other.key() }

// FromImage returns the program of a container, for Store.Download. The container gets the digest and the command of the image.
func FromImage(from image.Image, container *corev1.Container) (*File, error) {
	if len(container.Command) == 0 {
		container.Command = slices.Clone(from.Entrypoint)
		if len(container.Args) == 0 {
			container.Args = slices.Clone(from.Cmd)
		}
	}
	if len(container.Command) == 0 {
		if len(container.Args) == 0 {
			return nil, fmt.Errorf("image %s has no entrypoint, and container %s no command; check that it is the image of this provider", from.Name, container.Name)
		}
		container.Command, container.Args = container.Args[:1:1], container.Args[1:]
	}
	container.Image = from.Pinned()
	return Origin{Image: from, Program: container.Command[0]}.file(), nil
}

func (o Origin) file() *File {
	return &File{Origin: &o, key: o.key(), name: o.Program + " of image " + o.Name}
}

// Has reports whether the store has the program.
func (s *Store) Has(provider string, origin Origin) bool { return s.find(provider, origin.key()) != "" }

// Download gets a program from its image, unless the store has it. The provider cannot use it before Add; the caller calls File.Discard.
func (s *Store) Download(ctx context.Context, provider string, file *File, progress func(origin Origin, done, total int64)) (err error) {
	if file.Origin == nil {
		return nil
	}
	file.path = s.find(provider, file.key)
	if file.path != "" {
		return nil
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	s.removeAbandonedDownloads()
	if file.download, err = os.MkdirTemp(s.Dir, downloadPrefix); err != nil {
		return err
	}
	file.path = filepath.Join(file.download, file.key)
	err = file.Origin.Extract(ctx, file.Origin.Program, file.path, file.path+dataSuffix, func(done, total int64) { progress(*file.Origin, done, total) })
	if err == nil {
		_, err = checkFile(file.path, file.name)
	}
	return err
}

// Discard removes the rest of a download.
func (f *File) Discard() {
	if f.download != "" {
		_ = os.RemoveAll(f.download) // a later download tries again
	}
}

// removeAbandonedDownloads cleans up after killed processes.
func (s *Store) removeAbandonedDownloads() {
	folders, _ := fs.Glob(os.DirFS(s.Dir), downloadPrefix+"*") // the pattern is valid
	for _, name := range folders {
		if info, err := os.Stat(filepath.Join(s.Dir, name)); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
			_ = os.RemoveAll(filepath.Join(s.Dir, name))
		}
	}
}

// moveIn moves the program last, so that the store has it only when it is complete.
func (s *Store) moveIn(provider string, file *File) error {
	if file.download == "" {
		return nil
	}
	target := filepath.Join(s.folder(provider), file.key)
	if err := os.MkdirAll(s.folder(provider), 0o700); err != nil {
		return err
	}
	// Most programs have no data, and another download may have been faster.
	if err := os.Rename(file.path+dataSuffix, target+dataSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := os.Rename(file.path, target); err != nil {
		return err
	}
	return files.SyncDir(s.folder(provider))
}

// Origins returns the programs from images that the owner of the data directory has approved for a provider, the newest last.
func (s *Store) Origins(provider string) ([]Origin, error) {
	all, err := s.readOrigins()
	return all[provider], err
}

func (s *Store) readOrigins() (map[string][]Origin, error) {
	all := map[string][]Origin{}
	text, err := os.ReadFile(s.Record)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	} else if err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &all) != nil || all == nil {
		return nil, fmt.Errorf("%s is damaged; delete it, and run slipway provider upgrade for each provider", s.Record)
	}
	return all, nil
}

// changeOrigins locks the store, because commands for several providers may run at once.
func (s *Store) changeOrigins(provider string, change func([]Origin) []Origin) error {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	folder, err := os.Open(s.Dir)
	if err != nil {
		return err
	}
	defer folder.Close()
	// Some file systems cannot lock a folder.
	for errors.Is(platform.TryLock(folder), syscall.EWOULDBLOCK) {
		time.Sleep(10 * time.Millisecond)
	}
	all, err := s.readOrigins()
	if err != nil {
		return err
	}
	before := len(all)
	all[provider] = change(all[provider])
	if len(all[provider]) == 0 {
		delete(all, provider)
	}
	text, err := json.MarshalIndent(all, "", "  ")
	if err != nil || before+len(all) == 0 {
		return err
	}
	return files.Replace(s.Record, append(text, '\n'), 0o600)
}
