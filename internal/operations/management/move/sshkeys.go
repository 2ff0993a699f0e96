// SPDX-License-Identifier: Apache-2.0

package move

import (
	"encoding/base64"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// meaning is content, with the public key in place of a Secret's private SSH key. OpenSSH's format has random bytes, so each
// slipway host add stores another text for the same key.
func meaning(o *object) map[string]any {
	if is(o, classKind) {
		return withoutAdditions(o)
	}
	if !is(o, secretKind) || o.Object["type"] != string(corev1.SecretTypeSSHAuth) {
		return content(o)
	}
	fields := content(o)
	data, _, _ := unstructured.NestedMap(fields, "data")
	encoded, _ := data[corev1.SSHAuthPrivateKey].(string)
	text, _ := base64.StdEncoding.DecodeString(encoded)
	if signer, err := ssh.ParsePrivateKey(text); err == nil {
		data[corev1.SSHAuthPrivateKey] = signer.PublicKey().Marshal()
		fields["data"] = data
	}
	return fields
}
