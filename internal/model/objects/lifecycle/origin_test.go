// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestOrigin(t *testing.T) {
	object := func(name string, uid types.UID, year int, origin string) *metav1.ObjectMeta {
		return &metav1.ObjectMeta{
			Namespace: "default", Name: name, UID: uid, CreationTimestamp: metav1.Date(year, 1, 2, 3, 4, 5, 0, time.UTC),
			Annotations: map[string]string{clusterv1.OriginAnnotation: origin},
		}
	}
	first := object("a", "first", 2020, "")
	moved := object("a", "second", 2022, Origin(first))
	for name, test := range map[string]struct {
		object *metav1.ObjectMeta
		uid    types.UID
		year   int
	}{
		"never moved":                  {first, "first", 2020},
		"moved":                        {moved, "first", 2020},
		"moved twice":                  {object("a", "third", 2023, Origin(moved)), "first", 2020},
		"annotation of another object": {object("b", "own", 2023, Origin(first)), "own", 2023},
		"no UID":                       {object("a", "own", 2023, "default/a  2020-01-02T03:04:05Z"), "own", 2023},
		"invalid time":                 {object("a", "own", 2023, "default/a first yesterday"), "own", 2023},
	} {
		if uid, created := FirstUID(test.object), Created(test.object); uid != test.uid || created.Year() != test.year {
			t.Errorf("%s: UID %s of %s, want %s of %d", name, uid, created, test.uid, test.year)
		}
	}
	if between := object("b", "other", 2021, ""); CompareCreated(moved, between) >= 0 {
		t.Error("a moved object is younger than one that was created before the move")
	}
}
