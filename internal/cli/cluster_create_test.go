// SPDX-License-Identifier: Apache-2.0

package cli

// testLabelsAndDryRuns needs the class memory.
func testLabelsAndDryRuns(c commandLine) {
	for _, create := range []string{"create cluster plain --provider memory --workers 2", "create cluster of-class --class memory --workers 2"} {
		c.expect(create+" --label env=prod --dry-run=server", 0, "env: prod", "replicas: 2", "!resourceVersion")
		c.expect(create+" --label env=prod --dry-run=none", 0, "created: 1 control-plane machine, 2 workers", "!keeps its labels")
		c.expect(create+" -o yaml", 0, "already exists", "env: prod")
		c.expect(create+" --label env=test -o yaml", 0, "does not get env=test", "env: prod")
		c.expect(create+" --pod-cidr 10.200.0.0/16 --dry-run=server", 1, "already exists and differs")
		c.expect(create+" --pod-cidr 10.200.0.0/16 --dry-run=client", 0)
	}
	file := c.file("{apiVersion: v1, kind: ConfigMap, metadata: {name: tried}}")
	c.expect("create --dry-run=client -f "+file, 0, "tried created (dry run)")
	c.expect("create -f "+file, 0, "tried created")
}
