// SPDX-License-Identifier: Apache-2.0

package core

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// forbiddenTexts must not appear in statuses, events and logs.
var forbiddenTexts = []string{PlantedSecret, "PRIVATE KEY", "client-key-data"}

// CheckNoSecret checks a text that people can read.
func (inv *Invariants) CheckNoSecret(text, where string) {
	for _, secret := range forbiddenTexts {
		if strings.Contains(text, secret) {
			inv.sim.ReportViolation(invariantNoSecretExposed, "%s of %s contains %q", where, inv.sim.Actor, secret)
		}
	}
	if len(text) > 22 && strings.Contains(text, ".") && tokenPattern.MatchString(text) {
		for _, match := range tokenPattern.FindAllStringSubmatch(text, -1) {
			if inv.sim.Workload.tokenValid(match[0]) {
				inv.sim.ReportViolation(invariantNoSecretExposed, "%s of %s contains a bootstrap token", where, inv.sim.Actor)
			}
		}
	}
}

// checkAuthority checks that the key pairs of the cluster are replaced only by a requested rotation.
func (inv *Invariants) checkAuthority(before, after *unstructured.Unstructured) {
	if after == nil || after.GetKind() != SecretKind.Kind || inv.sim.Workload.InitInstance == nil {
		return
	}
	for _, purpose := range []string{"ca", "etcd", "proxy", "sa"} {
		if after.GetName() != ClusterName+"-"+purpose {
			continue
		}
		if before != nil && inv.sim.RotationRequested && secretValue(before, "next.crt")+secretValue(after, "next.crt") != "" {
			continue // checkMutualTrust covers it
		}
		if before == nil || secretValue(before, "tls.crt") != secretValue(after, "tls.crt") {
			inv.sim.ReportViolation(invariantAuthoritiesKept, "%s replaces the key pair in %s", inv.sim.Actor, KindAndName(after))
		}
	}
}
