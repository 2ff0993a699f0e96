// SPDX-License-Identifier: Apache-2.0

package components

import (
	"strings"
	"testing"
)

// operator precedes the provider's Deployment, has a version of its own, and also calls its container manager.
const operator = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: rack-system}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec: {containers: [{name: manager, image: "slipway.dev/operator:v2.17.0"}]}
---
`

func TestTheManagerIsFoundAmongDeployments(t *testing.T) {
	const label, rules = "cluster.x-k8s.io/provider: infrastructure-rack", "apiGroups: [cluster.x-k8s.io]"
	for name, test := range map[string]struct {
		version      string
		replacements []string
	}{
		"by its rights":            {},
		"by the label of its Pods": {"", []string{rules, "apiGroups: [other]", "      labels: {app: rack}", "      labels: {app: rack, " + label + "}"}},
		"by its own label":         {"", []string{rules, "apiGroups: [other]", "Deployment\nmetadata: {name: rack,", "Deployment\nmetadata: {labels: {" + label + "}, name: rack,"}},
		"by its version":           {"v0.1.0", []string{rules, "apiGroups: [other]"}},
	} {
		c, err := Parse([]byte(operator+strings.NewReplacer(test.replacements...).Replace(readRack(t))), Source{Version: test.version}, lookup)
		if err != nil {
			t.Fatal(err)
		}
		if c.manager != "rack" || c.Version != "v0.1.0" {
			t.Errorf("%s: the manager is %s %s", name, c.manager, c.Version)
		}
	}
}
