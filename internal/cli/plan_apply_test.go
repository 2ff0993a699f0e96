// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"
)

func TestApplyAndScale(t *testing.T) {
	running, m := useManagementCluster(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	c.expect("create cluster demo --provider memory", 0)
	_, manifests := c.run("create cluster demo --provider memory --worker-machine-count 2 --dry-run")
	apply := "apply -f " + c.file(manifests)
	c.expect(apply+" --yes --dry-run", 0, "spec.replicas: 0 -> 2", "!Applied")
	c.expect(apply, 1, "spec.replicas: 0 -> 2", "add --yes")
	c.expect(apply+" --yes", 0, "spec.replicas: 0 -> 2", "Applied 1 object", "!Warnings")
	c.expect("scale cluster demo --workers 3 --dry-run", 0, "would scale from 2 to 3", "3/3 Machines available")
	c.expect("scale cluster demo --workers 3 --control-planes 2", 1, "odd")
	c.expect("scale md/demo-workers --replicas 0", 0, "scales from 2 to 0")
	c.expect("rollout status cluster/demo --watch=false", 0, "Workers demo-workers: its controller has not observed")

	c.expect("apply --yes -f ../../examples/class/memory.yaml", 0, "Applied")
	c.expect("describe class memory", 0, `"0s"`, "!built in")
	c.expect("describe class slipway-hosts-v2", 0, "slipway-hosts-v2: built in; the controllers create it", "!: ready")
	c.expect("create cluster classy --class memory --set startup=1s", 0)
	_, manifests = c.run("create cluster classy --class memory --set startup=2s --dry-run -o yaml")
	c.expect("plan -f "+c.file(manifests), 0, "startup.value: 1s -> 2s", "kubectl apply --server-side needs --force-conflicts")

	startFakeContainerEngine(t)
	_, manifests = c.run("create cluster real --dry-run")
	manifests, _, _ = strings.Cut(manifests, "Note: ")
	c.expect("apply --yes --fail-if-blocked -f "+c.file(manifests), 1, "Building slipway/node:", "Nothing was written")
}
