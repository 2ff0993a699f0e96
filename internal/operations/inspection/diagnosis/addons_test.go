// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestRefusedServiceIsAFinding(t *testing.T) {
	for _, warning := range []string{"", "Service shop/git gets no address"} {
		cluster := &clusterv1.Cluster{}
		cluster.Annotations = map[string]string{addons.SelectionAnnotation: addons.LoadBalancer}
		entries := map[string]addons.Entry{addons.LoadBalancer: {State: addons.Installed, Warning: warning}}
		cluster.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(cluster), Addons: entries}.Encode()
		found := Findings(clustertree.Tree{Cluster: cluster}, clustertree.OfCluster(cluster))
		if slices.ContainsFunc(found, func(f Finding) bool {
			return f.Level == Warning && f.Condition.Reason == ServiceRefusedReason && f.Condition.Message == warning
		}) != (warning != "") {
			t.Errorf("with the warning %q, the findings are %v", warning, found)
		}
	}
}
