// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"filippo.io/age"
)

// Errors that Read wraps, with the next step.
var (
	ErrNotBackup = errors.New("this is not a backup of a management cluster: pass a file that slipway backup wrote")
	ErrWrongKey  = errors.New("the key does not match the backup: pass the key that was current at the time of the backup with --key")
	ErrDamaged   = errors.New("the backup is damaged or incomplete: copy it again, or use another one")
	ErrNewer     = errors.New("a newer slipway wrote the backup")
)

// fileKind has the words and errors that differ between backups and files of a move.
type fileKind struct {
	noun                       string
	foreign, wrongKey, damaged error
}

var backupFile = fileKind{noun: "backup", foreign: ErrNotBackup, wrongKey: ErrWrongKey, damaged: ErrDamaged}

// ageHeader is the start of all age files.
const ageHeader = "age-encryption.org/"

// Limits, because everyone with the public key can create a backup.
const (
	maxFileBytes     = 4 << 20
	maxFiles         = 1000
	maxSnapshotBytes = 64 << 30
)

// Backup has the content of a backup except the snapshot.
type Backup struct {
	Manifest Manifest
	Files    map[string][]byte
	// SnapshotSize includes the checksum.
	SnapshotSize int64
}

// Read reads and verifies a whole backup. It passes the snapshot, which ends with its checksum, to
// handleSnapshot if that is set. The snapshot is valid only if Read returns no error.
func Read(from io.Reader, key Key, handleSnapshot func(io.Reader) error) (*Backup, error) {
	if handleSnapshot == nil {
		return read(from, key, io.Discard)
	}
	reader, writer := io.Pipe()
	done := make(chan error, 1)
	go func() {
		err := handleSnapshot(reader)
		_ = reader.CloseWithError(errSnapshotNotRead)
		done <- err
	}()
	contents, err := read(from, key, writer)
	_ = writer.CloseWithError(err) // nil means the end of the snapshot
	handleErr := <-done
	if err != nil && !errors.Is(err, errSnapshotNotRead) {
		return nil, err
	}
	if handleErr != nil {
		return nil, handleErr
	}
	return contents, err
}

// errSnapshotNotRead stops the reader if handleSnapshot returns early.
var errSnapshotNotRead = errors.New("the snapshot was not read to its end")

func read(from io.Reader, key Key, snapshot io.Writer) (contents *Backup, err error) {
	err = backupFile.decrypt(from, key, func(content io.Reader) (err error) {
		contents, err = readArchive(content, snapshot)
		return err
	})
	if err != nil {
		return nil, err
	}
	return contents, nil
}

// decrypt passes the content of a file to read.
func (k fileKind) decrypt(from io.Reader, key Key, read func(io.Reader) error) error {
	buffered := bufio.NewReaderSize(from, 64<<10)
	start, err := buffered.Peek(len(ageHeader))
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", k.noun, err)
	}
	if string(start) != ageHeader {
		return k.foreign
	}
	decrypted, err := age.Decrypt(buffered, key...)
	if unmatched := (*age.NoIdentityMatchError)(nil); errors.As(err, &unmatched) {
		return k.wrongKey
	}
	if err != nil {
		return k.damagedError(err)
	}
	content := &errorRecorder{from: decrypted}
	err = read(content)
	if content.err != nil { // it caused the error of the layers above
		return k.damagedError(content.err)
	}
	return err
}

// damagedError does not blame the file for errors of the disk.
func (k fileKind) damagedError(err error) error {
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		return fmt.Errorf("read %s: %w", k.noun, err)
	}
	return fmt.Errorf("%w (%w)", k.damaged, err)
}

func damagedError(err error) error { return backupFile.damagedError(err) }

// readEnd reads the rest of an archive, to verify gzip's checksum and the last encrypted block.
func (k fileKind) readEnd(uncompressed io.Reader) error {
	trailing, err := io.Copy(io.Discard, io.LimitReader(uncompressed, 1<<20))
	if err != nil {
		return k.damagedError(err)
	}
	if trailing == 1<<20 {
		return k.damagedError(errors.New("there is data after the end"))
	}
	return nil
}

// errorRecorder keeps read errors, because gzip and tar replace them with errors of their own.
type errorRecorder struct {
	from io.Reader
	err  error
}

