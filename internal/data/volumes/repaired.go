// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/crypto/scrypt"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// A repair by restic saves a snapshot under a new ID, and names the old one in it. This file reads that name, because a list must find
// the repaired backup also if no machine is left. It checks no MAC: restic does that before it restores anything.

// The limits are for files that root on a node can write.
const maxKeys, maxKeyMemory, maxKeyRounds, maxUndescribed = 4, 128 << 20, 32, 1000

// deriving limits the memory of scrypt in this process.
var deriving sync.Mutex

// describeRepaired returns descriptions for the snapshots that restic has made from described ones.
func (r *repository) describeRepaired(ctx context.Context, password string, ids []string, c catalog) (list []volumetasks.Backup, _ error) {
	key, err := r.masterKey(ctx, password)
	if key == nil {
		return nil, err
	}
	for _, id := range ids[:min(len(ids), maxUndescribed)] {
		content, err := r.dir.Read(ctx, "snapshots/"+id)
		if ignoreMissing(err) != nil {
			return nil, err
		}
		var snapshot struct {
			Time     time.Time
			Original string
		}
		if fmt.Sprintf("%x", sha256.Sum256(content)) != id || !decrypt(key, content, &snapshot) || snapshot.Original == "" {
			continue
		}
		// After two repairs in a row, the original never had a description. Repairs keep the time.
		candidates := slices.DeleteFunc(slices.Concat(c.backups, c.gone), func(b volumetasks.Backup) bool { return b.ID != snapshot.Original })
		if len(candidates) == 0 {
			candidates = c.gone
		}
		if len(candidates) > 0 {
			backup := slices.MinFunc(candidates, func(a, b volumetasks.Backup) int {
				return cmp.Compare(a.Time.Sub(snapshot.Time).Abs(), b.Time.Sub(snapshot.Time).Abs())
			})
			backup.ID, backup.Repaired = id, true
			list = append(list, backup)
		}
	}
	return list, nil
}

// masterKey returns nil if the password opens no key of the repository.
func (r *repository) masterKey(ctx context.Context, password string) ([]byte, error) {
	files, err := r.dir.Sizes(ctx, "keys/")
	for _, name := range slices.Sorted(maps.Keys(files))[:min(len(files), maxKeys)] {
		text, err := r.dir.Read(ctx, name)
		if ignoreMissing(err) != nil {
			return nil, err
		}
		var file struct {
			N, R, P    int
			Salt, Data []byte
		}
		if json.Unmarshal(text, &file) != nil {
			continue
		}
		fitsMemory := file.R >= 1 && file.R <= 64 && file.N <= maxKeyMemory/128/file.R
		fitsTime := file.P >= 1 && file.P <= maxKeyRounds
		if !fitsMemory || !fitsTime {
			continue
		}
		deriving.Lock()
		key, err := scrypt.Key([]byte(password), file.Salt, file.N, file.R, file.P, 32)
		deriving.Unlock()
		var master struct{ Encrypt []byte }
		if err == nil && decrypt(key, file.Data, &master) {
			return master.Encrypt, nil
		}
	}
	return nil, err
}

// decrypt reads JSON, which may be compressed, between a nonce and a MAC.
func decrypt(key, content []byte, into any) bool {
	const nonce, mac, compressed = aes.BlockSize, 16, "\x02"
	block, err := aes.NewCipher(key)
	if err != nil || len(content) <= nonce+mac {
		return false
	}
	plain := make([]byte, len(content)-nonce-mac)
	cipher.NewCTR(block, content[:nonce]).XORKeyStream(plain, content[nonce:len(content)-mac])
	if packed, found := bytes.CutPrefix(plain, []byte(compressed)); found {
		decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(16<<20))
		if err != nil {
			return false
		}
		defer decoder.Close()
		if plain, err = decoder.DecodeAll(packed, nil); err != nil {
			return false
		}
	}
	return json.Unmarshal(plain, into) == nil
}
