// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"path"
	"slices"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// Trust has the public keys that a part of a running cluster accepts for one purpose.
type Trust struct {
	// By names that part in messages.
	By  string
	IDs []string
	// Signer is the key with which it signs; empty if that is unknown.
	Signer string
}

// TrustIn returns the Trust of a program that has this PEM text of a pair.
func TrustIn(cert []byte, by string) Trust {
	trust := Trust{By: by, IDs: keyIDs(cert)}
	if len(trust.IDs) > 0 {
		trust.Signer = trust.IDs[0]
	}
	return trust
}

// Accepts reports whether a new machine with this PEM text and the running part would accept each other. That holds in each stage of a rotation.
func (t Trust) Accepts(cert []byte) bool {
	ids := keyIDs(cert)
	return len(ids) > 0 && slices.Contains(t.IDs, ids[0]) && (t.Signer == "" || slices.Contains(ids, t.Signer))
}

// keyIDs identifies the keys in certificates or public keys, as kube-apiserver does in tokens. A renewed certificate keeps its key.
func keyIDs(text []byte) (ids []string) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		key, err := parsePublicKey(pem.EncodeToMemory(block))
		if err != nil {
			continue
		}
		if der, err := x509.MarshalPKIXPublicKey(key); err == nil {
			sum := sha256.Sum256(der)
			ids = append(ids, base64.RawURLEncoding.EncodeToString(sum[:]))
		}
	}
	return ids
}

// TrustOfServer returns the keys that an API server publishes. get returns the body at a path, or nil. The result is false if the server does
// not publish this purpose, or if the spec gives it other files than the cluster's Secret.
func TrustOfServer(purpose Purpose, spec bootstrapv1.KubeadmConfigSpec, get func(path string) []byte) (Trust, bool) {
	var answer struct {
		Keys []struct{ Kid string }
		Data map[string]string
	}
	trust := Trust{By: "the API server"}
	switch {
	case !ServerUsesSecret(purpose, spec):
	case purpose == ServiceAccount:
		_ = json.Unmarshal(get("/openid/v1/jwks"), &answer) // another answer has no keys
		for _, key := range answer.Keys {
			trust.IDs = append(trust.IDs, key.Kid)
		}
	case purpose == FrontProxyCA:
		_ = json.Unmarshal(get("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"), &answer)
		trust.IDs = keyIDs([]byte(answer.Data["requestheader-client-ca-file"]))
	}
	return trust, len(trust.IDs) > 0
}

// ServerUsesSecret is false if a spec gives the API server other files for a purpose than the ones from the cluster's Secret.
func ServerUsesSecret(purpose Purpose, spec bootstrapv1.KubeadmConfigSpec) bool {
	if purpose == ServiceAccount {
		return !overrides(spec, purpose, "service-account-key-file", "service-account-signing-")
	}
	return purpose != FrontProxyCA || !overrides(spec, purpose, "requestheader-client-ca-file")
}

// overrides reports whether a flag, a patch or a file of the user replaces a pair.
func overrides(spec bootstrapv1.KubeadmConfigSpec, purpose Purpose, flags ...string) bool {
	cert, _ := FilesOnMachines(purpose, spec.ClusterConfiguration)
	hasFlag := func(text string) bool {
		return slices.ContainsFunc(flags, func(flag string) bool { return strings.Contains(text, flag) })
	}
	return slices.ContainsFunc(spec.ClusterConfiguration.APIServer.ExtraArgs, func(arg bootstrapv1.Arg) bool { return hasFlag(arg.Name) }) ||
		slices.ContainsFunc(spec.Files, func(file bootstrapv1.File) bool {
			isHiddenPatch := strings.HasPrefix(path.Base(file.Path), "kube-apiserver") && (file.Encoding != "" || file.ContentFrom.Secret.Name != "")
			return path.Clean(file.Path) == cert || hasFlag(file.Content) || isHiddenPatch
		})
}

// LooksGenerated reports whether a valid pair has the form that Slipway and kubeadm generate. Other pairs are a user's own.
func (p Pair) LooksGenerated(purpose Purpose) bool {
	if purpose == ServiceAccount {
		return true
	}
	all, err := parseCertificates(p.Cert)
	return err == nil && p.HasKey() && all[0].Subject.CommonName == purpose.commonName() && bytes.Equal(all[0].RawIssuer, all[0].RawSubject)
}
