// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"testing"
)

func TestASecretBelongsToTheClustersThatTakeFilesFromIt(t *testing.T) {
	f := newFixture(t)
	secret := func(name, content string) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: %s, labels: {slipway.dev/node-files: "true"}}, stringData: {k: %s}}`, name, content)
	}
	f.apply(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: user}, spec: {topology: {classRef: {name: slipway-hosts-v2},
	version: v1.37.1, variables: [{name: files, value: [{path: /a, secret: {name: s, key: k}}]}]}}}`+"\n---\n"+secret("s", "hunter1"), "user: new", "!hunter")
	for text, want := range map[string]int{
		secret("s", "hunter2"): 1, secret("s", "hunter1"): 1, secret("other", "x"): 0, secret("s", "hunter1") + "\n---\n" + secret("other", "x"): 0,
	} {
		proposal, err := f.PlanManifest(t.Context(), "file", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := proposal.Clusters(); len(got) != want {
			t.Errorf("%s: got %v", text, got)
		}
	}
	f.ShowValues = true
	f.apply(secret("s", "hunter2"), "data.k", "!hunter", "!aHVudGVy")

	f.apply(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass, metadata: {name: slipway-hosts-v2}, spec: {
	infrastructure: {templateRef: {apiVersion: a.example.com/v1, kind: ATemplate, name: a}},
	controlPlane: {templateRef: {apiVersion: a.example.com/v1, kind: BTemplate, name: b}},
	variables: [{name: files, required: false, schema: {openAPIV3Schema: {x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	if proposal, err := f.PlanManifest(t.Context(), "file", []byte(secret("s", "hunter3"))); err != nil || len(proposal.Clusters()) > 0 {
		t.Errorf("the variable of a user's class names no source: %v", err)
	}
}
