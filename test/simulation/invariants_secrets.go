// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// forbiddenTexts must not appear in statuses, events and logs.
var forbiddenTexts = []string{plantedSecret, "PRIVATE KEY", "client-key-data"}

// checkNoSecret checks a text that people can read.
func (inv *invariants) checkNoSecret(text, where string) {
	for _, secret := range forbiddenTexts {
		if strings.Contains(text, secret) {
			inv.sim.reportViolation(invariantNoSecretExposed, "%s of %s contains %q", where, inv.sim.actor, secret)
		}
	}
	if len(text) > 22 && strings.Contains(text, ".") && tokenPattern.MatchString(text) {
		for _, match := range tokenPattern.FindAllStringSubmatch(text, -1) {
			if inv.sim.workload.tokenValid(match[0]) {
				inv.sim.reportViolation(invariantNoSecretExposed, "%s of %s contains a bootstrap token", where, inv.sim.actor)
			}
		}
	}
}

// eachString calls a function with each string in a JSON value.
func eachString(value any, each func(string)) {
	switch value := value.(type) {
	case string:
		each(value)
	case map[string]any:
		for _, element := range value {
			eachString(element, each)
		}
	case []any:
		for _, element := range value {
			eachString(element, each)
		}
	}
}

// checkAuthority checks that the key pairs of the cluster are replaced only by a requested rotation.
func (inv *invariants) checkAuthority(before, after *unstructured.Unstructured) {
	if after == nil || after.GetKind() != secretKind.Kind || inv.sim.workload.initInstance == nil {
		return
	}
	for _, purpose := range []string{"ca", "etcd", "proxy", "sa"} {
		if after.GetName() != clusterName+"-"+purpose {
			continue
		}
		if before != nil && inv.sim.rotationRequested && secretValue(before, "next.crt")+secretValue(after, "next.crt") != "" {
			continue // checkMutualTrust covers it
		}
		if before == nil || secretValue(before, "tls.crt") != secretValue(after, "tls.crt") {
			inv.sim.reportViolation(invariantAuthoritiesKept, "%s replaces the key pair in %s", inv.sim.actor, kindAndName(after))
		}
	}
}
