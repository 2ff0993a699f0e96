// SPDX-License-Identifier: Apache-2.0

package contents

import (
	"bytes"
	"context"
	"crypto/aes"
	"encoding/base64"
	"errors"
	"fmt"

	apiserverv1 "k8s.io/apiserver/pkg/apis/apiserver/v1"
	"k8s.io/apiserver/pkg/storage/value"
	aestransformer "k8s.io/apiserver/pkg/storage/value/encrypt/aes"
	"k8s.io/apiserver/pkg/storage/value/encrypt/secretbox"
	"sigs.k8s.io/yaml"
)

// encrypted starts each value that an API server has encrypted. PROVIDER:VERSION:KEY: follows.
const encrypted = "k8s:enc:"

// Ciphers are the keys with which an API server has encrypted objects. The zero value has none.
type Ciphers struct{ all []value.PrefixTransformer }

// Add takes the keys of an EncryptionConfiguration, for all resources. It skips KMS providers, whose keys are elsewhere.
func (c *Ciphers) Add(text []byte) error {
	var config apiserverv1.EncryptionConfiguration
	if err := yaml.Unmarshal(text, &config); err != nil || len(config.Resources) == 0 {
		return errors.New("it is no EncryptionConfiguration") // the parser's own error could quote a key
	}
	var problems []error
	add := func(provider string, keys []apiserverv1.Key) {
		for _, key := range keys {
			transformer, err := newTransformer(provider, key.Secret)
			if err != nil {
				problems = append(problems, fmt.Errorf("the %s key %.60q is not valid", provider, key.Name))
				continue
			}
			c.all = append(c.all, value.PrefixTransformer{Prefix: []byte(encrypted + provider + ":v1:" + key.Name + ":"), Transformer: transformer})
		}
	}
	for _, resources := range config.Resources {
		for _, provider := range resources.Providers {
			switch {
			case provider.AESGCM != nil:
				add("aesgcm", provider.AESGCM.Keys)
			case provider.AESCBC != nil:
				add("aescbc", provider.AESCBC.Keys)
			case provider.Secretbox != nil:
				add("secretbox", provider.Secretbox.Keys)
			}
		}
	}
	return errors.Join(problems...)
}

func newTransformer(provider, secret string) (value.Transformer, error) {
	key, err := base64.StdEncoding.DecodeString(secret)
	if err != nil {
		return nil, err
	}
	if provider == "secretbox" {
		if len(key) != 32 {
			return nil, aes.KeySizeError(len(key))
		}
		return secretbox.NewSecretboxTransformer([32]byte(key)), nil
	}
	block, err := aes.NewCipher(key)
	switch {
	case err != nil:
		return nil, err
	case provider == "aesgcm":
		return aestransformer.NewGCMTransformer(block)
	}
	return aestransformer.NewCBCTransformer(block), nil
}

func (c Ciphers) decrypt(ctx context.Context, key string, stored []byte) ([]byte, error) {
	rest, isEncrypted := bytes.CutPrefix(stored, []byte(encrypted))
	if !isEncrypted {
		return stored, nil
	}
	for _, cipher := range c.all { // several keys can have one name
		if sealed, fits := bytes.CutPrefix(stored, cipher.Prefix); fits {
			if plain, _, err := cipher.Transformer.TransformFromStorage(ctx, sealed, value.DefaultContext(key)); err == nil {
				return plain, nil
			}
		}
	}
	header := bytes.SplitN(rest, []byte(":"), 4)
	switch {
	case len(header) < 4:
		return nil, errUndecodable
	case string(header[0]) == "kms":
		return nil, fmt.Errorf("it is encrypted with the KMS provider %.60q, which only an API server can use; "+
			"slipway snapshot restore brings back all of etcd", header[2])
	}
	return nil, fmt.Errorf("it is encrypted with the %.20s key %.60q, which is missing or has changed; "+
		"pass the API server's file of that time with --encryption-config", header[0], header[2])
}
