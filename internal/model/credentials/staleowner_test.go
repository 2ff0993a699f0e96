// SPDX-License-Identifier: Apache-2.0

package credentials_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/credentials"
)

func TestStaleOwner(t *testing.T) {
	owner := func(apiVersion, kind, name string, uid types.UID) metav1.OwnerReference {
		return metav1.OwnerReference{APIVersion: apiVersion, Kind: kind, Name: name, UID: uid}
	}
	controlPlane := func(name string, uid types.UID) metav1.OwnerReference {
		return owner("controlplane.cluster.x-k8s.io/v1beta2", "KubeadmControlPlane", name, uid)
	}
	cluster := func(uid types.UID) metav1.OwnerReference {
		return owner("cluster.x-k8s.io/v1beta2", "Cluster", "demo", uid)
	}
	for name, test := range map[string]struct {
		owners []metav1.OwnerReference
		want   types.UID
	}{
		"user-supplied":                          {nil, ""},
		"current control plane":                  {[]metav1.OwnerReference{controlPlane("cp", "cp-uid")}, ""},
		"our Cluster's":                          {[]metav1.OwnerReference{cluster("cluster-uid")}, ""},
		"deleted control plane of the same name": {[]metav1.OwnerReference{controlPlane("cp", "old")}, "old"},
		"deleted control plane of another name":  {[]metav1.OwnerReference{controlPlane("demo-control-plane", "old")}, "old"},
		"deleted Cluster":                        {[]metav1.OwnerReference{cluster("old")}, "old"},
		"older API version":                      {[]metav1.OwnerReference{owner("controlplane.cluster.x-k8s.io/v1beta1", "KubeadmControlPlane", "cp", "old")}, "old"},
		"stale and current owner":                {[]metav1.OwnerReference{controlPlane("cp", "old"), cluster("cluster-uid")}, ""},
		"current and stale owner":                {[]metav1.OwnerReference{cluster("cluster-uid"), controlPlane("cp", "old")}, ""},
		"Cluster of another API group":           {[]metav1.OwnerReference{owner("postgresql.cnpg.io/v1", "Cluster", "demo", "x")}, ""},
		"user-supplied with another owner":       {[]metav1.OwnerReference{owner("cert-manager.io/v1", "Certificate", "demo-ca", "x")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{OwnerReferences: test.owners}}
			got := credentials.StaleOwner(secret, "cluster-uid", "cp-uid")
			switch {
			case got == nil && test.want != "":
				t.Errorf("StaleOwner = nil, want %s", test.want)
			case got != nil && got.UID != test.want:
				t.Errorf("StaleOwner = %s %s, want %q", got.Kind, got.UID, test.want)
			}
		})
	}
}
