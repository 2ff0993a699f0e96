// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

func TestOnlyAUsersCAMayLackItsPrivateKey(t *testing.T) {
	missing := missingPairs("demo", &controlplanev1.KubeadmControlPlane{}, func(name string) *corev1.Secret {
		secret := &corev1.Secret{Data: map[string][]byte{credentials.CertKey: {1}}}
		if name != "demo-proxy" {
			secret.OwnerReferences = []metav1.OwnerReference{{Kind: controlplanev1.KubeadmControlPlaneKind, Controller: new(true)}}
		}
		if name != "demo-proxy" && name != "demo-ca" {
			secret.Data[credentials.KeyKey] = []byte{1}
		}
		return secret
	})
	if !slices.Equal(missing, []string{"demo-ca"}) {
		t.Errorf("the backup lacks %v", missing)
	}
}
