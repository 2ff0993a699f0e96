// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"slices"
	"testing"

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
