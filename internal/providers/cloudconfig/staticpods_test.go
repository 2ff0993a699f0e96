// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
)

const (
	kubeadmPath = "/run/kubeadm/kubeadm.yaml"
	v1beta4     = "apiVersion: kubeadm.k8s.io/v1beta4\n"
)

func TestQuickStaticPods(t *testing.T) {
	const initialize, join = "kind: ClusterConfiguration\n---\n" + v1beta4 + "kind: InitConfiguration\nskipPhases: []\n", v1beta4 + "kind: JoinConfiguration\n"
	for config, patched := range map[string]bool{
		initialize: true, join + "controlPlane: {}\n": true, join: false, "text": false,
		initialize + "patches:\n  directory: /mine\n":           false,
		join + "controlPlane: {}\ntimeouts:\n  discovery: 9m\n": false,
		strings.ReplaceAll(initialize, "v1beta4", "v1beta3"):    false,
	} {
		script := WriteFile{Path: "/root/script", Content: []byte(initialize)}
		steps := WithQuickStaticPods([]Step{script, WriteFile{Path: kubeadmPath, Content: []byte(config)}})
		got := string(steps[1].(WriteFile).Content)
		if !patched && (got != config || len(steps) != 2) {
			t.Errorf("%q becomes %q in %d steps", config, got, len(steps))
		}
		if patched && (strings.Count(got, "Configuration\npatches: {directory: /run/slipway/patches}\n") != 1 || len(steps) != 6) {
			t.Errorf("%q becomes %q in %d steps", config, got, len(steps))
		}
	}
}

func TestBurstOfUserHasPriority(t *testing.T) {
	file := WithQuickStaticPods([]Step{WriteFile{Path: kubeadmPath, Content: []byte(v1beta4 + "kind: InitConfiguration\n")}})[3].(WriteFile)
	patch, err := jsonpatch.DecodePatch(file.Content)
	if err != nil {
		t.Fatal(err)
	}
	got, err := patch.Apply([]byte(`{"spec":{"containers":[{"command":["manager","--kube-api-burst=7"],"startupProbe":{"periodSeconds":10}}]}}`))
	const command = `["manager","--kube-api-burst=300","--kube-api-burst=7"]`
	if err != nil || !strings.Contains(string(got), command) || !strings.Contains(string(got), `"periodSeconds":1,`) {
		t.Errorf("%s gives %s (%v)", file.Path, got, err)
	}
}
