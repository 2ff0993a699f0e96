// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"sync"
	"sync/atomic"
)

// parseCache caches parsed public data by the hash of its text. Controllers plan for a control plane again and
// again with the same Secrets, and parsing a private key costs more than most plans. Private keys are never
// cached.
type parseCache[T any] struct {
	entries sync.Map
	count   atomic.Int64
}

// maxCacheEntries is enough for some Secrets of each of a thousand clusters. A full cache is cleared.
const maxCacheEntries = 8192

var (
	publicKeyCache   parseCache[crypto.PublicKey]
	certificateCache parseCache[[]*x509.Certificate]
	kubeconfigCache  parseCache[Kubeconfig]
	// signatureCache has certificates followed by the certificate of the CA that signed them.
	signatureCache parseCache[struct{}]
)

// getOrParse does not cache errors.
func (r *parseCache[T]) getOrParse(text []byte, parse func([]byte) (T, error)) (T, error) {
	hash := sha256.Sum256(text)
	if there, ok := r.entries.Load(hash); ok {
		return there.(T), nil
	}
	parsed, err := parse(text)
	if err != nil {
		return parsed, err
	}
	if r.count.Add(1) > maxCacheEntries {
		r.entries.Clear()
		r.count.Store(1)
	}
	r.entries.Store(hash, parsed)
	return parsed, nil
}
