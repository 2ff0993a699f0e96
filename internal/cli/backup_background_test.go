// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
)

func TestOnlyKeysCauseEarlyBackups(t *testing.T) {
	_, m := useManagementCluster(t)
	for name, isKey := range map[string]bool{"demo-ca": true, "demo-sa": true, "demo-volume-key": true, "demo-kubeconfig": false, "demo-worker-ca": false} {
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}}}
		if err := m.client.Create(t.Context(), secret); err != nil {
			t.Fatal(err)
		}
		if changed, err := backups.LastKeyChange(t.Context(), m.client); err != nil || changed.IsZero() == isKey {
			t.Errorf("%s: got %v, %v", name, changed, err)
		}
		if err := m.client.Delete(t.Context(), secret); err != nil {
			t.Fatal(err)
		}
	}
}
