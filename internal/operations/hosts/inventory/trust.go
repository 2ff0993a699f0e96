// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// server is a host or a jump host that is being added.
type server struct {
	destination
	// key is nil until the server has accepted one of the identities.
	identities []identity
	key        *privateKey
	// known are the entries of known_hosts, and pinned the keys in existing Hosts, which count more.
	known, pinned []knownKey
	// shown is the key that the server has.
	shown ssh.PublicKey
}

// remote returns the zero value for nil.
func (s *server) remote() remote.Server {
	if s == nil {
		return remote.Server{}
	}
	target := remote.Server{Address: s.address, Port: s.port, User: s.user}
	if s.key != nil {
		target.PrivateKey, target.Certificate = string(s.key.text), string(s.key.certificate)
	}
	if s.shown != nil {
		target.HostKey = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(s.shown)))
	}
	return target
}

func (s *server) spec() hostsv1.SSHServer {
	return hostsv1.SSHServer{Address: s.address, Port: s.port, User: s.user, KeySecret: s.key.secret, HostKey: s.remote().HostKey}
}

func (s *server) pin(host *hostsv1.Host, spec hostsv1.SSHServer) {
	if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(spec.HostKey)); err == nil {
		s.pinned = append(s.pinned, knownKey{key: key, origin: "Host " + host.Name})
	}
}

// expected returns the keys that the server may have without a question.
func (s *server) expected() []knownKey {
	if len(s.pinned) > 0 {
		return s.pinned
	}
	return slices.DeleteFunc(slices.Clone(s.known), func(one knownKey) bool { return one.revoked })
}

func (s *server) shows(one knownKey) bool { return bytes.Equal(one.key.Marshal(), s.shown.Marshal()) }

// fetchKey sets shown. A fingerprint does not reveal the type of its key, so it may have to ask for each type.
func (s *server) fetchKey(ctx context.Context, pool *remote.Pool, jump *server, fingerprints []string) error {
	var types []string
	for _, one := range s.expected() {
		types = append(types, one.key.Type())
	}
	target := remote.Target{Server: s.remote(), Jump: jump.remote()}
	var err error
	if s.shown, err = pool.HostKey(ctx, target, types...); err != nil {
		return err
	}
	if len(fingerprints) == 0 || slices.Contains(fingerprints, ssh.FingerprintSHA256(s.shown)) || slices.ContainsFunc(s.expected(), s.shows) {
		return nil
	}
	for _, keyType := range []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoRSA} {
		if keyType == s.shown.Type() {
			continue
		}
		if other, err := pool.HostKey(ctx, target, keyType); err == nil && slices.Contains(fingerprints, ssh.FingerprintSHA256(other)) {
			s.shown = other
			break
		}
	}
	return nil
}

// trust returns an error unless the key that a server shows is known, or the user accepts it.
func (v Inventory) trust(s *server, request AddRequest) error {
	name, fingerprint, expected := s.remote().String(), ssh.FingerprintSHA256(s.shown), s.expected()
	for _, one := range s.known {
		if one.revoked && s.shows(one) {
			return fmt.Errorf("the key %s of %s is revoked in %s; give the server a new key", fingerprint, name, one.origin)
		}
	}
	if slices.Contains(request.HostKeys, fingerprint) || slices.ContainsFunc(expected, s.shows) {
		return nil
	}
	const compare = `"ssh-keygen -lf /etc/ssh/ssh_host_%s_key.pub" on the server shows its fingerprint`
	kind, _, _ := strings.Cut(strings.TrimPrefix(s.shown.Type(), "ssh-"), "-")
	fact := fmt.Sprintf("%s has the unknown key %s; "+compare, name, fingerprint, kind)
	question, flags := "Trust this key?", "--host-key "+fingerprint+", or --accept-new-keys for all unknown keys"
	switch {
	case len(expected) > 0:
		old := expected[max(0, slices.IndexFunc(expected, func(one knownKey) bool { return one.key.Type() == s.shown.Type() }))]
		fact = fmt.Sprintf("the key of %s has CHANGED from %s (%s) to %s: it was installed again, or another machine answers at its address; "+compare,
			name, ssh.FingerprintSHA256(old.key), old.origin, fingerprint, kind)
		question, flags = "Trust the changed key?", "--host-key "+fingerprint
	case request.AcceptNewKeys:
		v.Report("Trusting the new key %s of %s.", fingerprint, name)
		return nil
	}
	if v.Confirm == nil {
		return fmt.Errorf("%s. To trust it, add %s", fact, flags)
	}
	yes, err := v.Confirm(fact + ".\n" + question)
	if err == nil && !yes {
		err = errors.New("the key of " + name + " is not trusted")
	}
	return err
}
