// SPDX-License-Identifier: Apache-2.0

package bundles

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// ControllersFolder is the folder in the cache with the image of the controllers, for a cluster that manages itself.
const ControllersFolder = "controllers"

// ControllersDir returns the folder of an image. Its only file is an image archive, compressed with zstd.
func ControllersDir(cache, image string) string {
	return filepath.Join(cache, ControllersFolder, image[strings.LastIndexAny(image, ":/")+1:])
}

// FindControllers returns the archive of an image in a cache. The error wraps fs.ErrNotExist if it is missing.
func FindControllers(cache, image string) (File, error) {
	dir := ControllersDir(cache, image)
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && sha256Form.MatchString(entry.Name()) {
			return File{Path: filepath.Join(dir, entry.Name()), Size: info.Size(), SHA256: entry.Name()}, nil
		}
	}
	if err == nil {
		err = fs.ErrNotExist
	}
	return File{}, fmt.Errorf("find the archive of image %s: %w", image, err)
}
