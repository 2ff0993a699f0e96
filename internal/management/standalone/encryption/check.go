// SPDX-License-Identifier: Apache-2.0

package encryption

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/nacl/secretbox"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
)

// secretboxPrefix is the prefix of values that kube-apiserver encrypted with secretbox. Then follow the
// name of the key, a colon, the nonce and the box.
const secretboxPrefix = "k8s:enc:secretbox:v1:"

// Check checks that the key can decrypt the data in etcd. kube-apiserver also starts with a
// wrong key, but cannot read any Secret.
func Check(ctx context.Context, home datadir.Dir, etcd *localetcd.Client) error {
	configuration, err := Read(home)
	if err != nil {
		return err
	}
	keys, err := encryptionKeys(home, configuration)
	if err != nil {
		return err
	}
	encrypted := 0
	for _, resource := range Resources {
		found, err := etcd.Get(ctx, localetcd.Prefix(resource), clientv3.WithPrefix(), clientv3.WithLimit(20))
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
	return &datadir.DamageError{Problem: fmt.Sprintf("the Secrets of this management cluster are encrypted with another key than that in %s",
		home.EncryptionPath()),
		NextStep: home.RestoreFileAdvice()}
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

func Read(d datadir.Dir) (encryptionConfiguration, error) {
	var configuration encryptionConfiguration
	content, err := os.ReadFile(d.EncryptionPath())
	if err != nil {
		return configuration, fmt.Errorf("read encryption key: %w", err)
	}
	if err := yaml.Unmarshal(content, &configuration); err != nil {
		return configuration, damagedKeyError(d, err)
	}
	return configuration, nil
}

// encryptionKeys returns the secretbox keys by name.
func encryptionKeys(d datadir.Dir, configuration encryptionConfiguration) (map[string][32]byte, error) {
	all := map[string][32]byte{}
	for _, group := range configuration.Resources {
		for _, provider := range group.Providers {
			keys, err := secretboxKeys(d, provider)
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
func secretboxKeys(d datadir.Dir, provider map[string]json.RawMessage) ([]secretboxKey, error) {
	if provider["secretbox"] == nil {
		return nil, nil
	}
	var box struct {
		Keys []struct{ Name, Secret string }
	}
	if err := json.Unmarshal(provider["secretbox"], &box); err != nil {
		return nil, damagedKeyError(d, err)
	}
	var keys []secretboxKey
	for _, key := range box.Keys {
		raw, err := base64.StdEncoding.DecodeString(key.Secret)
		if err != nil || len(raw) != 32 {
			return nil, damagedKeyError(d, fmt.Errorf("key %q is not 32 bytes in base64", key.Name))
		}
		keys = append(keys, secretboxKey{name: key.Name, secret: [32]byte(raw)})
	}
	return keys, nil
}

func damagedKeyError(d datadir.Dir, cause error) error {
	return &datadir.DamageError{Problem: "the encryption key " + d.EncryptionPath() + " is damaged", Cause: cause, NextStep: d.RestoreFileAdvice()}
}

// DecryptValues decrypts values of etcd in place, and keeps the plain ones.
func DecryptValues(d datadir.Dir, values [][]byte) ([][]byte, error) {
	configuration, err := Read(d)
	if err != nil {
		return nil, err
	}
	keys, err := encryptionKeys(d, configuration)
	if err != nil {
		return nil, err
	}
	for i, value := range values {
		if box, encrypted := bytes.CutPrefix(value, []byte(secretboxPrefix)); encrypted {
			var ok bool
			values[i], ok = decrypt(keys, box)
			if !ok {
				return nil, &datadir.DamageError{Problem: "the objects are encrypted with another key than that in " + d.EncryptionPath(), NextStep: d.RestoreFileAdvice()}
			}
		}
	}
	return values, nil
}

// DecryptSaved decrypts the values of a backup in place, with the encryption.yaml in it.
func DecryptSaved(file []byte, values map[string][]byte) error {
	var configuration encryptionConfiguration
	invalid := yaml.Unmarshal(file, &configuration)
	keys, err := encryptionKeys("", configuration)
	if invalid != nil || err != nil { // their texts could quote a key
		return errors.New("its encryption.yaml is damaged")
	}
	for key, value := range values {
		if !bytes.HasPrefix(value, []byte("k8s:enc:")) {
			continue
		}
		plain, ok := decrypt(keys, bytes.TrimPrefix(value, []byte(secretboxPrefix)))
		if !ok {
			return fmt.Errorf("no secretbox key in its encryption.yaml decrypts %.200q", key)
		}
		values[key] = plain
	}
	return nil
}
