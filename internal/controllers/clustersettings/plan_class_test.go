// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestAnEarlierClassGetsTheEndpointTypeName(t *testing.T) {
	objects, s := builtin.Objects("ns", builtin.Hosts), ClusterSnapshot{Cluster: &clusterv1.Cluster{}, Class: &clusterv1.ClusterClass{}}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[len(objects)-1].Object, s.Class); err != nil {
		t.Fatal(err)
	}
	if actions := s.extendClass(); len(actions) > 0 {
		t.Errorf("the present class gets %v", actions)
	}
	s.Cluster.Spec.Topology = clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: builtin.Hosts}, Variables: []clusterv1.ClusterVariable{
		{Name: "endpointType", Value: clusterv1.JSON{Raw: []byte(`"Name"`)}},
	}}
	values := &s.Class.Spec.Variables[2].Schema.OpenAPIV3Schema.Enum
	*values = (*values)[:2]
	actions := s.extendClass()
	if len(actions) != 1 || len(*values) != 2 {
		t.Fatalf("got %v, and the snapshot has %d values", actions, len(*values))
	}
	if got := actions[0].(plan.Patch).Operations[2]; got.Path != "/spec/variables/2/schema/openAPIV3Schema/enum/-" || got.Value != "Name" {
		t.Errorf("got %+v", got)
	}
}
