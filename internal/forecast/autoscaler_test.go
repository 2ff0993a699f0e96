// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"testing"
)

// The autoscaler owns the number of replicas: a later apply that leaves the field out keeps it within
// the bounds of the annotations.
func TestAutoscalerKeepsReplicas(t *testing.T) {
	s := demoSimulator(t)
	apply := func(spec string) {
		t.Helper()
		s.forceApply(t, fmt.Sprintf(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers, annotations: {
			cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size: "2", cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: "4"}}, spec: {%s}}`, spec))
		s.run(t)
	}
	for _, step := range []struct {
		spec string
		want int
	}{{"replicas: 3", 3}, {"", 3}, {"replicas: 0", 0}, {"", 2}} {
		apply(step.spec)
		if summary := s.summary(t, "MachineDeployment default/demo-workers"); !summary.Settled || summary.Available != step.want {
			t.Errorf("after {%s}: %s; want %d Machines", step.spec, summary.Text, step.want)
		}
	}
}
