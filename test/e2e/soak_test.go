// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/test/debianimage"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/testcharts"
	"github.com/slipway-project/slipway/test/testhosts"
	"github.com/slipway-project/slipway/test/testimages"
)

// soakImage lacks PostgreSQL's compiler and Perl, which are half of its size.
var soakImage = debianimage.Image{Name: "soak", Options: []string{
	"--include=postgresql,busybox",
	`--customize-hook=rm -rf "$1"/usr/lib/*/libLLVM* "$1"/usr/lib/*/libz3* "$1"/usr/lib/*/perl "$1"/usr/share/perl "$1"/usr/share/i18n ` +
		`"$1"/usr/lib/postgresql/15/lib/bitcode "$1"/usr/lib/postgresql/15/lib/llvmjit* "$1"/var/lib/postgresql`,
}}

// firstFrozenSeed begins the seeds whose policy freezes the database. That of earlier ones stops it.
const firstFrozenSeed = 61

// soak is the cluster of docs/start/production.md with an application, its client, and Prometheus.
type soak struct {
	hostCluster
	cluster soakCluster
	client  *soakClient
	// folder is the administrator's working directory.
	folder                 string
	repository, prometheus string
	// databaseNode and revision are values of the chart.
	databaseNode string
	revision     int
	// moment is the end of the name of the running step, if that interrupts an operation.
	moment string
	// advised are the cures that the running step has taken from slipway why.
	advised []string
	// stranger is a host that is no node.
	stranger *testhosts.Host
	// rented is true for the cluster of examples/rented.yaml. Then capture watches the router of its hosts.
	rented  bool
	capture *testhosts.Capture
}

// TestSoak takes an application through operations and faults. docs/development/soak.md has its rules.
func TestSoak(t *testing.T) {
	long.Case(t)
	seed, err := strconv.ParseUint(envOr("SLIPWAY_E2E_SEED", "1"), 10, 64)
	if err != nil {
		t.Fatalf("the seed is no number: %v", err)
	}
	create := envOr("SLIPWAY_E2E_CREATE", "file")
	if soakClusters[create] == nil {
		t.Fatalf("CREATE is %q; use file or flags", create)
	}
	names, err := soakRows().choose(seed, os.Getenv("SLIPWAY_E2E_STEPS"))
	if err != nil {
		t.Fatal(err)
	}
	rented, err := soakRows().isRented(seed, names)
	if err != nil {
		t.Fatal(err)
	}
	if rented && create != "file" {
		t.Fatal("rented hosts get their cluster from a file; leave CREATE out")
	}
	t.Logf("replay all or a part with: make soak CREATE=%s SEED=%d STEPS='%s'", create, seed, strings.Join(names, " "))
	s := startSoak(t, seed, create, rented, names)
	table := fmt.Sprintf("%-36s %8s %8s %8s  %s", "STEP", "OUTAGE", "FAILED", "TOOK", "ADVICE")
	defer func() { t.Logf("outages:\n%s", table) }()
	for _, name := range names {
		s.stage(name, func(*testing.T) {
			began := time.Now()
			defer func() {
				outage, failed := s.client.figures(began)
				table += fmt.Sprintf("\n%-36s %7.1fs %8d %7.0fs  %s", name, outage.Seconds(), failed, time.Since(began).Seconds(), strings.Join(s.advised, "; "))
			}()
			s.take(name)
		})
	}
	s.stage("settled", s.w.testSettled)
}

// startHosts returns five hosts. Slipway learns of the last two only when a step needs them, so the cluster has no spare.
func (s *soak) startHosts(t *testing.T, seed uint64) (hosts []*testhosts.Host) {
	if !s.rented {
		s.hostPool, hosts = newPrivateSite(t, seed, 5)
		s.stranger = s.gate
		return hosts
	}
	hosts, s.stranger = rentedHosts(5), &testhosts.Host{Name: "stranger"}
	for i, system := range testhosts.DrawSystems(seed, len(hosts)) {
		hosts[i].System = system
		t.Logf("%s has %s", hosts[i].Name, system)
	}
	s.hostPool = newRentedPool(t, append([]*testhosts.Host{s.stranger}, hosts...)...)
	delete(s.hosts, s.stranger.Name)
	return hosts
}