func (s *errorRecorder) Read(into []byte) (int, error) {
	n, err := s.from.Read(into)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

// readArchive reads the decrypted content. It is not trusted, because everyone with the public key can
// create it.
func readArchive(content io.Reader, snapshot io.Writer) (*Backup, error) {
	uncompressed, err := gzip.NewReader(content)
	if err != nil {
		return nil, ErrNotBackup
	}
	archive := tar.NewReader(uncompressed)
	first, err := archive.Next()
	if err == nil && first.Name == moveManifestName {
		return nil, ErrMoveNotBackup
	}
	if err != nil || first.Name != manifestName {
		return nil, ErrNotBackup
	}
	contents := &Backup{Files: map[string][]byte{}}
	if contents.Manifest, err = readManifest(archive, first.Size); err != nil {
		return nil, err
	}
	for _, file := range contents.Manifest.Files {
		if contents.Files[file.Path], err = readFile(archive, file); err != nil {
			return nil, err
		}
	}
	if contents.SnapshotSize, err = readSnapshot(archive, snapshot); err != nil {
		return nil, err
	}
	if err := backupFile.readEnd(uncompressed); err != nil {
		return nil, err
	}
	return contents, nil
}

func readManifest(archive io.Reader, size int64) (Manifest, error) {
	if size > maxFileBytes {
		return Manifest{}, ErrNotBackup
	}
	text, err := io.ReadAll(archive)
	if err != nil {
		return Manifest{}, damagedError(err)
	}
	// Check the format first, because the fields of a newer one may have other types.
	var version struct {
		Format  int    `json:"format"`
		Slipway string `json:"slipway"`
	}
	_ = json.Unmarshal(text, &version)
	if version.Format > Format {
		return Manifest{}, fmt.Errorf("%w (%.40q, format %d; this version supports up to %d): restore it with that version or a later one", ErrNewer, version.Slipway, version.Format, Format)
	}
	var manifest Manifest
	if err := json.Unmarshal(text, &manifest); err != nil || manifest.Format < 1 {
		return Manifest{}, ErrNotBackup
	}
	if len(manifest.Files) > maxFiles {
		return Manifest{}, damagedError(fmt.Errorf("it lists %d files", len(manifest.Files)))
	}
	return manifest, nil
}

func readFile(archive *tar.Reader, want File) ([]byte, error) {
	if !validPath(want.Path) || want.Size < 0 || want.Size > maxFileBytes {
		return nil, damagedError(fmt.Errorf("it lists a file %.80q of %d bytes", want.Path, want.Size))
	}
	next, err := archive.Next()
	if err != nil {
		return nil, damagedError(fmt.Errorf("file %q is missing: %w", want.Path, err))
	}
	if next.Name != filesFolder+want.Path || next.Size != want.Size {
		return nil, damagedError(fmt.Errorf("expected file %q, found %.80q", want.Path, next.Name))
	}
	content, err := io.ReadAll(archive)
	if err != nil {
		return nil, damagedError(err)
	}
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != want.SHA256 {
		return nil, damagedError(fmt.Errorf("file %q does not match its checksum", want.Path))
	}
	return content, nil
}

// readSnapshot copies the snapshot and verifies the checksum at its end.
func readSnapshot(archive *tar.Reader, to io.Writer) (int64, error) {
	sum := &trailingChecksum{hash: sha256.New()}
	var size int64
	for number := 0; ; number++ {
		next, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return 0, damagedError(err)
		}
		size += next.Size
		if next.Name != partName(number) || next.Size > partBytes || size > maxSnapshotBytes {
			return 0, damagedError(fmt.Errorf("expected part %d of the snapshot, found %.80q of %d bytes", number, next.Name, next.Size))
		}
		part, err := io.ReadAll(archive)
		if err != nil {
			return 0, damagedError(err)
		}
		if _, err := to.Write(part); err != nil {
			return 0, fmt.Errorf("write snapshot: %w", err)
		}
		sum.add(part)
	}
	if !sum.matches() {
		return 0, damagedError(errors.New("the etcd snapshot does not match its checksum"))
	}
	return size, nil
}

// trailingChecksum compares the hash of a stream with its last bytes.
type trailingChecksum struct {
	hash interface {
		io.Writer
		Sum([]byte) []byte
	}
	last []byte
}

func (t *trailingChecksum) add(part []byte) {
	t.last = append(t.last, part...)
	if over := len(t.last) - sha256.Size; over > 0 {
		_, _ = t.hash.Write(t.last[:over])
		t.last = append([]byte(nil), t.last[over:]...)
	}
}

func (t *trailingChecksum) matches() bool {
	return len(t.last) == sha256.Size && bytes.Equal(t.last, t.hash.Sum(nil))
}

// validPath rejects hidden files and paths that lead out of the data directory.
func validPath(path string) bool {
	tooLongOrDeep := len(path) > 200 || strings.Count(path, "/") > 2
	isUnsafe := func(r rune) bool { return r < ' ' || r > '~' || r == '\\' }
	if !fs.ValidPath(path) || tooLongOrDeep || strings.ContainsFunc(path, isUnsafe) {
		return false
	}
	for part := range strings.SplitSeq(path, "/") {
		if strings.HasPrefix(part, ".") {
			return false
		}
	}
	return true
}
