// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// clusterFile has the Cluster prod. Its parts are in YAML's flow style.
type clusterFile struct{ class, version, annotations, topology, groups string }

func (c clusterFile) files() files {
	return files{}.with("Cluster/prod", c.class, fmt.Sprintf(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster,
  metadata: {namespace: default, name: prod, annotations: {%s}},
  spec: {topology: {%s version: %s, classRef: {name: %s}, controlPlane: {replicas: 1}, workers: {machineDeployments: [%s]}}}}`,
		c.annotations, c.topology, c.version, c.class, c.groups))
}

func TestPlanWarnsOfValidChangesThatCost(t *testing.T) {
	const web, db = "{class: worker, name: web, replicas: 1}", "{class: worker, name: db, replicas: 1}"
	running := clusterFile{class: builtin.Memory, version: "v1.36.8", annotations: `slipway.dev/deletion-protection: "true"`, groups: web + ", " + db}
	dbWith := func(fields string) string { return web + ", " + strings.Replace(db, "}", ", "+fields+"}", 1) }
	const ownCheck = "checks: {nodeStartupTimeoutSeconds: 300}"
	r := newRepository(t, running.files())
	for _, test := range []struct {
		name   string
		change func(*clusterFile)
		want   string // a regular expression for the losses and the warnings
	}{
		{"another group", func(c *clusterFile) { c.groups += ", {class: worker, name: new, replicas: 1}" }, `^\[\] \[\]$`},
		{"a removed group", func(c *clusterFile) { c.groups = web }, `^\[Cluster default/prod: the group db is deleted with 1 worker.\] \[\]$`},
		{"a renamed group", func(c *clusterFile) { c.groups = strings.Replace(c.groups, "db", "sql", 1) }, "workers of db are deleted before the workers of sql run"},
		{"a lost annotation", func(c *clusterFile) { c.annotations = "" }, `^\[Cluster default/prod: the protection from deletion ends`},
		{"a pinned group", func(c *clusterFile) { c.version, c.groups = "v1.37.3", dbWith("version: v1.36.8") },
			"db is pinned to v1.36.8, so it gets no new machines"},
		{"a health check without a limit", func(c *clusterFile) { c.groups = dbWith("healthCheck: {" + ownCheck + "}") },
			"MachineDeployment db replaces the whole check"},
		{"a health check with a limit", func(c *clusterFile) {
			c.groups = dbWith("healthCheck: {" + ownCheck + ", remediation: {triggerIf: {unhealthyLessThanOrEqualTo: 1}}}")
		}, `^\[\] \[\]$`},
	} {
		next := running
		test.change(&next)
		got := r.plan(next.files())
		t.Log(test.name)
		r.expect(fmt.Sprint(got.Losses, got.Warnings), test.want)
	}
}

func TestPlanShowsTheChangedFieldOfAGroup(t *testing.T) {
	file := clusterFile{class: builtin.Memory, version: "v1.37.3", groups: "{class: worker, name: web, replicas: 1}, {class: worker, name: db, replicas: 1}"}
	r := newRepository(t, file.files())
	file.groups = strings.Replace(file.groups, "1", "2", 1)
	r.expect(r.plan(file.files()).Text(), `\n +spec.topology.workers.machineDeployments.web.replicas: 1 -> 2\n`)
}

func TestPlanWarnsOfEndpointOfOneHost(t *testing.T) {
	r, file := newRepository(t, nil), clusterFile{class: builtin.Hosts, version: "v1.37.3"}
	r.addHosts(t, 1)
	r.expect(r.plan(file.files()).Warnings, "can neither grow nor be replaced")
	file.topology = "variables: [{name: endpoint, value: 192.0.2.100}],"
	r.expect(r.plan(file.files()).Warnings, "!can neither grow")
}
