// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"time"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

const (
	day               = 24 * time.Hour
	authorityLifetime = 365 * day
	// A successor is published for a day before it signs, so that all API servers trust it.
	successorBefore = 120 * day
	successorAge    = day
)

// authorities are the content of the Secret: the authority that signs, and during a renewal its successor. The previous
// certificate stays in the bundle, because processes change their serving certificates at different times.
type authorities struct {
	current, next credentials.Pair
	previous      []byte
}

func authoritiesFrom(data map[string][]byte) authorities {
	return authorities{
		current:  credentials.Pair{Cert: data["ca.crt"], Key: data["ca.key"]},
		next:     credentials.Pair{Cert: data["next.crt"], Key: data["next.key"]},
		previous: data["previous.crt"],
	}
}

func (a authorities) data() map[string][]byte {
	data := map[string][]byte{}
	for name, value := range map[string][]byte{"ca.crt": a.current.Cert, "ca.key": a.current.Key, "next.crt": a.next.Cert, "next.key": a.next.Key, "previous.crt": a.previous} {
		if len(value) > 0 {
			data[name] = value
		}
	}
	return data
}

func (a authorities) bundle() []byte {
	return bytes.Join([][]byte{a.current.Cert, a.next.Cert, a.previous}, nil)
}

// remaining returns how long an authority is still valid; 0 for a damaged one.
func remaining(authority credentials.Pair, now time.Time) time.Duration {
	pair, err := tls.X509KeyPair(authority.Cert, authority.Key)
	if err != nil || !pair.Leaf.IsCA {
		return 0
	}
	return pair.Leaf.NotAfter.Sub(now)
}

// renewed returns the authorities after the steps that are due.
func (a authorities) renewed(now time.Time) (authorities, error) {
	if remaining(a.next, now) <= 0 {
		a.next = credentials.Pair{}
	}
	if remaining(a.current, now) < successorBefore && a.next.Cert == nil {
		var err error
		if a.next, err = credentials.NewWebhookAuthority(Name, authorityLifetime, now, rand.Reader); err != nil {
			return a, err
		}
	}
	switch {
	case remaining(a.current, now) <= 0:
		return authorities{current: a.next}, nil
	case a.next.Cert != nil && remaining(a.next, now) < authorityLifetime-successorAge:
		return authorities{current: a.next, previous: a.current.Cert}, nil
	}
	return a, nil
}
