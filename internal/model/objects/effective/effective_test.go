// SPDX-License-Identifier: Apache-2.0

package effective

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func annotated(pairs ...string) *metav1.ObjectMeta {
	object := &metav1.ObjectMeta{Annotations: map[string]string{}}
	for pair := range slices.Chunk(pairs, 2) {
		object.Annotations[pair[0]] = pair[1]
	}
	return object
}

const record = "addons=metrics ClusterSettings/a\nloadBalancer.addresses=10.0.0.9 ClusterSettings/b\nnetwork.policies=true ClusterClass/c\n"

func TestValuesHaveTheirSources(t *testing.T) {
	s := Of(annotated(keys.AppliedAnnotation, record, "slipway.dev/network-policies", " No", "slipway.dev/own-network", "yes"))
	got := fmt.Sprint(s.Addons, s.Addresses, s.NetworkPolicies, s.NetworkProvider, s.Subnet)
	if want := "{metrics ClusterSettings/a false <nil>} {10.0.0.9 ClusterSettings/b false <nil>} {false slipway.dev/network-policies true <nil>} " +
		"{None slipway.dev/own-network true <nil>} {  false <nil>}"; got != want {
		t.Errorf("got %s", got)
	}
}

func TestMistakesAreReported(t *testing.T) {
	s := Of(annotated(keys.AppliedAnnotation, record, "slipway.dev/adons", "storage", "slipway.dev/network-policies", "ture"))
	if s.Addons.Err == nil || s.Addons.Value != "metrics" || s.NetworkPolicies.Err == nil || !s.NetworkPolicies.Or(true) || s.Addresses.Err != nil {
		t.Errorf("got %+v", s)
	}
	if labeled := Of(&metav1.ObjectMeta{Labels: map[string]string{"slipway.dev/update-strategy": "InPlaceOnly"}}); labeled.UpdateStrategy.Err == nil {
		t.Error("a label in place of the annotation is no mistake")
	}
}

// The reader spells the keys itself, because their packages import it.
func TestEachAnnotationOfTheTableIsRead(t *testing.T) {
	for _, key := range keys.Annotations {
		if key.Field != "" && !strings.Contains(fmt.Sprint(Of(annotated(key.Name, "true"))), " "+key.Name+" true ") {
			t.Errorf("%s is not read", key.Name)
		}
	}
}

func TestReadingAllocatesNothing(t *testing.T) {
	object := annotated(keys.AppliedAnnotation, record, "kubectl.kubernetes.io/last-applied-configuration", "{}")
	if count := testing.AllocsPerRun(10, func() { _ = Of(object) }); count > 0 {
		t.Errorf("%v allocations", count)
	}
}
