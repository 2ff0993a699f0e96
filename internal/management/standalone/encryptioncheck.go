// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/nacl/secretbox"
	"sigs.k8s.io/yaml"
)

// secretboxPrefix is the prefix of values that kube-apiserver encrypted with secretbox. Then follow the
// name of the key, a colon, the nonce and the box.
const secretboxPrefix = "k8s:enc:secretbox:v1:"

// etcdPrefix returns the prefix of the etcd keys of a resource.
func etcdPrefix(resource string) string {
	name, group, _ := strings.Cut(resource, ".")
	return path.Join("/registry", group, name) + "/"
}

// checkEncryption checks that the key can decrypt the data in etcd. kube-apiserver also starts with a
// wrong key, but cannot read any Secret.
func (m *ManagementCluster) checkEncryption(ctx context.Context) error {
	configuration, err := m.home.readEncryption()
	if err != nil {
		return err
	}
	keys, err := m.home.encryptionKeys(configuration)
	if err != nil {
		return err
	}
	encrypted := 0
	for _, resource := range encryptedResources {
		found, err := m.etcd.Get(ctx, etcdPrefix(resource), clientv3.WithPrefix(), clientv3.WithLimit(20))
		if err != nil {
			return fmt.Errorf("read from etcd: %w", err)
		}
		for _, pair := range found.Kvs {
			rest, isEncrypted := bytes.CutPrefix(pair.Value, []byte(secretboxPrefix))
			if !isEncrypted {
				continue
			}
			if _, ok := decrypt(keys, rest); ok {
				return nil
			}
			encrypted++
		}
	}
	if encrypted == 0 {
		return nil
	}
	return &DamageError{Problem: fmt.Sprintf("the Secrets of this management cluster are encrypted with another key than that in %s", m.home.encryptionPath()),
		NextStep: m.home.restoreFileAdvice()}
}

func decrypt(keys map[string][32]byte, value []byte) ([]byte, bool) {
	name, box, _ := bytes.Cut(value, []byte(":"))
	key, found := keys[string(name)]
	const nonceSize = 24
	if !found || len(box) < nonceSize {
		return nil, false
	}
	return secretbox.Open(nil, box[nonceSize:], (*[nonceSize]byte)(box[:nonceSize]), &key)
}

func (d dataDir) readEncryption() (encryptionConfiguration, error) {
	var configuration encryptionConfiguration
	content, err := os.ReadFile(d.encryptionPath())
	if err != nil {
		return configuration, fmt.Errorf("read encryption key: %w", err)
	}
	if err := yaml.Unmarshal(content, &configuration); err != nil {
		return configuration, d.damagedKeyError(err)
	}
	return configuration, nil
}

// encryptionKeys returns the secretbox keys by name.
func (d dataDir) encryptionKeys(configuration encryptionConfiguration) (map[string][32]byte, error) {
	all := map[string][32]byte{}
	for _, group := range configuration.Resources {
		for _, provider := range group.Providers {
			keys, err := d.secretboxKeys(provider)
			if err != nil {
				return nil, err
			}
			for _, key := range keys {
				all[key.name] = key.secret
			}
		}
	}
	return all, nil
}

type secretboxKey struct {
	name   string
	secret [32]byte
}

// secretboxKeys returns the keys of a provider, and none if it is not secretbox. The first one encrypts.
func (d dataDir) secretboxKeys(provider map[string]json.RawMessage) ([]secretboxKey, error) {
	if provider["secretbox"] == nil {
		return nil, nil
	}
	var box struct {
		Keys []struct{ Name, Secret string }
	}
	if err := json.Unmarshal(provider["secretbox"], &box); err != nil {
		return nil, d.damagedKeyError(err)
	}
	var keys []secretboxKey
	for _, key := range box.Keys {
		raw, err := base64.StdEncoding.DecodeString(key.Secret)
		if err != nil || len(raw) != 32 {
			return nil, d.damagedKeyError(fmt.Errorf("key %q is not 32 bytes in base64", key.Name))
		}
		keys = append(keys, secretboxKey{name: key.Name, secret: [32]byte(raw)})
	}
	return keys, nil
}

func (d dataDir) damagedKeyError(cause error) error {
	return &DamageError{Problem: "the encryption key " + d.encryptionPath() + " is damaged", Cause: cause, NextStep: d.restoreFileAdvice()}
}
