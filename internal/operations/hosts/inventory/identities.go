// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// identity is a key, or a certificate for one, that can be offered to a server. Only the accepted one is opened and stored.
type identity struct {
	public ssh.PublicKey
	// open may ask for a passphrase.
	open func() (*privateKey, error)
}

// identities returns the key of the flag, else the configured keys and the stored one. As ssh does, it skips files that it cannot use.
func (a *addition) identities(ctx context.Context, flag string, settings sshSettings, old *hostsv1.SSHServer) ([]identity, error) {
	if flag != "" {
		return a.identitiesOf(flag, settings.certificateFiles)
	}
	var all []identity
	var skipped error
	for _, file := range settings.identityFiles {
		found, err := a.identitiesOf(file, settings.certificateFiles)
		all = append(all, found...)
		if !errors.Is(err, fs.ErrNotExist) {
			skipped = cmp.Or(skipped, err)
		}
	}
	if old != nil {
		key, err := a.storedKey(ctx, old.KeySecret)
		skipped = cmp.Or(skipped, err)
		if err == nil {
			all = append(all, identity{key.public, func() (*privateKey, error) { return key, nil }})
		}
	}
	if len(all) == 0 {
		return nil, skipped
	}
	return all, nil
}

func (a *addition) openKey(file string) (*privateKey, error) {
	return once(a.keys, file, func() (*privateKey, error) { return a.readKey(file) })
}

// identitiesOf returns a key before its certificates, which expire.
func (a *addition) identitiesOf(file string, certificateFiles []string) ([]identity, error) {
	plain := identity{open: func() (*privateKey, error) { return a.openKey(file) }}
	// A flag's file is open already. It may be a pipe, which can be read only once.
	if _, opened := a.keys[file]; !opened {
		text, _ := readKeyFile(file)
		_, err := ssh.ParseRawPrivateKey(text)
		if locked := (*ssh.PassphraseMissingError)(nil); errors.As(err, &locked) {
			plain.public = locked.PublicKey
		}
	}
	if plain.public == nil {
		key, err := plain.open()
		if err != nil {
			return nil, err
		}
		plain.public = key.public
	}
	all := []identity{plain}
	for _, path := range slices.Compact(append(slices.Clone(certificateFiles), file+"-cert.pub")) {
		text, _ := readKeyFile(path)
		if certificate := remote.ParseCertificate(string(text)); certificate != nil && bytes.Equal(certificate.Key.Marshal(), plain.public.Marshal()) {
			all = append(all, identity{certificate, func() (*privateKey, error) { return a.certify(file, certificate) }})
		}
	}
	return all, nil
}

// certify gives each certificate a Secret of its own, because other Hosts may need another one for the same key.
func (a *addition) certify(file string, certificate *ssh.Certificate) (*privateKey, error) {
	key, err := a.openKey(file)
	if err != nil {
		return nil, err
	}
	name := secretName(certificate)
	return once(a.keys, name, func() (*privateKey, error) {
		return &privateKey{secret: name, text: key.text, public: certificate, certificate: ssh.MarshalAuthorizedKey(certificate)}, nil
	})
}

func secretName(key ssh.PublicKey) string {
	return fmt.Sprintf("ssh-key-%.8x", sha256.Sum256(key.Marshal()))
}

// offer drops the identities before the first one that a trusted server accepts.
func (s *server) offer(ctx context.Context, pool *remote.Pool, jump *server) error {
	var keys []ssh.PublicKey
	var distinct []identity
	for _, one := range s.identities {
		if !slices.ContainsFunc(keys, func(key ssh.PublicKey) bool { return bytes.Equal(key.Marshal(), one.public.Marshal()) }) {
			keys, distinct = append(keys, one.public), append(distinct, one)
		}
	}
	if len(keys) == 1 {
		return nil
	}
	at, err := pool.AcceptedKey(ctx, remote.Target{Server: s.remote(), Jump: jump.remote()}, keys)
	s.identities = distinct[at:]
	return err
}

// openKey sets key after offer.
func (s *server) openKey() (err error) {
	s.key, err = s.identities[0].open()
	return err
}
