// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/webhook"
)

// deploy/v1beta1 has a patch for each CRD with that version, for Kustomize and Helm. deploy/crds stays without it, because
// controllers outside of the cluster have no Service.
func TestV1Beta1PatchesAreGenerated(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	const header = "# SPDX-License-Identifier: Apache-2.0\n# Generated; go test ./cmd/slipway -update writes it.\n"
	var component strings.Builder
	component.WriteString(header + "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nresources:\n- webhook.yaml\npatches:\n")
	patches := 0
	for _, crd := range crds {
		converted := crd.DeepCopy()
		if (webhook.Endpoint{}).AddOldVersion(converted, true); converted.Spec.Conversion == nil {
			continue
		}
		// The Helm chart relies on the order.
		text, err := yaml.Marshal([]map[string]any{
			{"op": "add", "path": "/spec/versions/-", "value": converted.Spec.Versions[1]},
			{"op": "add", "path": "/spec/conversion", "value": converted.Spec.Conversion},
			{"op": "add", "path": "/metadata/labels/" + strings.ReplaceAll(webhook.ContractLabel, "/", "~1"), "value": converted.Labels[webhook.ContractLabel]},
		})
		if err != nil {
			t.Fatal(err)
		}
		file := crd.Spec.Group + "_" + crd.Spec.Names.Plural + ".yaml"
		checkGenerated(t, "../../deploy/v1beta1/"+file, header+string(text))
		fmt.Fprintf(&component, "- {path: %s, target: {kind: CustomResourceDefinition, name: %s}}\n", file, crd.Name)
		patches++
	}
	checkGenerated(t, "../../deploy/v1beta1/kustomization.yaml", component.String())
	checkGeneratedObjects(t, "v1beta1/webhook", "Generated", []client.Object{webhook.Endpoint{}.Configuration(crds)})
	if found, err := filepath.Glob("../../deploy/v1beta1/*_*.yaml"); err != nil || len(found) != patches {
		t.Errorf("deploy/v1beta1 has %d patches for %d CRDs: %v", len(found), patches, err)
	}
}
