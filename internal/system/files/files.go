// SPDX-License-Identifier: Apache-2.0

package files

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Replace replaces the content of a file, or creates it. The new content survives a power failure. A
// killed process may leave a temporary file, named with a leading dot and a trailing number.
func Replace(path string, content []byte, mode fs.FileMode) (err error) {
	dir := filepath.Dir(path)
	temporary, err := os.CreateTemp(dir, "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			_ = temporary.Close()
			_ = os.Remove(temporary.Name())
			err = fmt.Errorf("write %s: %w", path, err)
		}
	}()
	if err = temporary.Chmod(mode); err != nil {
		return err
	}
	if mode&0o077 == 0 {
		platform.KeepPrivate(temporary)
	}
	if _, err = temporary.Write(content); err != nil {
		return err
	}
	if err = temporary.Sync(); err != nil {
		return err
	}
	if err = temporary.Close(); err != nil {
		return err
	}
	if err = os.Rename(temporary.Name(), path); err != nil {
		return err
	}
	return SyncDir(dir)
}

// SyncDir makes renames in a directory durable.
func SyncDir(dir string) error {
	handle, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer func() { _ = handle.Close() }()
	return platform.SyncFolder(handle)
}

// ReplaceJSON writes a value, which must encode to an object, to a file that only its owner can read.
// It keeps the fields of the file that T does not have, because a newer program may have written them.
func ReplaceJSON[T any](path string, value T) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	old, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return fmt.Errorf("read %s: %w", path, err)
	default:
		if content, err = keepUnknownFields[T](old, content); err != nil {
			return fmt.Errorf("keep unknown fields of %s: %w", path, err)
		}
	}
	return Replace(path, append(content, '\n'), 0o600)
}

// keepUnknownFields copies the fields that T does not have from the old object to the new one.
func keepUnknownFields[T any](old, content []byte) ([]byte, error) {
	var before, after map[string]json.RawMessage
	if err := json.Unmarshal(old, &before); err != nil {
		return nil, err
	}
	added := false
	for name, value := range before {
		if hasField[T](name) {
			continue
		}
		if after == nil {
			if err := json.Unmarshal(content, &after); err != nil {
				return nil, err
			}
		}
		after[name], added = value, true
	}
	if !added {
		return content, nil
	}
	return json.MarshalIndent(after, "", "  ")
}

// hasField asks the decoder, which accepts null for fields of all types.
func hasField[T any](name string) bool {
	probe, err := json.Marshal(map[string]any{name: nil})
	if err != nil {
		return false
	}
	decoder := json.NewDecoder(bytes.NewReader(probe))
	decoder.DisallowUnknownFields()
	var into T
	return decoder.Decode(&into) == nil
}
