// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

const (
	// moveLabel makes clusterctl move take a Secret along.
	moveLabel = "clusterctl.cluster.x-k8s.io/move"
	// maxKeyFile is several times the size of the largest RSA key.
	maxKeyFile = 64 << 10
)

var (
	byteOrderMark = []byte("\xef\xbb\xbf")
	// ownSecretName matches the Secrets that Add creates. Others belong to the user, and are never deleted.
	ownSecretName = regexp.MustCompile(`^ssh-key-[0-9a-f]{16}$`)
)

// privateKey is a key without a passphrase. Its Secret is named after its public key, so Hosts with the same key share one.
type privateKey struct {
	secret string
	text   []byte
	stored bool
	// public is offered to servers: the certificate if there is one, else the public key.
	public      ssh.PublicKey
	certificate []byte
}

// readKey reads a key file. Its errors quote nothing of the file.
func (v Inventory) readKey(path string) (*privateKey, error) {
	if len(path) > 4096 || strings.Contains(path, "PRIVATE KEY") {
		return nil, operations.UsageErrorf("pass the path of the key's file, not its content")
	}
	text, err := readKeyFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the key: %w", err)
	}
	raw, err := ssh.ParseRawPrivateKey(text)
	if locked := (*ssh.PassphraseMissingError)(nil); errors.As(err, &locked) {
		if raw, err = v.unlock(path, text); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, unusableKey(path, text)
	}
	signer, err := ssh.NewSignerFromKey(raw)
	if err != nil {
		return nil, unusableKey(path, text)
	}
	block, err := ssh.MarshalPrivateKey(raw, "")
	if err != nil {
		return nil, unusableKey(path, text)
	}
	return &privateKey{secret: secretName(signer.PublicKey()), text: pem.EncodeToMemory(block), public: signer.PublicKey()}, nil
}

func readKeyFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxKeyFile))
	return bytes.TrimSpace(bytes.TrimPrefix(text, byteOrderMark)), err
}

func (v Inventory) unlock(path string, text []byte) (any, error) {
	if v.Passphrase == nil {
		return nil, fmt.Errorf("the key %s has a passphrase; run the command in a terminal, or use a key without one", path)
	}
	v.Report("The controllers log in unattended, so the key %s will be stored in a Secret without its passphrase.", path)
	passphrase, err := v.Passphrase(path)
	if err != nil {
		return nil, err
	}
	raw, err := ssh.ParseRawPrivateKeyWithPassphrase(text, passphrase)
	if err != nil {
		return nil, fmt.Errorf("the passphrase does not open the key %s; try again, or use another key", path)
	}
	return raw, nil
}

func unusableKey(path string, text []byte) error {
	if _, _, _, _, err := ssh.ParseAuthorizedKey(text); err == nil || bytes.Contains(text, []byte("PUBLIC KEY")) {
		return fmt.Errorf("%s is a public key; pass the private key, usually the same path without .pub", path)
	}
	if bytes.HasPrefix(text, []byte("PuTTY-User-Key-File")) {
		return fmt.Errorf("%s is a key of PuTTY; convert it with: puttygen FILE -O private-openssh -o NEWFILE", path)
	}
	return fmt.Errorf("%s has no usable private key; use an Ed25519, ECDSA or RSA key that needs no hardware token, as from: ssh-keygen -t ed25519", path)
}

// storedKey reads the key that a Host has already.
func (v Inventory) storedKey(ctx context.Context, name string) (*privateKey, error) {
	secret := &corev1.Secret{}
	if err := v.Client.Get(ctx, client.ObjectKey{Namespace: v.Namespace, Name: name}, secret); err != nil {
		return nil, fmt.Errorf("its Secret %s cannot be read (%s); pass the key's file", name, operations.ErrorText(err))
	}
	key := &privateKey{secret: name, text: secret.Data[corev1.SSHAuthPrivateKey], certificate: secret.Data[hostsv1.CertificateKey], stored: true}
	signer, err := ssh.ParsePrivateKey(key.text)
	if err != nil {
		return nil, fmt.Errorf("its Secret %s has no usable key; pass the key's file", name)
	}
	key.public = signer.PublicKey()
	if certificate := remote.ParseCertificate(string(key.certificate)); certificate != nil {
		key.public = certificate
	}
	return key, nil
}

func (v Inventory) storeKey(ctx context.Context, key *privateKey) error {
	if key.stored {
		return nil
	}
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: v.Namespace, Name: key.secret, Labels: map[string]string{moveLabel: ""}},
		Type:       corev1.SecretTypeSSHAuth, Data: map[string][]byte{corev1.SSHAuthPrivateKey: key.text},
	}
	if len(key.certificate) > 0 {
		secret.Data[hostsv1.CertificateKey] = key.certificate
	}
	err := v.Client.Create(ctx, secret, operations.FieldOwner)
	if apierrors.IsAlreadyExists(err) { // its content may have been changed
		err = v.Client.Patch(ctx, secret, client.Merge, operations.FieldOwner)
	}
	if err != nil {
		return fmt.Errorf("store the key in Secret %s: %w", key.secret, err)
	}
	key.stored = true
	return nil
}

func keySecrets(list ...hostsv1.Host) []string {
	var names []string
	for _, host := range list {
		names = append(names, host.Spec.KeySecret)
		if host.Spec.Jump != nil {
			names = append(names, host.Spec.Jump.KeySecret)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// removeUnusedKeys deletes the Secrets among names that no Host uses.
func (v Inventory) removeUnusedKeys(ctx context.Context, names []string) error {
	all, err := List(ctx, v.Client, v.Namespace)
	if err != nil {
		return err
	}
	used := keySecrets(all...)
	for _, name := range names {
		if slices.Contains(used, name) || !ownSecretName.MatchString(name) {
			continue
		}
		err := v.Client.Delete(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: v.Namespace, Name: name}}, protection.Checked)
		if err == nil {
			v.Report("Secret %s is deleted, because no Host uses its key.", name)
		} else if !apierrors.IsNotFound(err) {
			return fmt.Errorf("delete the unused Secret %s: %w", name, err)
		}
	}
	return nil
}
