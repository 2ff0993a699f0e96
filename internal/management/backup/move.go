// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// moveFormat is the format of the files of a move that this program writes, and the newest one that it reads.
const moveFormat = 1

const moveManifestName = "move.json"

// Limits of a file of a move, whose objects are all in memory at once. Each object has at most maxFileBytes.
const (
	maxMoveObjects = 200_000
	maxMoveBytes   = 1 << 30
)

var (
	moveFile = fileKind{
		noun:     "file",
		foreign:  errors.New("this is not the file of a move: pass a file that slipway move --to-file or slipway backup --kubeconfig wrote"),
		wrongKey: errors.New("the key does not match the file: pass the key that was current at the time of the move with --key"),
		damaged:  errors.New("the file is damaged or incomplete: copy it again"),
	}
	// ErrMoveNotBackup is the answer of Read for a file of CreateMove.
	ErrMoveNotBackup = errors.New("this file has clusters, not a data directory: start slipway up, and import them with slipway move --from-file")
	errBackupNotMove = errors.New("this is a backup of a whole management cluster, not the file of a move: restore it with slipway restore")
	errMoveTooLarge  = fmt.Errorf("a file has at most %d objects, %d MiB in all and %d MiB for each", maxMoveObjects, maxMoveBytes>>20, maxFileBytes>>20)
)

// Move is the content of the file of a move.
type Move struct {
	Created time.Time `json:"created"`
	// Slipway is the version of slipway.
	Slipway             string `json:"slipway,omitempty"`
	ManagementClusterID string `json:"managementClusterID,omitempty"`
	// Backup means that the clusters have stayed in their management cluster.
	Backup  bool                         `json:"backup,omitempty"`
	Objects []*unstructured.Unstructured `json:"-"`
}

// moveManifest states the size first, so that a reader can refuse a file before it reads any object.
type moveManifest struct {
	Format int `json:"format"`
	Move
	Count int   `json:"objects"`
	Bytes int64 `json:"bytes"`
}

func (m moveManifest) withinLimits() bool {
	return m.Count >= 0 && m.Count <= maxMoveObjects && m.Bytes >= 0 && m.Bytes <= maxMoveBytes
}

func objectEntryName(number int) string { return fmt.Sprintf("objects/%06d.json", number) }

// CheckNewMove returns the error that CreateMove would return for the path.
func CheckNewMove(path string) error {
	file, err := moveFile.createPartial(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// CreateMove writes objects to a new file, with the guarantees of Create.
func CreateMove(path string, recipients Recipients, move Move) error {
	manifest := moveManifest{Format: moveFormat, Move: move, Count: len(move.Objects)}
	var encoded [][]byte
	for _, object := range move.Objects {
		text, err := json.Marshal(object.Object)
		if err != nil {
			return fmt.Errorf("encode %s: %w", describe(object), err)
		}
		if len(text) > maxFileBytes {
			return fmt.Errorf("%s is too large: %w; move it with --to", describe(object), errMoveTooLarge)
		}
		manifest.Bytes += int64(len(text))
		if !manifest.withinLimits() {
			return fmt.Errorf("%w: move one namespace or cluster at a time", errMoveTooLarge)
		}
		encoded = append(encoded, text)
	}
	fill := func(archive *tar.Writer) error { return writeMoveArchive(archive, manifest, encoded) }
	_, err := moveFile.create(path, recipients, fill, func(from io.Reader, key Key) error {
		_, err := readMove(from, key)
		return err
	})
	return err
}

func describe(object *unstructured.Unstructured) string {
	return fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
}

func writeMoveArchive(archive *tar.Writer, manifest moveManifest, objects [][]byte) error {
	text, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return fmt.Errorf("encode manifest: %w", err)
	}
	if err := writeEntry(archive, moveManifestName, append(text, '\n'), manifest.Created); err != nil {
		return err
	}
	for number, object := range objects {
		if err := writeEntry(archive, objectEntryName(number), object, manifest.Created); err != nil {
			return err
		}
	}
	return nil
}

// ReadMove returns the content of a file of CreateMove, after it has verified the whole file.
func ReadMove(path string, key Key) (Move, error) {
	// Opening a pipe would block.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return Move{}, fmt.Errorf("%q: %w", path, moveFile.foreign)
	}
	file, err := os.Open(path)
	if err != nil {
		return Move{}, fmt.Errorf("read file: %w", err)
	}
	defer func() { _ = file.Close() }()
	move, err := readMove(file, key)
	if err != nil {
		return Move{}, fmt.Errorf("%q: %w", path, err)
	}
	return move, nil
}

