// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	dockerclient "github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustercheck"
	"github.com/slipway-project/slipway/test/debianimage"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// The names of docs/guides/workloads.md, whose steps these tests follow.
const (
	postgresImage = "postgres-debian:15"
	postgresClaim = "default/data-postgres-0"
)

// database is examples/postgres in a cluster with two workers.
type database struct {
	*workloadCluster
	// otherNode runs the clients, and address is that of the LoadBalancer.
	otherNode, address string
}

// TestWorkloads runs a database on containers, and keeps its rows through an upgrade.
func TestWorkloads(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", talkFrom, "--worker-machine-count", "2", "--wait=9m")
	w := m.waitForCluster(keyOf("demo"), 1, 2)
	d := &database{workloadCluster: w, otherNode: w.nodes(t)[2].Name}
	d.start(t)
	m.step("policy", d.testPolicy)
	m.step("registries", w.testRegistries)
	m.step("faults", w.testCheckNamesFaults)
	m.step("kubelet without approval", w.testKubeletWithoutApproval)
	m.step("replacement waits", d.testReplacementWaits)
	m.step("image on a later machine", w.expectLoadedImages)
	m.step("in place", d.testInPlace)
	m.step("restart", func(t *testing.T) {
		_, err := m.engine.ContainerRestart(t.Context(), w.runningPods(t, "postgres")[0].Spec.NodeName, dockerclient.ContainerRestartOptions{})
		m.must(err)
		d.testPolicy(t)
	})
	m.step("consent", d.testConsent)
	m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

// TestHostsWorkloads does so on three hosts in two subnets, without an endpoint or a spare host.
func TestHostsWorkloads(t *testing.T) {
	long.Case(t)
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b", Bare: true}, {Name: "c", Remote: true}}
	p := newHostPool(t, hosts...)
	p.add(nil, hosts...)
	p.mustSlipway(append([]string{
		"create", "cluster", "demo", "--kubernetes-version", talkFrom, "--wait=9m",
		"--load-balancer-addresses", p.network.VirtualIP() + "," + p.network.SecondVirtualIP(),
	}, p.flagsWithoutEndpoint(2)...)...)
	d := &database{workloadCluster: p.waitForCluster(keyOf("demo"), 1, 2), otherNode: "c"}
	d.start(t)
	p.expectTunnel(hosts[2])
	p.step("policy", d.testPolicy)
	p.step("no free address", d.testNoFreeAddress)
	p.step("registries", d.testRegistries)
	p.step("replacement waits", func(t *testing.T) {
		p.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo, "--in-place", "--control-plane-only")
		p.mustKubectl("", "patch", "machinedeployment", "demo-workers", "--type=merge",
			"--patch", `{"spec": {"rollout": {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}}}`)
		d.testReplacementWaits(t)
	})
	p.step("in place", d.testInPlace)
	p.deleteAndCompare("demo")
}

// start runs the database on another node than its clients, and writes its rows.
func (d *database) start(t *testing.T) {
	m := d.management
	m.step("check", d.testCheck)
	image := debianimage.Image{Name: "postgres", Options: []string{"--include=postgresql"}}
	m.must(image.Ensure(t.Context(), repoRoot))
	m.must(exec.CommandContext(t.Context(), "docker", "tag", image.String(), postgresImage).Run())
	logf(t, "%s", m.mustSlipway("image", "load", postgresImage, "--cluster", d.key.Name))
	d.mustKubectl(t, "", "cordon", d.otherNode)
	d.mustKubectl(t, "", "create", "secret", "generic", "postgres", "--from-literal=password=example")
	d.mustKubectl(t, "", "apply", "-f", filepath.Join(repoRoot, "examples/postgres/postgres.yaml"))
	d.mustKubectl(t, "", "rollout", "status", "statefulset/postgres", "--timeout=3m")
	d.mustKubectl(t, "", "uncordon", d.otherNode)
	d.address = d.kubectl("", "get", "service", "postgres", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}").stdout
	d.expectAnswer(t, "create table ships as select generate_series(1, 1000) as number", "SELECT 1000")
}

// expectAnswer asks from outside the cluster.
func (d *database) expectAnswer(t *testing.T, query, want string) {
	t.Helper()
	eventually(t, 2*reportTimeout, "the database at "+d.address+" answers "+want, func() string {
		got := d.management.run(nil, "", "docker", "run", "--rm", "--network=host", postgresImage,
			"psql", "postgres://postgres:example@"+d.address+"?connect_timeout=5", "--no-align", "--tuples-only", "--command", query)
		if strings.TrimSpace(got.stdout) != want {
			time.Sleep(2 * time.Second)
			return got.String()
		}
		return ""
	})
}

