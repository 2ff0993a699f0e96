// SPDX-License-Identifier: Apache-2.0

package monitoring

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// positive matches a number above 0.
const positive = `[0.]*[1-9][-+.e\d]*`

// expected has a pattern for the result of each rule, variable and panel with the clusters of createClusters. See query for the form.
var expected = map[string]string{
	"SlipwayControlPlaneUnavailable":   `broken=0`,
	"SlipwayClusterUnavailable":        `broken=0 stuck=0`,
	"SlipwayReplicasMissing":           `stuck,worker=2`,
	"SlipwayMachineNotReady":           `broken,broken-\S+=1( stuck,stuck-workers-\S+=1){2}`,
	"SlipwayUpdateFailed":              ``,
	"SlipwayRolloutSlow":               `stuck=1`,
	"SlipwayDeletionSlow":              `leaving=1`,
	"SlipwayClusterPaused":             `paused=1`,
	"SlipwayVolumeBackupOverdue":       ``, // clusters in memory have no volumes
	"SlipwayEtcdSnapshotOverdue":       ``, // clusters in memory have no snapshots; alerts_test.yaml makes both fire
	"SlipwayEtcdSnapshotsFailing":      ``,
	"SlipwayClusterDegraded":           `(broken=1)?`, // after the grace period of its connection
	"SlipwayClusterBlocked":            `broken=1`,
	"SlipwayClusterStalled":            `(stuck,\S+=1)?`, // when its start has taken too long
	"SlipwayClusterAtRisk":             `stuck,CertificatesExpiring=1`,
	"SlipwayBackupFailing":             ``,
	"SlipwayBackupOverdue":             ``,
	"SlipwayBackupNotScheduled":        `=0`,
	"SlipwayEtcdNearQuota":             ``,
	"SlipwayEtcdAlarm":                 ``,
	"SlipwayCertificateExpiring":       `ca,stuck=17\S+ etcd,stuck=17\S+ proxy,stuck=17\S+`,
	"SlipwayCertificateExpiryImminent": `ca,paused=4\S+ etcd,paused=4\S+ proxy,paused=4\S+`,
	"SlipwayControllersDown":           ``,
	"SlipwayProcessDown":               ``,
	"SlipwayReplacementsHeld":          ``,
	"SlipwayPlansRefused":              ``,
	"SlipwayActionsFailing":            `(\w+=\S+ ?)*`, // single actions may fail on a busy host

	"$job":       `slipway=1`,
	"$namespace": `default=1`,

	"Active processes":              `=1`,
	"Clusters":                      `=5`,
	"Unavailable":                   `=3`,
	"Rolling out":                   `=1`,
	"Paused":                        `=1`,
	"Machines":                      `=8`,
	"Firing alerts":                 `.*SlipwayControlPlaneUnavailable,broken,critical=1 .*SlipwayMachineNotReady,stuck,warning=2 .*`,
	"Certificates that expire next": `.*ca,healthy,manual=3649\.\d+ ca,paused,manual=4\.\d+ .*kubeconfig,healthy,automatic=364\..*`,
	"Unavailable clusters":          `broken=0 leaving=0 stuck=0`,
	"Machines that are not Ready":   `broken,broken-\S+,Failed=1( stuck,stuck-workers-\S+,Provisioning=1){2}`,

	"Replicas": `control_plane,desired=3 control_plane,ready=3 control_plane,up_to_date=3 worker,desired=4 worker,ready=2 worker,up_to_date=2`,

	"Machines by phase":   `Failed=1 Provisioning=2 Running=5`,
	"Machines by version": `v1[.\d]+=8`,
	"Plans by outcome":    `Acting=` + positive + ` .*Converged=.*`,
	"Actions by result":   `.*ok=` + positive + `.*`,
	"Queued objects":      `.* cluster=\d+ .* machine=\d+ .*`,
	"CPU cores":           `=` + positive,
	"Memory":              `=\d{8,}`,

	"Time from event to action, 99th percentile": `.*\bmachinedeployment=` + positive + `.*`,
}

// queries returns all shipped queries by name, with the values that Grafana gives to the variables by default.
func queries(t *testing.T) map[string]string {
	t.Helper()
	var dashboard struct {
		Templating struct {
			List []struct{ Name, Type, Query string }
		}
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	check(t, json.Unmarshal([]byte(strings.NewReplacer("$job", "slipway", "$namespace", ".*").Replace(read(t, shipped+"dashboard.json"))), &dashboard))
	all := map[string]string{}
	add := func(name, query string) {
		if _, known := expected[name]; !known || all[name] != "" {
			t.Fatalf("%s: query %s needs an expected result of its own", name, query)
		}
		all[name] = query
	}
	for _, r := range rules(t) {
		add(r.Alert, r.Expr)
	}
	labelValues := regexp.MustCompile(`^label_values\((.+), (\w+)\)$`) // a function of Grafana
	for _, variable := range dashboard.Templating.List {
		if variable.Type == "query" {
			add("$"+variable.Name, labelValues.ReplaceAllString(variable.Query, `group by (value) (label_join($1, "value", "", "$2"))`))
		}
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			add(panel.Title, target.Expr)
		}
	}
	if len(all) != len(expected) {
		t.Fatalf("got %d queries, want %d", len(all), len(expected))
	}
	return all
}

