// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"slices"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// Identity has fingerprints of the keys on which the data in etcd depends.
type Identity struct {
	// Authorities lists the trusted public keys of each authority and of service accounts. The first one signs.
	Authorities map[credentials.Purpose][]string `json:"authorities,omitempty"`
	// SecretKeys are the providers and keys with which the API server reads Secrets.
	SecretKeys []string `json:"secretKeys,omitempty"`
}

// SecretData returns the data of a Secret in the namespace of the Cluster; nil if the Secret does not exist.
type SecretData func(name string) (map[string][]byte, error)

// NewIdentity returns the identity that a new control-plane machine of a cluster would get.
func NewIdentity(cluster string, spec bootstrapv1.KubeadmConfigSpec, secret SecretData) (identity Identity, err error) {
	identity.Authorities = map[credentials.Purpose][]string{}
	var defaults []byte
	for _, purpose := range credentials.Purposes() {
		data, err := secret(credentials.SecretName(cluster, purpose))
		if err != nil {
			return Identity{}, err
		}
		if purpose == credentials.ServiceAccount {
			defaults = data[hardening.Entry]
		}
		for block, rest := pem.Decode(data[credentials.CertKey]); block != nil; block, rest = pem.Decode(rest) {
			// A certificate that was renewed with the same key is the same authority.
			key := block.Bytes
			if certificate, err := x509.ParseCertificate(key); err == nil {
				key = certificate.RawSubjectPublicKeyInfo
			}
			identity.Authorities[purpose] = append(identity.Authorities[purpose], fingerprint(key))
		}
	}
	keys, err := secretKeys(spec, secret)
	identity.SecretKeys = withClusterKey(keys, defaults)
	return identity, err
}

func fingerprint(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:8])
}

// otherAuthority is empty if all match. Consecutive stages of a rotation match, because each trusts the other's signer.
func (i Identity) otherAuthority(present Identity) credentials.Purpose {
	for _, purpose := range credentials.Purposes() {
		then, now := i.Authorities[purpose], present.Authorities[purpose]
		if len(then) > 0 && (!slices.Contains(now, then[0]) || !slices.Contains(then, now[0])) {
			return purpose
		}
	}
	return ""
}

// mismatch continues the words "snapshot NAME".
func (i Identity) mismatch(present Identity) string {
	if purpose := i.otherAuthority(present); purpose != "" && len(present.Authorities[purpose]) == 0 {
		return fmt.Sprintf("needs the cluster's Secret that ends in -%s, which is missing or empty; restore it from a backup of the management cluster", purpose)
	} else if purpose != "" {
		return fmt.Sprintf("was saved with other CAs than the cluster has now in its Secret that ends in -%s, so its tokens and trust bundles "+
			"would not work; choose a snapshot from after the last rotation or change of that Secret", purpose)
	}
	if slices.Contains(present.SecretKeys, unknownKeys) {
		return ""
	}
	encrypts := slices.ContainsFunc(present.SecretKeys, func(key string) bool { return key != noEncryption })
	for _, key := range i.SecretKeys {
		if !slices.Contains(present.SecretKeys, key) && (key != unknownKeys || !encrypts) {
			return fmt.Sprintf("may contain Secrets that need the provider or key %q, which the API server lacks now; "+
				"add it to the file of encryption-provider-config again, or choose a newer snapshot; "+
				"with the safe defaults, that file is %s in the Secret that ends in -sa", key, hardening.Entry)
		}
	}
	return ""
}