func startSoak(t *testing.T, seed uint64, create string, rented bool, steps []string) *soak {
	s := &soak{folder: t.TempDir(), rented: rented}
	hosts := s.startHosts(t, seed)
	metrics := fmt.Sprint("127.0.0.1:", ports.Free(t))
	s.upFlags = []string{"--metrics-bind-address", metrics}
	s.kill()
	s.startManagement(nil)
	s.add([]string{"--allow-files"}, hosts[:3]...)
	first := version
	if slices.Contains(steps, "upgrade") {
		first = talkFrom
	}
	s.cluster = soakClusters[create](s)
	s.cluster.create(first)
	s.w = s.waitForCluster(keyOf("prod"), 3, 0)
	s.scheduleBackups()
	s.startPrometheus(metrics)
	s.installApplication()
	consistency := "Stop"
	if seed >= firstFrozenSeed || len(soakRows().onlyNew(firstFrozenSeed, steps)) > 0 {
		consistency = "Freeze"
	}
	s.applyVolumePolicy(fmt.Sprintf(`allowOutage: true, backups: {schedule: {every: 9999d}, store: {folder: %q},
  claims: [{match: default/data-db-*, consistency: %s}, {match: "*/*", skip: true}]}`, filepath.Join(s.folder, "snapshots"), consistency))
	s.mustKubectl("", "wait", "cluster/prod", "--for=condition=VolumeBackupsCurrent", "--timeout=5m")
	s.stage("installation", func(*testing.T) { s.expectRecovery() })
	return s
}

// installApplication also starts its client, which writes until the whole test ends.
func (s *soak) installApplication() {
	s.must(soakImage.Ensure(s.t.Context(), repoRoot))
	s.mustSlipway("image", "load", soakImage.String(), "--cluster", "prod")
	addresses := []string{s.network.SecondVirtualIP()}
	if s.rented {
		addresses = addressesOf(s.controlPlanes())
		s.startMarkers()
	}
	s.publishChart()
	s.databaseNode = s.controlPlanes()[1].Name
	s.applyChart(nil)
	s.client = startSoakClientWith(s.test, addresses, s.network.Dial)
}

func addressesOf(hosts []*testhosts.Host) (addresses []string) {
	for _, host := range hosts {
		addresses = append(addresses, host.Address)
	}
	return addresses
}

func (s *soak) scheduleBackups() {
	recipient := strings.TrimSpace(s.mustShell("mkdir backups snapshots; touch snapshots/.slipway-snapshots; slipway backup key slipway.key"))
	s.mustShell("slipway backup schedule $PWD/backups --every 24h --keep 14")
	s.mustKubectl(fmt.Sprintf(`{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: hourly}, spec: {
  schedule: {every: 1h}, retention: {newest: 6, daily: 7}, store: {folder: %q}, recipients: [%s]}}`, filepath.Join(s.folder, "snapshots"), recipient),
		"apply", "-f", "-")
}

func (s *soak) publishChart() {
	chart, repository := testcharts.Chart{}, testcharts.Serve(s.test, testcharts.Options{})
	for _, name := range []string{"Chart.yaml", "templates/db.yaml", "templates/web.yaml"} {
		text, err := os.ReadFile(filepath.Join("testdata/soak", name))
		s.must(err)
		chart[name] = string(text)
	}
	repository.Add(chart)
	s.repository = repository.URL
}

// applyChart installs the application, or replaces its web servers.
func (s *soak) applyChart(*testhosts.Host) {
	s.revision++
	s.mustSlipway("apply", "--yes", "--wait=5m", "-f", testimages.File(s.t, fmt.Sprintf(`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy,
  metadata: {name: shop}, spec: {clusterSelector: {}, repoURL: %q, chartName: sample, version: 1.0.0, namespace: default, options: {wait: true},
  valuesTemplate: '{image: %q, databaseNode: %s, revision: r%d}'}}`, s.repository, soakImage, s.databaseNode, s.revision)))
}

// shell runs a line as the administrator would type it.
func (s *soak) shell(line string) result {
	env := []string{"PATH=" + filepath.Dir(slipwayPath) + ":" + binariesDir + ":" + os.Getenv("PATH"), "KUBECONFIG=" + filepath.Join(s.home, "kubeconfig")}
	return s.run(env, "", "bash", "-ec", `cd "$0"; `+line, s.folder)
}

func (s *soak) mustShell(line string) string {
	s.t.Helper()
	got := s.shell(line)
	if got.exitCode != 0 {
		s.t.Fatalf("%s: %s", line, got)
	}
	return got.stdout
}

// controlPlanes returns their hosts in the order in which they joined.
func (c hostCluster) controlPlanes() (hosts []*testhosts.Host) {
	nodes := c.w.nodes(c.t)
	slices.SortFunc(nodes, func(a, b corev1.Node) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	for _, node := range nodes {
		if isControlPlaneNode(node) {
			hosts = append(hosts, c.hosts[node.Name])
		}
	}
	return hosts
}

// hostAs returns the host that has one of soakRoles now.
func (s *soak) hostAs(role string) *testhosts.Host {
	pod := &corev1.Pod{}
	s.must(s.w.api.Get(s.t.Context(), keyOf("db-0"), pod))
	database := s.hosts[pod.Spec.NodeName]
	others := slices.DeleteFunc(s.controlPlanes(), func(host *testhosts.Host) bool { return host == database })
	return map[string]*testhosts.Host{"first": others[0], "db": database, "last": others[len(others)-1]}[role]
}
