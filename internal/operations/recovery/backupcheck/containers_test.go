// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestCompareMachines(t *testing.T) {
	object := func(name, uid string) infrav1.DockerMachine {
		var m infrav1.DockerMachine
		m.Namespace, m.Name, m.UID, m.Spec.ProviderID = "default", name, types.UID(uid), "docker:////"+name
		return m
	}
	made := func(name, uid string) containers.Machine {
		return containers.Machine{Key: types.NamespacedName{Namespace: "default", Name: name},
			Container: containers.Container{Exists: true, Name: "c-" + name, OwnerUID: uid}}
	}
	// A copy of clusterctl move is younger than its container.
	copied, older := object("a", "3"), made("a", "1")
	copied.Spec.ProviderID, copied.CreationTimestamp.Time, older.Created = "docker:////c-a", time.Unix(2, 0), time.Unix(1, 0)
	younger := older
	younger.Created = time.Unix(3, 0)
	unborn := object("unborn", "9")
	unborn.Spec.ProviderID = ""
	for name, test := range map[string]struct {
		objects []infrav1.DockerMachine
		there   []containers.Machine
		want    Difference
	}{
		"the same": {[]infrav1.DockerMachine{object("a", "1"), unborn}, []containers.Machine{made("a", "1")}, Difference{}},
		"replaced after the backup": {[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{made("b", "2")},
			Difference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-b"}}},
		"replaced under the same name": {[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{made("a", "2")},
			Difference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-a"}}},
		"moved by clusterctl": {[]infrav1.DockerMachine{copied}, []containers.Machine{older}, Difference{}},
		"moved, then replaced": {
			[]infrav1.DockerMachine{copied}, []containers.Machine{younger},
			Difference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-a"}},
		},
		"only the volume is left": {
			[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{{Key: types.NamespacedName{Namespace: "default", Name: "a"}}},
			Difference{machinesWithoutContainer: []string{"a"}},
		},
	} {
		got := compareMachines(test.objects, test.there)
		if diff := cmp.Diff(test.want, got, cmp.AllowUnexported(Difference{})); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}