// query compares a result with a pattern. Its series are sorted, and each has the form LABEL,LABEL=VALUE without the labels that all share.
func (s *servers) query(expression, pattern string) error {
	var data struct {
		Result []struct {
			Metric map[string]string
			Value  [2]any
		}
	}
	if err := s.get("query", url.Values{"query": {expression}}, &data); err != nil {
		return err
	}
	var series []string
	for _, each := range data.Result {
		var labels []string
		for _, name := range slices.Sorted(maps.Keys(each.Metric)) {
			if !slices.Contains([]string{"__name__", "job", "instance", "namespace"}, name) {
				labels = append(labels, each.Metric[name])
			}
		}
		series = append(series, fmt.Sprint(strings.Join(labels, ","), "=", each.Value[1]))
	}
	slices.Sort(series)
	if got := strings.Join(series, " "); !regexp.MustCompile("^(" + pattern + ")$").MatchString(got) {
		return fmt.Errorf("%s\n\tgot  %s\n\twant %s", expression, got, pattern)
	}
	return nil
}

// createClusters creates a healthy cluster, and clusters with lasting faults.
func (s *servers) createClusters() {
	example := read(s.T, "../../examples/memory.yaml")
	cluster := func(name string, workers, days int) string {
		return strings.NewReplacer("memory", name, "replicas: 3", "replicas: 1", "replicas: 2", fmt.Sprint("replicas: ", workers),
			"ECDSA-P256", fmt.Sprintf("ECDSA-P256\n      certificateValidityPeriodDays: %d\n      caCertificateValidityPeriodDays: %d", min(days, 365), days),
		).Replace(example) + "---\n"
	}
	// The workers of stuck get a template whose machines do not start.
	stuck := strings.Replace(cluster("stuck", 2, 20), "name: stuck\n      bootstrap:", "name: slow\n      bootstrap:", 1)
	all := cluster("healthy", 2, 3650) + cluster("broken", 0, 3650) + cluster("paused", 0, 5) + stuck
	s.run("kubectl delete validatingadmissionpolicybinding slipway-cluster-references") // it would refuse the last patch
	s.run("kubectl create -f testdata/faults.yaml -f", s.write("clusters.yaml", all))
	const wait = "kubectl wait --timeout=4m "
	s.run(wait + "--for=condition=Available cluster/healthy cluster/broken cluster/paused")
	s.run(wait + "--for=condition=ControlPlaneAvailable cluster/stuck")
	s.run(wait + "--for=jsonpath={.status.replicas}=2 machinedeployment/stuck-workers")
	s.run(wait + "--for=jsonpath={.status.controlPlane.readyReplicas}=1 cluster/healthy cluster/broken cluster/paused cluster/stuck")
	s.run(wait + "--for=jsonpath={.status.controlPlane.upToDateReplicas}=1 cluster/paused")
	s.run(wait + "--for=condition=InfrastructureReady cluster/leaving")
	s.run("kubectl delete cluster/leaving --wait=false")
	s.run("kubectl patch machinedeployment/stuck-workers --type merge -p",
		`{"spec":{"rollout":{"strategy":{"type":"OnDelete","rollingUpdate":null}},"template":{"spec":{"infrastructureRef":{"name":"stuck"}}}}}`)
	s.run(`kubectl patch cluster/paused --type merge -p {"spec":{"paused":true}}`)
	s.run("kubectl delete devmachines -l cluster.x-k8s.io/cluster-name=broken")
	// A lost connection counts only after a grace period, a missing control plane at once.
	s.run(`kubectl patch cluster/broken --type merge -p {"spec":{"controlPlaneRef":{"name":"missing"}}}`)
}

func TestQueries(t *testing.T) {
	requirePrometheus(t)
	t.Parallel()
	all, s := queries(t), startSlipway(t)
	s.createClusters()
	// If it started earlier, the rules would remember the Machines that were not Ready during the creation.
	s.startPrometheus()
	s.waitFor("first scrape", func() error { return s.query("sum(slipway_clusters)", "=5") })
	s.waitFor("expected results", func() (err error) {
		// A counter has a rate only if it grows between two scrapes. This change causes actions and replaces no Machine.
		s.run("kubectl patch machinedeployment/healthy-workers --type merge -p",
			fmt.Sprintf(`{"spec":{"template":{"metadata":{"annotations":{"example.com/time":"%d"}}}}}`, time.Now().Unix()))
		for name, expression := range all {
			err = errors.Join(err, s.query(expression, expected[name]))
		}
		return err
	})
	s.waitFor("size of etcd", func() error {
		return s.query(`slipway_etcd_quota_bytes / slipway_etcd_size_bytes{cluster="healthy"}`, "healthy=2048")
	})
	s.runCommands()

	s.run(`kubectl patch devcluster/leaving --type merge -p {"metadata":{"finalizers":null}}`)
	s.waitFor("no series of the deleted cluster", func() error {
		return errors.Join(s.query("sum(slipway_clusters)", "=4"), s.query(`{__name__=~"slipway_.+", cluster="leaving"}`, ""))
	})
	s.run("slipway down")
	s.waitFor("alert without controllers", func() error {
		return errors.Join(s.query(all["SlipwayControllersDown"], "=1"), s.query(all["Active processes"], "=0"))
	})
}

// runCommands runs the commands of the firing alerts, and of the rules on controllers, which do not fire here.
func (s *servers) runCommands() {
	var data struct{ Alerts []rule }
	check(s.T, s.get("alerts", nil, &data))
	labels := strings.NewReplacer("{{ $labels.controller }}", "machine", "{{ $labels.reason }}", "RunawayHeld")
	done := map[string]bool{}
	for _, r := range append(data.Alerts, rules(s.T)...) {
		if command := labels.Replace(r.Annotations.Command); !done[command] && !strings.Contains(command, "{{") {
			done[command] = true
			s.run(command)
		}
	}
}
