// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// The Cluster is paused, so its plan has no other actions.
func TestProtectionIsCopied(t *testing.T) {
	type annotations = map[string]string
	const key = clusterv1.DeletionProtectionAnnotation
	set, off, inherited := annotations{key: ""}, annotations{key: "false"}, annotations{key: protection.Inherited}
	for name, test := range map[string]struct {
		cluster, part annotations
		deleting      bool
		ownedBy       string
		want          string
	}{
		"not protected":        {},
		"protected":            {cluster: set, want: "plan.Apply"},
		"copied":               {cluster: set, part: inherited},
		"off in the part":      {cluster: set, part: off, want: "plan.Apply"},
		"lifted":               {part: inherited, want: "plan.Patch"},
		"lifted by false":      {cluster: off, part: inherited, want: "plan.Patch"},
		"set by a user":        {part: set},
		"set too late":         {cluster: set, part: inherited, deleting: true, want: "plan.Patch"},
		"of another Cluster":   {part: inherited, ownedBy: "other"},
		"during a move":        {cluster: annotations{key: "", clusterv1.MoveAnnotation: "any"}},
		"deleted after a move": {cluster: set, part: annotations{clusterv1.DeleteForMoveAnnotation: ""}},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", Annotations: test.cluster}}
		cluster.Spec.Paused = new(true)
		cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: "example.com", Kind: "Managed", Name: "demo"}
		if test.deleting {
			cluster.DeletionTimestamp = &metav1.Time{}
		}
		part := &contract.Object{Unstructured: &unstructured.Unstructured{}}
		part.SetAnnotations(test.part)
		var got []string
		for _, action := range decide(newState(Snapshot{Cluster: cluster, ControlPlane: ReferencedObject{Object: part, OwnedBy: test.ownedBy}})).Actions {
			got = append(got, fmt.Sprintf("%T", action))
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %q", name, got, test.want)
		}
	}
}
