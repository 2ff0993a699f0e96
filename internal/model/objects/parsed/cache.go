// SPDX-License-Identifier: Apache-2.0

// Package parsed caches the results of parsers. Controllers plan again and again with the same texts, and parsing
// some of them costs more than most plans.
package parsed

import (
	"crypto/sha256"
	"sync"
	"sync/atomic"
)

// Cache holds parsed values by the hash of their text. Callers share them, and must not change them. The zero value is empty.
type Cache[T any] struct {
	entries sync.Map
	count   atomic.Int64
}

// maxEntries is enough for some Secrets of each of a thousand clusters. A full cache is cleared. A long text counts as several
// entries, because users and workload clusters choose its length.
const maxEntries, bytesPerEntry = 8192, 8192

// GetOrParse does not cache errors.
func (r *Cache[T]) GetOrParse(text []byte, parse func([]byte) (T, error)) (T, error) {
	hash := sha256.Sum256(text)
	if there, ok := r.entries.Load(hash); ok {
		return there.(T), nil
	}
	parsed, err := parse(text)
	if err != nil {
		return parsed, err
	}
	if weight := int64(1 + len(text)/bytesPerEntry); r.count.Add(weight) > maxEntries {
		r.entries.Clear()
		r.count.Store(weight)
	}
	r.entries.Store(hash, parsed)
	return parsed, nil
}
