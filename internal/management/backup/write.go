// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"filippo.io/age"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Format is the format that this program writes, and the newest one that it reads.
const Format = 1

// Manifest describes a backup.
type Manifest struct {
	Format  int       `json:"format"`
	Created time.Time `json:"created"`
	// Slipway is the version of slipway.
	Slipway             string `json:"slipway,omitempty"`
	ManagementClusterID string `json:"managementClusterID,omitempty"`
	KubernetesVersion   string `json:"kubernetesVersion,omitempty"`
	EtcdVersion         string `json:"etcdVersion,omitempty"`
	// Files lists all files except the snapshot, sorted by path.
	Files []File `json:"files"`
}

// File is a file of a data directory.
type File struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Names in the archive.
const (
	manifestName   = "backup.json"
	filesFolder    = "files/"
	snapshotFolder = "snapshot/"
)

// partBytes is the size of a part of the snapshot. tar needs the size before the content, and the size
// of the snapshot is unknown until its end.
const partBytes = 4 << 20

// Contents are the input of Create.
type Contents struct {
	Manifest Manifest
	// Files maps paths in the data directory to contents.
	Files map[string][]byte
	// Snapshot is an etcd snapshot, which ends with its SHA-256.
	Snapshot io.Reader
}

// Create writes a backup to a new file. It reads the file back from disk and verifies it before it
// renames it to path, so that a file of that name is always valid. It passes the snapshot that it read
// back to check, if that is set.
func Create(path string, recipients Recipients, contents Contents, check func(io.Reader) error) (size int64, err error) {
	fill := func(archive *tar.Writer) error { return writeArchive(archive, contents) }
	return backupFile.create(path, recipients, fill, func(from io.Reader, key Key) error {
		_, err := Read(from, key, check)
		return err
	})
}

// createPartial creates the hidden file, with mode 0600, that later gets the name path.
func (k fileKind) createPartial(path string) (*os.File, error) {
	if _, err := os.Lstat(path); err == nil {
		return nil, existsError(path)
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+partialFileMarker+"*")
	if err != nil {
		return nil, explainWriteError(fmt.Errorf("write %s: %w", k.noun, err))
	}
	return file, nil
}

// create writes an encrypted archive, which gets its name after verify has read it from the disk.
func (k fileKind) create(path string, recipients Recipients, fill func(*tar.Writer) error, verify func(io.Reader, Key) error) (size int64, err error) {
	if len(recipients) == 0 {
		return 0, errors.New("no key to encrypt for: pass a recipient")
	}
	file, err := k.createPartial(path)
	if err != nil {
		return 0, err
	}
	defer func() {
		_ = file.Close()
		_ = os.Remove(file.Name())
		err = explainWriteError(err)
	}()
	recorder := &fileKeyRecorder{Recipient: recipients[0]}
	if err := write(file, append([]age.Recipient{recorder}, recipients[1:]...), fill); err != nil {
		return 0, fmt.Errorf("write %s %q: %w", k.noun, path, err)
	}
	if err := file.Sync(); err != nil {
		return 0, fmt.Errorf("write %s %q: %w", k.noun, path, err)
	}
	// Drop the page cache, to read from disk.
	platform.DropCache(file)
	if size, err = file.Seek(0, io.SeekEnd); err != nil {
		return 0, fmt.Errorf("verify %s %q: %w", k.noun, path, err)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return 0, fmt.Errorf("verify %s %q: %w", k.noun, path, err)
	}
	if err := verify(file, Key{age.NewInjectedFileKeyIdentity(recorder.fileKey)}); err != nil {
		return 0, fmt.Errorf("verify %s %q: %w", k.noun, path, err)
	}
	if err := file.Close(); err != nil { // Windows renames no open file
		return 0, fmt.Errorf("write %s %q: %w", k.noun, path, err)
	}
	if err := renameNoReplace(file.Name(), path); err != nil {
		return 0, err
	}
	return size, syncFolder(filepath.Dir(path))
}

func existsError(path string) error {
	return fmt.Errorf("%q already exists and is not overwritten: choose another name", path)
}

func renameNoReplace(from, to string) error {
	err := platform.RenameNew(from, to)
	if errors.Is(err, fs.ErrExist) {
		return existsError(to)
	}
	if err != nil {
		return fmt.Errorf("rename the new file to %q: %w", to, err)
	}
	return nil
}

func write(to io.Writer, recipients []age.Recipient, fill func(*tar.Writer) error) error {
	encrypted, err := age.Encrypt(to, recipients...)
	if err != nil {
		return fmt.Errorf("encrypt: %w", err)
	}
	compressed, err := gzip.NewWriterLevel(encrypted, gzip.BestSpeed)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(compressed)
	if err := fill(archive); err != nil {
		return err
	}
	return errors.Join(archive.Close(), compressed.Close(), encrypted.Close())
}

func writeArchive(archive *tar.Writer, contents Contents) error {
	manifest := contents.Manifest
	manifest.Format, manifest.Files = Format, []File{}
	for path, content := range contents.Files {
		if !validPath(path) || len(content) > maxFileBytes {
			return fmt.Errorf("a backup cannot contain %q with %d bytes", path, len(content))
		}
		sum := sha256.Sum256(content)
		manifest.Files = append(manifest.Files, File{Path: path, Size: int64(len(content)), SHA256: hex.EncodeToString(sum[:])})
	}
	slices.SortFunc(manifest.Files, func(a, b File) int { return bytes.Compare([]byte(a.Path), []byte(b.Path)) })
	put := func(name string, content []byte) error { return writeEntry(archive, name, content, manifest.Created) }
	text, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return fmt.Errorf("encode manifest: %w", err)
	}
	if err := put(manifestName, append(text, '\n')); err != nil {
		return err
	}
	for _, file := range manifest.Files {
		if err := put(filesFolder+file.Path, contents.Files[file.Path]); err != nil {
			return err
		}
	}
	part := make([]byte, partBytes)
	for number := 0; ; number++ {
		n, err := io.ReadFull(contents.Snapshot, part)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("read etcd snapshot: %w", err)
		}
		if n > 0 {
			if err := put(partName(number), part[:n]); err != nil {
				return err
			}
		}
		if err != nil {
			return nil
		}
	}
}

func writeEntry(archive *tar.Writer, name string, content []byte, created time.Time) error {
	if err := archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o600, Size: int64(len(content)), ModTime: created}); err != nil {
		return err
	}
	_, err := archive.Write(content)
	return err
}

func partName(number int) string { return fmt.Sprintf("%s%06d", snapshotFolder, number) }

// explainWriteError adds the next step to errors that the user can fix.
func explainWriteError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: free some space, or choose a folder on another file system", err)
	case errors.Is(err, syscall.EROFS), errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w: choose a writable folder", err)
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%w: create the folder, or mount the file system that contains it", err)
	}
	return err
}

func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	// Some network file systems do not support this. The file itself is already on disk.
	if err := platform.SyncFolder(folder); err != nil && !errors.Is(err, syscall.EINVAL) && !errors.Is(err, syscall.ENOTSUP) {
		return err
	}
	return nil
}
