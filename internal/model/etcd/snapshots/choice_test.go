// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestChooseAmongClustersOfOneName(t *testing.T) {
	with := func(key string) Identity {
		return identityOf(t, []byte("-----BEGIN KEY-----\n"+key+"\n-----END KEY-----\n"), "")
	}
	list := []Info{{Name: "empty", ClusterUID: "successor", Identity: with("BBBB")}, {Name: "data", ClusterUID: "deleted", Identity: with("AAAA")}}
	for _, test := range []struct{ uid, key, name, want string }{
		{"successor", "BBBB", "data", "another Cluster named demo (UID deleted), and needs that Cluster's CAs, which Secret demo-ca lacks"},
		{"successor", "BBBB", "", "empty <nil>"},
		{"deleted", "AAAA", "", "data <nil>"},
		{"moved-by-clusterctl", "AAAA", "", "data <nil>"},
		{"third", "CCCC", "", "no snapshot of the Cluster"},
	} {
		info, err := Choose(list, test.name, &metav1.ObjectMeta{Name: "demo", UID: types.UID(test.uid)}, with(test.key))
		if got := fmt.Sprintln(info.Name, err); !strings.Contains(got, test.want) {
			t.Errorf("%+v: %s", test, got)
		}
	}
	if got := with("AAAA").mismatch(with("BBBB")); !strings.Contains(got, "rotation") || strings.Contains(got, "CLUSTER") {
		t.Errorf("after a rotation: %s", got)
	}
}
