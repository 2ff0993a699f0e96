// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
)

func TestRemovedFieldsFitIntoTheStatus(t *testing.T) {
	many := make([]string, 40)
	for i := range many {
		many[i] = fmt.Sprint("variables.v", i)
	}
	for name, fields := range map[string][]string{"many": many, "no part of a type": {"labels.example.com/a", "variables.my_name"}} {
		list := removingConditions(Snapshot{Settings: &configv1.ClusterSettings{}}, []member{{removes: fields}})
		types := sets.New[string]()
		for _, c := range list {
			types.Insert(c.Type)
		}
		if len(list) < 2 || len(list) > 18 || len(types) != len(list) {
			t.Errorf("%s: got %d conditions of %d types, want 2 to 18, each of its own type", name, len(list), len(types))
		}
	}
}