func readMove(from io.Reader, key Key) (move Move, err error) {
	err = moveFile.decrypt(from, key, func(content io.Reader) (err error) {
		move, err = readMoveArchive(content)
		return err
	})
	if err != nil {
		return Move{}, err
	}
	return move, nil
}

// readMoveArchive reads the decrypted content. It is not trusted, because everyone with the public key can create it.
func readMoveArchive(content io.Reader) (Move, error) {
	uncompressed, err := gzip.NewReader(content)
	if err != nil {
		return Move{}, moveFile.foreign
	}
	// The limit is for headers, which the sizes of the entries do not count.
	archive := tar.NewReader(io.LimitReader(uncompressed, 2*maxMoveBytes))
	manifest, err := readMoveManifest(archive)
	if err != nil {
		return Move{}, err
	}
	move, remaining := manifest.Move, manifest.Bytes
	for number := range manifest.Count {
		object, size, err := readObject(archive, objectEntryName(number), min(remaining, maxFileBytes))
		if err != nil {
			return Move{}, moveFile.damagedError(err)
		}
		move.Objects, remaining = append(move.Objects, object), remaining-size
	}
	if _, err := archive.Next(); !errors.Is(err, io.EOF) || remaining != 0 {
		return Move{}, moveFile.damagedError(errors.New("the objects do not match the manifest"))
	}
	return move, moveFile.readEnd(uncompressed)
}

func readMoveManifest(archive *tar.Reader) (manifest moveManifest, err error) {
	first, err := archive.Next()
	if err == nil && first.Name == manifestName {
		return manifest, errBackupNotMove
	}
	if err != nil || first.Name != moveManifestName || first.Size > maxFileBytes {
		return manifest, moveFile.foreign
	}
	text, err := io.ReadAll(archive)
	if err != nil {
		return manifest, moveFile.damagedError(err)
	}
	// The fields of a newer format may have other types; Unmarshal sets the remaining ones anyway.
	err = json.Unmarshal(text, &manifest)
	switch {
	case manifest.Format > moveFormat:
		return manifest, fmt.Errorf("a newer slipway wrote the file (%.40q, format %d; this version supports up to %d): import it with that version or a later one",
			manifest.Slipway, manifest.Format, moveFormat)
	case err != nil || manifest.Format < 1:
		return manifest, moveFile.foreign
	case !manifest.withinLimits():
		return manifest, fmt.Errorf("it lists %d objects of %d bytes, but %w", manifest.Count, manifest.Bytes, errMoveTooLarge)
	}
	return manifest, nil
}

func readObject(archive *tar.Reader, name string, limit int64) (object *unstructured.Unstructured, size int64, err error) {
	next, err := archive.Next()
	if err != nil {
		return nil, 0, fmt.Errorf("%s is missing: %w", name, err)
	}
	if next.Name != name || next.Size > limit {
		return nil, 0, fmt.Errorf("expected %s of at most %d bytes, found %.80q of %d", name, limit, next.Name, next.Size)
	}
	text, err := io.ReadAll(archive)
	if err != nil {
		return nil, 0, fmt.Errorf("read %s: %w", name, err)
	}
	// The parser's error is left out, because it may quote a Secret.
	object = &unstructured.Unstructured{}
	parsed := utiljson.Unmarshal(text, &object.Object) == nil
	if !parsed || object.GetAPIVersion() == "" || object.GetKind() == "" || object.GetName() == "" {
		return nil, 0, fmt.Errorf("%s is not an object with apiVersion, kind and name", name)
	}
	return object, next.Size, nil
}