func (d *database) expectRows(t *testing.T) {
	t.Helper()
	d.expectAnswer(t, "select sum(number) from ships", "500500")
}

// testPolicy expects that a Pod reaches the database with the label only.
func (d *database) testPolicy(t *testing.T) {
	d.expectRows(t)
	d.mustKubectl(t, "", "run", "client", "--image", postgresImage, "--overrides", `{"spec": {"nodeName": "`+d.otherNode+`"}}`, "--", "sleep", "1h")
	defer d.mustKubectl(t, "", "delete", "pod", "client", "--now")
	d.mustKubectl(t, "", "wait", "--for=condition=Ready", "pod/client", "--timeout=2m")
	// The answer needs packets of the full size.
	ask := func(host string) result {
		return d.kubectl("", "exec", "client", "--", "psql", "postgres://postgres:example@"+host+"?connect_timeout=3", "--command", "table ships")
	}
	for _, host := range []string{"postgres", d.address} {
		if got := ask(host); !strings.Contains(got.stderr, "timeout expired") {
			t.Errorf("a Pod without the label asks %s: %.300s; want a timeout", host, got)
		}
	}
	d.mustKubectl(t, "", "label", "pod", "client", "uses=postgres")
	eventually(t, reportTimeout, "the Pod with the label reads the rows", func() string {
		if got := ask("postgres"); !strings.Contains(got.stdout, "(1000 rows)") {
			return got.String()
		}
		return ""
	})
}

// testNoFreeAddress takes the last address. The cluster still works.
func (d *database) testNoFreeAddress(t *testing.T) {
	d.mustKubectl(t, "", "create", "service", "loadbalancer", "last", "--tcp=80")
	defer d.mustKubectl(t, "", "delete", "service", "last")
	d.mustKubectl(t, "", "wait", "service/last", "--for=jsonpath={.status.loadBalancer.ingress}")
	if got := d.check(t, "4m", 0)["load-balancer"]; got.Status != clustercheck.Warning {
		t.Errorf("got %+v; want a warning", got)
	}
}

func (d *database) testReplacementWaits(t *testing.T) {
	m, workers, pod := d.management, d.machineNames(t, false), d.runningPods(t, "postgres")[0]
	got := m.slipway("upgrade", "cluster", d.key.Name, "--to", talkTo, "--wait=12m")
	logf(t, "upgrade: %s", got)
	if got.exitCode == 0 || !containsAll(got.stderr, []string{postgresClaim, "--in-place"}) {
		t.Error("the upgrade does not end with the claim and the advice")
	}
	if got := m.slipway("why", "cluster/"+d.key.Name); !strings.Contains(got.stdout, postgresClaim) {
		t.Errorf("why does not name the claim: %s", got)
	}
	if got := m.slipway("delete", "cluster", d.key.Name, "--dry-run"); !strings.Contains(got.stdout, postgresClaim) {
		t.Errorf("the dry run of a deletion does not name the claim: %s", got)
	}
	d.expectRows(t)
	d.expectVersions(t, true, talkTo)
	if now := d.machineNames(t, false); !slices.Equal(now, workers) || d.runningPods(t, "postgres")[0].UID != pod.UID {
		t.Errorf("the database's Pod or a worker was replaced: the workers were %q, and are %q", workers, now)
	}
}

func (d *database) testInPlace(t *testing.T) {
	expectSame := d.markMachines(t)
	d.management.mustSlipway("upgrade", "cluster", d.key.Name, "--to", talkTo, "--in-place", "--wait=12m")
	d.expectVersions(t, false, talkTo, talkTo)
	expectSame(t)
	d.expectRows(t)
	d.testCheck(t)
}

// testConsent scales down to the machine with the data, and then gives that up.
func (d *database) testConsent(t *testing.T) {
	m := d.management
	d.scaleWorkers(1)
	d.expectRows(t)
	machine := d.machineNames(t, false)[0]
	m.mustKubectl("", "delete", "machine", machine, "--wait=false")
	m.expectCondition("Machine", keyOf(machine), postgresClaim)
	d.expectRows(t)
	logf(t, "%s", m.mustSlipway("volume", "list", d.key.Name))
	m.mustSlipway("volume", "discard", machine, "--yes")
	m.waitForCluster(d.key, 1, 1)
	d.expectAnswer(t, "select count(*) from pg_tables where tablename = 'ships'", "0")
}
