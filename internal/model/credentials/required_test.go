// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

func TestRequired(t *testing.T) {
	stacked, external := bootstrapv1.ClusterConfiguration{}, bootstrapv1.ClusterConfiguration{}
	external.Etcd.External.Endpoints = []string{"https://192.0.2.9:2379"}
	if got := Required(stacked); !slices.Equal(got, Purposes()) {
		t.Errorf("with stacked etcd the pairs are %v", got)
	}
	if got := Required(external); !slices.Equal(got, append(Purposes(), APIServerEtcdClient)) {
		t.Errorf("with external etcd the pairs are %v", got)
	}
	for _, purpose := range Required(external) {
		if got, want := SuppliedByUser(external, purpose), purpose == EtcdCA || purpose == APIServerEtcdClient; got != want {
			t.Errorf("with external etcd the user supplies %s: %t, want %t", purpose, got, want)
		}
		if SuppliedByUser(stacked, purpose) && purpose != APIServerEtcdClient {
			t.Errorf("with stacked etcd the user supplies %s", purpose)
		}
	}
}

func TestDefaultKeysSignTokensWithRSA(t *testing.T) {
	config := bootstrapv1.ClusterConfiguration{EncryptionAlgorithm: bootstrapv1.EncryptionAlgorithmECDSAP256}
	for _, chosen := range []string{"", "true"} {
		owner := &metav1.ObjectMeta{Annotations: map[string]string{DefaultKeysAnnotation: chosen}}
		pairs, err := NewPairs(owner, config, Purposes(), time.Now(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		for purpose, pair := range pairs {
			if isRSA := strings.Contains(string(pair.Key), "RSA PRIVATE KEY"); isRSA != (purpose == ServiceAccount && chosen != "") {
				t.Errorf("with the annotation %q, RSA for %s is %t", chosen, purpose, isRSA)
			}
		}
	}
}
