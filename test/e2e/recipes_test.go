// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	manifests "github.com/slipway-project/slipway/deploy/addons"
)

// This file has the checks of docs/guides/recipes.md, whose files TestClassVariables applies.

// testAuditAndPodSecurity expects Slipway's own audit log, and no limits for Pods, without the recipe.
func (v *variablesTest) testAuditAndPodSecurity(t *testing.T, e edition) {
	got := v.w.kubectl("", "run", "root", "--image="+manifests.BusyboxImage, "--privileged", "--dry-run=server")
	if e.components == 0 {
		if got.exitCode != 0 {
			t.Errorf("a privileged Pod is still refused: %s", got)
		}
		v.w.testSafeDefaults(t)
		return
	}
	v.expectRefusal(got, `violates PodSecurity "baseline:latest"`)
	role, level := fmt.Sprint("reader-", e.components), "RequestResponse"
	if e.components > 1 {
		level = "Request"
	}
	v.w.mustKubectl(t, "", "create", "role", role, "--verb=get", "--resource=pods")
	eventually(t, reportTimeout, "the audit log has the Role at the level "+level, func() string {
		var found string // only the API server that got the request has it in its log
		for _, host := range v.controlPlanes() {
			found += v.on(host, `sed -n '/"name":"`+role+`"/p' /var/log/slipway-audit/audit.log`)
		}
		if !containsAll(found, []string{`"level":"` + level + `"`, `"requestObject"`}) {
			return "it has: " + found
		}
		return ""
	})
}

// testAddonsUnderPodSecurity needs a node that has joined under the recipe, because admission looks only at new Pods.
func (v *variablesTest) testAddonsUnderPodSecurity(t *testing.T, _ edition) {
	v.w.expectChecksPass(t) // the application has the load balancer's only address
	events := v.w.kubectl("", "get", "events", "-A", "--field-selector=reason=FailedCreate,metadata.namespace!=default")
	if events.exitCode != 0 || strings.Contains(events.stdout, "PodSecurity") {
		t.Errorf("Pods of add-ons were refused: %s", events)
	}
}

func (v *variablesTest) testHandlerOnControlPlane(t *testing.T, _ edition) {
	node := v.w.nodes(t)[0].Name
	v.w.mustKubectl(t, "", "label", "node", node, "gpu=nvidia")
	defer v.w.mustKubectl(t, "", "label", "node", node, "gpu-")
	v.expectHandler(t, node)
}

func (v *variablesTest) testHandlerOnWorker(t *testing.T, _ edition) {
	v.expectHandler(t, v.spare.Name)
}

// expectHandler leaves the choice of the node to the RuntimeClass.
func (v *variablesTest) expectHandler(t *testing.T, node string) {
	w := v.w
	w.mustKubectl(t, "", "apply", "-f", filepath.Join(repoRoot, "examples/recipes/gpu-runtime-class.yaml"))
	w.mustKubectl(t, "", "run", "gpu", "--image="+manifests.BusyboxImage, "--labels=app=gpu", `--overrides={"spec": {"runtimeClassName": "nvidia"}}`,
		"--command", "--", "sleep", "3600")
	defer w.mustKubectl(t, "", "delete", "pod", "gpu", "--now", "--timeout=1m")
	if got := w.kubectl("", "wait", "pod/gpu", "--for=condition=Ready", "--timeout=1m"); got.exitCode != 0 {
		t.Fatalf("%s\n%s", got, w.kubectl("", "events", "--for=pod/gpu"))
	}
	id := strings.TrimPrefix(w.runningPods(t, "gpu")[0].Status.ContainerStatuses[0].ContainerID, "containerd://")
	w.expectOnNode(t, node, "grep ' create ' "+handlerLog, id)
}
