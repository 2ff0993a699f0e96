// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/manifest"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
)

// readFiles reads objects from files, folders, and from in for "-". Remarks warn of duplicate keys and the like.
func readFiles(in io.Reader, names []string) (all []changes.Write, remarks []string, err error) {
	for _, name := range names {
		paths, err := expandPath(name)
		if err != nil {
			return nil, nil, err
		}
		for _, path := range paths {
			text, err := readFile(in, path)
			if err != nil {
				return nil, nil, err
			}
			found, warnings, err := changes.ReadManifest(path, text)
			if err != nil {
				return nil, nil, err
			}
			all, remarks = append(all, found...), append(remarks, warnings...)
			if len(all) > manifest.MaxObjects {
				return nil, nil, fmt.Errorf("%s: more than %d objects with this file; plan fewer files at a time", path, manifest.MaxObjects)
			}
		}
	}
	if err := changes.CheckObjects(strings.Join(names, ", "), all); err != nil {
		return nil, nil, err
	}
	return all, remarks, nil
}

// expandPath returns the manifests in a folder, sorted by name and with the extensions that kubectl reads; or else path
// itself.
func expandPath(name string) ([]string, error) {
	if name == "-" {
		return []string{name}, nil
	}
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file or folder", name)
	case err != nil:
		return nil, fmt.Errorf("%s: cannot be read: %s", name, operations.InnermostText(err))
	case !info.IsDir():
		return []string{name}, nil
	}
	entries, err := os.ReadDir(name)
	if err != nil {
		return nil, fmt.Errorf("%s: cannot be read: %s", name, operations.InnermostText(err))
	}
	var paths []string
	for _, entry := range entries {
		if !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(entry.Name()))) {
			paths = append(paths, filepath.Join(name, entry.Name()))
		}
	}
	return paths, nil
}

// readFile stops after the size limit of manifests: the path may be an endless device.
func readFile(in io.Reader, path string) ([]byte, error) {
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: cannot be read: %s", path, operations.InnermostText(err))
		}
		defer func() { _ = file.Close() }() // read only
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(in, manifest.MaxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("%s: cannot be read: %s", path, operations.InnermostText(err))
	}
	return text, nil
}
