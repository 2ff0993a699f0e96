// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/slipway-project/slipway/deploy"
)

const pinnedCluster = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: team, name: a}, status: {newer: 1}, spec: {topology: {
  variables: [{name: a, value: {any: [{thing: 1}]}}], workers: {machineDeployments: [{metadata: {labels: {a: b}}, version: v1.36.3}]}}}}`

func TestNextMinorVersion(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for field, want := range map[string]string{
		"version": "[]", "newer": "[Slipway would drop spec.topology.workers.machineDeployments[0].newer of Cluster team/a",
	} {
		c := newCluster(t, strings.Replace(pinnedCluster, "version", field, 1), "v1.14.2", "v1.15.0")
		own := crds[slices.IndexFunc(crds, func(crd *apiextensionsv1.CustomResourceDefinition) bool { return crd.Name == clusterCRD })]
		c.Objects[0].(*apiextensionsv1.CustomResourceDefinition).Spec = own.Spec
		report, err := Inspect(t.Context(), c.Options)
		c.must(err)
		if !strings.HasPrefix(fmt.Sprint(report.Obstacles), want) || !strings.Contains(fmt.Sprint(report.Warnings), "not with v1.15.0") {
			t.Errorf("%s: got %q and %q", field, report.Obstacles, report.Warnings)
		}
	}
}

func TestUndoLosesNoField(t *testing.T) {
	c := newCluster(t, pinnedCluster, "  conversion:", `  group: cluster.x-k8s.io
  names: {kind: Cluster}
  versions: [{name: v1beta2, storage: true, schema: {openAPIV3Schema: {properties: {spec: {type: object}}}}}]
  conversion:`)
	c.must(c.adopt())
	c.writesLeft = 0
	expectError(t, c.undo(), "spec.topology of Cluster team/a")
}
