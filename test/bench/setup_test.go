// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"strings"
	"testing"
)

func TestBaselineGetsTheDefaults(t *testing.T) {
	objects, err := os.ReadFile("../../internal/cli/testdata/manifests/small.yaml")
	if err != nil {
		t.Fatal(err)
	}
	files, err := setupFiles(string(objects))
	if err != nil {
		t.Fatal(err)
	}
	for name, words := range map[string]string{
		"Init":             "--kube-api-burst=300 startupProbe encryption-provider-config audit-policy-file enableProfilingHandler endpoint.invalid",
		"JoinControlPlane": "--kube-api-burst=300 secretbox", "JoinWorker": "eviction-hard sha256:0000", "network.yaml": "--network-policies",
		"addons.yaml": "slipway-local-path slipway-metallb-speaker slipway-metrics-server", "last.yaml": "APIService IPAddressPool",
	} {
		for word := range strings.FieldsSeq(words) {
			if !strings.Contains(files[name], word) {
				t.Errorf("%s lacks %s", name, word)
			}
		}
	}
	if strings.Contains(files["Init"], "ca.key") {
		t.Error("kubeadm must generate the authorities")
	}
}
