// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"
)

const testFleet = `
clusters:
- {metadata: {namespace: a, name: dev}, spec: {controlPlaneRef: {name: dev}}}
- {metadata: {namespace: a, name: prod, labels: {tier: prod}, annotations: {slipway.dev/deletion-protection: "true"}}, spec: {controlPlaneRef: {name: prod}}}
- {metadata: {namespace: b, name: prod, labels: {tier: prod}}}
controlPlanes:
- {metadata: {namespace: a, name: dev}, spec: {kubeadmConfigSpec: {files: [{contentFrom: {secret: {name: other-file}}}]}}}
- {metadata: {namespace: a, name: prod, labels: {slipway.dev/file-copies: "", cluster.x-k8s.io/cluster-name: prod}},
   spec: {kubeadmConfigSpec: {files: [{content: text}, {contentFrom: {secret: {name: encryption}}}]}}}
hosts:
- {metadata: {namespace: a}, spec: {keySecret: shared, jump: {keySecret: dev-jump}, claim: {cluster: dev, phase: Active}}}
- {metadata: {namespace: a}, spec: {keySecret: shared, jump: {keySecret: "x\nCluster/dev"}, claim: {cluster: prod, phase: Releasing}}}
- {metadata: {namespace: a}, spec: {keySecret: quarantined, claim: {cluster: prod, phase: Quarantined}}}
- {metadata: {namespace: a}, spec: {keySecret: spare}}
snapshotPolicies:
- {metadata: {namespace: a}, spec: {clusterSelector: {matchLabels: {tier: prod}}, keySecret: {name: age}}}
- {metadata: {namespace: a}, spec: {clusterSelector: {matchLabels: {tier: none}}, keySecret: {name: unselected}}}
volumePolicies:
- {metadata: {namespace: a}, spec: {backups: {store: {s3: {credentialsSecret: {name: bucket}}}}}}
`

func TestIndex(t *testing.T) {
	var objects struct {
		Fleet       `json:",inline"`
		Definitions struct{} // hides the map, whose keys are no texts
	}
	if err := yaml.Unmarshal([]byte(testFleet), &objects); err != nil {
		t.Fatal(err)
	}
	fleet := objects.Fleet
	fleet.Definitions = map[types.NamespacedName][]Definition{
		{Namespace: "a", Name: "prod"}: {{Name: "racks.example.com", Provider: "infrastructure-rack"}, {Name: "planes.example.com"}, {}},
	}
	want := Index{"a": `Backups/age prod
Backups/bucket prod
Cluster/prod prod
CustomResourceDefinition/planes.example.com prod
Provider/cluster-api prod
Provider/infrastructure-rack prod
Secret/age prod
Secret/bucket prod
Secret/dev-jump -
Secret/encryption prod
Secret/prod-file-copies prod
Secret/shared prod
`}
	expect := func(state string, earlier Index, protects bool) {
		t.Helper()
		got := NewIndex(fleet, earlier)
		if diff := cmp.Diff(want, got); diff != "" || got.ProtectsClusters() != protects {
			t.Errorf("%s: protects Clusters: %t (-want +got):\n%s", state, got.ProtectsClusters(), diff)
		}
	}
	expect("at first", nil, true)
	slices.Reverse(fleet.Clusters)
	expect("in another order", nil, true)
	fleet.SnapshotPolicies, fleet.VolumePolicies = nil, nil
	expect("without the policies", want, true)

	earlier := want
	fleet.Clusters[1].Annotations, want = nil, Index{"a": "Secret/dev-jump -\nSecret/shared -\n"}
	expect("without protection", earlier, false)
}
