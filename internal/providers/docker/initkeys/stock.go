// SPDX-License-Identifier: Apache-2.0

// Package initkeys generates the RSA keys of kubeadm init while the first machine of a cluster boots. kubeadm would generate them one by one
// before it starts the kubelet. It takes a key only with its certificate, so this package signs these as kubeadm does.
package initkeys

import (
	"crypto/rand"
	"crypto/rsa"
	"sync"
)

// stockSize is the number of leaves.
const stockSize = 10

// Stock keeps keys in memory, and hands each out once. The zero value is empty.
type Stock struct {
	mu              sync.Mutex
	keys            []*rsa.PrivateKey
	wanted, filling bool
}

// Fill generates keys until there are enough for one machine, or until a machine takes them. It returns at once if another call does that.
func (s *Stock) Fill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wanted = true; s.filling {
		return
	}
	s.filling = true
	for s.wanted && len(s.keys) < stockSize {
		s.mu.Unlock()
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		s.mu.Lock()
		if err != nil {
			break // kubeadm generates the others
		}
		s.keys = append(s.keys, key)
	}
	s.filling = false
}

func (s *Stock) take() (keys []*rsa.PrivateKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys, s.keys, s.wanted = s.keys, nil, false
	return keys
}
