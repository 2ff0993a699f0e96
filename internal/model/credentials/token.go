// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// DefaultTokenTTL is the lifetime of a bootstrap token unless a flag sets another.
	DefaultTokenTTL = 15 * time.Minute
	// TokenSecretType is the type of Secrets in TokenNamespace of the workload cluster that kube-apiserver's
	// bootstrap authenticator and kube-controller-manager's token cleaner read.
	TokenSecretType corev1.SecretType = "bootstrap.kubernetes.io/token"
	TokenNamespace                    = metav1.NamespaceSystem
	// TokenGroup is the group that kubeadm allows to register nodes.
	TokenGroup = "system:bootstrappers:kubeadm:default-node-token"

	tokenAlphabet     = "abcdefghijklmnopqrstuvwxyz0123456789"
	tokenIDLength     = 6
	tokenSecretLength = 16
)

var tokenPattern = regexp.MustCompile(`^([a-z0-9]{6})\.([a-z0-9]{16})$`)

// Token is a bootstrap token. ID is public (it names the Secret), Secret is not.
type Token struct {
	ID     string
	Secret string
}

// Value returns the token in kubeadm's format, "<id>.<secret>".
func (t Token) Value() string { return t.ID + "." + t.Secret }

// String omits the secret half, so tokens may appear in logs.
func (t Token) String() string { return t.ID + ".<secret>" }

// GoString is String, for %#v.
func (t Token) GoString() string { return t.String() }

// SecretName returns the name of the token's Secret in the workload cluster.
func (t Token) SecretName() string { return "bootstrap-token-" + t.ID }

// SignatureKey is the key of the token's signature in the ConfigMap cluster-info.
func (t Token) SignatureKey() string { return "jws-kubeconfig-" + t.ID }

// Sign returns the signature by which a joining machine trusts the kubeconfig in cluster-info: a JWS with detached content
// (RFC 7515, appendix F). kube-controller-manager computes the same text.
func (t Token) Sign(kubeconfig string) string {
	encode := base64.RawURLEncoding.EncodeToString
	header := encode(fmt.Appendf(nil, `{"alg":"HS256","kid":%q}`, t.ID))
	sum := hmac.New(sha256.New, []byte(t.Secret))
	sum.Write([]byte(header + "." + encode([]byte(kubeconfig))))
	return header + ".." + encode(sum.Sum(nil))
}

// NewToken generates a token of about 113 random bits. The same bytes give the same token.
func NewToken(random io.Reader) (Token, error) {
	id, err := randomString(tokenIDLength, random)
	if err != nil {
		return Token{}, fmt.Errorf("make bootstrap token: %w", err)
	}
	secret, err := randomString(tokenSecretLength, random)
	if err != nil {
		return Token{}, fmt.Errorf("make bootstrap token: %w", err)
	}
	return Token{ID: id, Secret: secret}, nil
}

// ParseToken parses "<id>.<secret>". The error does not repeat the text, which may be a mistyped secret.
func ParseToken(text string) (Token, error) {
	parts := tokenPattern.FindStringSubmatch(text)
	if parts == nil {
		return Token{}, errors.New("parse bootstrap token: it is not of the form abcdef.0123456789abcdef (6 and 16 of a-z, 0-9); make one with kubeadm token generate")
	}
	return Token{ID: parts[1], Secret: parts[2]}, nil
}

// TokenSecret returns the Secret of a token. The workload cluster deletes it after it has expired. expires has
// a precision of one second.
func TokenSecret(token Token, expires time.Time, description string) *corev1.Secret {
	return &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: TokenNamespace, Name: token.SecretName()},
		Type:       TokenSecretType,
		Data: map[string][]byte{
			"token-id":                       []byte(token.ID),
			"token-secret":                   []byte(token.Secret),
			"expiration":                     []byte(expires.UTC().Format(time.RFC3339)),
			"usage-bootstrap-authentication": []byte("true"),
			"usage-bootstrap-signing":        []byte("true"),
			"auth-extra-groups":              []byte(TokenGroup),
			"description":                    []byte(description),
		},
	}
}

// TokenFromSecret is the inverse of TokenSecret. A token without expiration never expires; expires is zero
// then.
func TokenFromSecret(secret *corev1.Secret) (token Token, expires time.Time, err error) {
	token, err = ParseToken(string(secret.Data["token-id"]) + "." + string(secret.Data["token-secret"]))
	if err != nil {
		return Token{}, time.Time{}, fmt.Errorf("Secret %s/%s: %w", secret.Namespace, secret.Name, err)
	}
	if token.SecretName() != secret.Name {
		return Token{}, time.Time{}, fmt.Errorf("Secret %s/%s: token-id %q belongs into a Secret named %s; the cluster ignores it under this name", secret.Namespace, secret.Name, token.ID, token.SecretName())
	}
	text, found := secret.Data["expiration"]
	if !found {
		return token, time.Time{}, nil
	}
	expires, err = time.Parse(time.RFC3339, string(text))
	if err != nil {
		return Token{}, time.Time{}, fmt.Errorf("Secret %s/%s, key expiration: %q is not a time of the form %s", secret.Namespace, secret.Name, text, time.RFC3339)
	}
	return token, expires, nil
}

// TokenNeedsRefresh reports whether less than five sixths of the TTL are left. Tokens are refreshed until their
// machine has joined, because slow infrastructure must not meet an expired token.
func TokenNeedsRefresh(expires time.Time, ttl time.Duration, now time.Time) bool {
	return !expires.IsZero() && expires.Sub(now) < ttl*5/6
}

// randomString drops bytes above the largest multiple of the alphabet's size; otherwise some letters would be
// more likely.
func randomString(length int, random io.Reader) (string, error) {
	const usable = 256 - 256%len(tokenAlphabet)
	// A source that returns only unusable bytes must cause an error, not an endless loop.
	const tries = 1 << 12
	out := make([]byte, 0, length)
	octet := make([]byte, 1)
	for range tries {
		if len(out) == length {
			return string(out), nil
		}
		if _, err := io.ReadFull(random, octet); err != nil {
			return "", fmt.Errorf("read randomness: %w", err)
		}
		if int(octet[0]) < usable {
			out = append(out, tokenAlphabet[int(octet[0])%len(tokenAlphabet)])
		}
	}
	return "", errors.New("read randomness: the source repeats itself")
}
