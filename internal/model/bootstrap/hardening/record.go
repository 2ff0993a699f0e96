// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

const (
	// Annotation on a KubeadmControlPlane, with the value "true" before its first Machine, gives the cluster encrypted Secrets and other safe defaults.
	Annotation = "slipway.dev/safe-defaults"
	// SafeDefaultsCondition is True on the KubeadmControlPlane of a cluster that has the defaults. Its reason is the Mode.
	SafeDefaultsCondition = "SafeDefaults"
	// TooLateReason is the reason of FieldsIgnored on a control plane that asks for the defaults after its first Machine.
	TooLateReason = "ClusterHasData"
	// Entry has an EncryptionConfiguration, or NoKey.
	Entry = "encryption.yaml"
	// NoKey leaves the encryption to the user.
	NoKey = "none"
)

// SecretName returns the Secret with the Entry. All tools that carry a cluster elsewhere know it.
func SecretName(cluster string) string {
	return credentials.SecretName(cluster, credentials.ServiceAccount)
}

// Mode is the part of the Entry that is no secret.
type Mode string

// A cluster without the Entry has no defaults.
const (
	Off        Mode = ""
	WithKey    Mode = "WithKey"
	WithoutKey Mode = "WithoutKey"
)

// ModeOf reads an Entry.
func ModeOf(entry []byte) Mode {
	switch string(bytes.TrimSpace(entry)) {
	case "":
		return Off
	case NoKey:
		return WithoutKey
	}
	return WithKey
}

// ReportedMode is for readers of a control plane that must not read Secrets.
func ReportedMode(controlPlane map[string]any) Mode {
	field, _, _ := unstructured.NestedFieldNoCopy(controlPlane, "status", "conditions")
	all, _ := field.([]any)
	for _, one := range all {
		if condition, _ := one.(map[string]any); condition["type"] == SafeDefaultsCondition && condition["status"] == "True" {
			return Mode(fmt.Sprint(condition["reason"]))
		}
	}
	return Off
}

// Requested reports whether a control plane asks for the defaults. A mistyped request counts, because they cannot be added later.
func Requested(controlPlane metav1.Object) bool {
	return effective.Of(controlPlane).SafeDefaults.Or(true)
}

// entryFormat uses secretbox, whose keys have no limit of writes. identity reads snapshots and external databases from before the key.
const entryFormat = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - secretbox: {keys: [{name: slipway, secret: %q}]}
  - identity: {}
`

const keyBytes = 32

// NewEntry returns the Entry of a cluster that has no data yet.
func NewEntry(spec bootstrapv1.KubeadmConfigSpec, random io.Reader) ([]byte, error) {
	if overridesEncryption(spec) || isRootless(spec.ClusterConfiguration) {
		return []byte(NoKey), nil
	}
	key := make([]byte, keyBytes)
	if _, err := io.ReadFull(random, key); err != nil {
		return nil, fmt.Errorf("generate the key for Secrets: %w", err)
	}
	return fmt.Appendf(nil, entryFormat, base64.StdEncoding.EncodeToString(key)), nil
}

// Placeholder returns an Entry of a mode for forecasts.
func Placeholder(mode Mode) []byte {
	if mode == WithoutKey {
		return []byte(NoKey)
	}
	return fmt.Appendf(nil, entryFormat, "placeholder")
}

// CheckEntry refuses an Entry that someone has damaged. The parser's own error could quote the key.
func CheckEntry(cluster string, entry []byte) error {
	if _, valid := parseEncryption(entry); !valid && ModeOf(entry) == WithKey {
		return fmt.Errorf("%s in Secret %s is no EncryptionConfiguration; restore it from %s on a control-plane machine",
			Entry, SecretName(cluster), inCertificates(bootstrapv1.ClusterConfiguration{}, keyFile))
	}
	return nil
}
