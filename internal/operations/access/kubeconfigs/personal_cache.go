// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/system/files"
)

// cacheEntry is the file of one Profile.
type cacheEntry struct {
	Credential
	// Tried is the time of the last request, and Problem its error.
	Tried   time.Time `json:"tried"`
	Problem string    `json:"problem,omitempty"`
}

// cachePath is outside $SLIPWAY_CACHE, which users share and copy to other machines.
func (p Profile) cachePath() (string, error) {
	folder, err := os.UserCacheDir()
	name := sha256.Sum256(fmt.Appendf(nil, "%q %q", p.Files, p.arguments()))
	return filepath.Join(folder, "slipway-credentials", fmt.Sprintf("%x.json", name[:16])), err
}

// load returns an empty entry for a missing or damaged file, which the next request replaces.
func (p Profile) load() (cached cacheEntry) {
	if path, err := p.cachePath(); err == nil {
		if text, err := os.ReadFile(path); err == nil && json.Unmarshal(text, &cached) == nil {
			return cached
		}
	}
	return cacheEntry{}
}

// store needs no lock: each of several processes writes a whole and valid file.
func (p Profile) store(cached cacheEntry) error {
	path, err := p.cachePath()
	if err != nil {
		return err
	}
	folder := filepath.Dir(path)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	others, _ := os.ReadDir(folder) // expired keys do no harm
	for _, other := range others {
		if info, err := other.Info(); err == nil && time.Since(info.ModTime()) > personal.MaxLifetime {
			_ = os.Remove(filepath.Join(folder, other.Name()))
		}
	}
	text, err := json.Marshal(cached)
	if err != nil {
		return err
	}
	return files.Replace(path, text, 0o600)
}
