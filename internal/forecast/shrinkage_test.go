// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/test/long"
)

// shrinkCase replaces a text in some files. want is a regular expression for all losses, one in each line.
type shrinkCase struct{ from, to, want string }

const noLosses = "^$"

// expectShrinkage checks the whole forecast and that of classes, which deletes no Machine.
func (r *repository) expectShrinkage(cases ...shrinkCase) {
	r.t.Helper()
	for _, one := range cases {
		var texts []string
		for _, text := range r.applied {
			if strings.Contains(text, one.from) {
				texts = append(texts, strings.Replace(text, one.from, one.to, 1))
			}
		}
		r.t.Logf("%s -> %s", one.from, one.to)
		options := forecastOptions(r.t, r.Simulator, workloadConnections{r.Simulator}, texts...)
		options.Controllers = settingsControllers()
		whole, err := RunForecast(r.t.Context(), options)
		ofClasses, classErr := ForecastClasses(r.t.Context(), options, nil)
		if err != nil || classErr != nil || len(texts) == 0 {
			r.t.Fatal(err, classErr, texts)
		}
		r.expect(strings.Join(whole.Losses, "\n"), one.want)
		r.expect(strings.Join(ofClasses.Whole().Losses, "\n"), one.want)
	}
}

func limits(least, most int) string {
	return fmt.Sprintf("metadata: {annotations: {%s: '%d', %s: '%d'}}", clusterv1.AutoscalerMinSizeAnnotation, least, clusterv1.AutoscalerMaxSizeAnnotation, most)
}

func TestFewerWorkersAndLessRedundancy(t *testing.T) {
	long.Scenario(t)
	const db, planes = "{class: worker, name: db, replicas: 2}, ", "controlPlane: {replicas: 3}"
	file := clusterFile{class: builtin.Containers, version: "v1.37.3", topology: "variables: [{name: certNames, value: [a.example, b.example]}],",
		groups: db + "{class: worker, name: web, replicas: 1}, {class: worker, name: jobs, " + limits(1, 5) + "}"}.files()
	file["Cluster/prod"] = strings.Replace(file["Cluster/prod"], "controlPlane: {replicas: 1}", planes, 1)
	r := newRepository(t, file)
	const deleted = `^Cluster default/prod: the group db is deleted with 2 workers\.$`
	r.expectShrinkage(
		shrinkCase{db, "", deleted},
		shrinkCase{"name: db", "name: sql", deleted},
		shrinkCase{"replicas: 2", "replicas: 1", `^Cluster default/prod: the group db shrinks from 2 to 1 worker\.$`},
		shrinkCase{"replicas: 2", "replicas: 3", noLosses},
		shrinkCase{limits(1, 5), limits(1, 2), `^[^\n]*keeps the group jobs at 1 to 2 workers, instead of 1 to 5\.$`},
		shrinkCase{limits(1, 5), limits(0, 5), `at 0 to 5 workers`},
		shrinkCase{limits(1, 5), limits(1, 9), noLosses},
		shrinkCase{planes, "controlPlane: {replicas: 1}", `^[^\n]*the control plane shrinks from 3 to 1 machine; nothing takes over[^\n]*$`},
		shrinkCase{planes, "controlPlane: {replicas: 3, healthCheck: {enabled: false}}", `^[^\n]*the control plane loses its health check[^\n]*$`},
		shrinkCase{"name: web,", "name: web, healthCheck: {enabled: false},", `^[^\n]*the group web loses its health check[^\n]*$`},
		shrinkCase{"a.example, ", "", `^[^\n]*the certificate of the API no longer lists a.example, so[^\n]*$`},
		shrinkCase{"a.example, b.example", "b.example, c.example, a.example", noLosses},
		shrinkCase{"v1.37.3", "v1.37.4", noLosses},
	)

	// A pause only delays the loss. Once that is specified, it is no loss of later plans.
	r.commit(files{"Cluster/prod": strings.Replace(file["Cluster/prod"], "spec: {", "spec: {paused: true, ", 1)})
	r.expectShrinkage(shrinkCase{db, "", deleted})
	r.commit(files{"Cluster/prod": strings.Replace(r.applied["Cluster/prod"], "replicas: 2", "replicas: 1", 1)})
	r.expectShrinkage(shrinkCase{"name: web, replicas: 1", "name: web, replicas: 3", noLosses})
	resumed := r.plan(files{"Cluster/prod": strings.Replace(r.applied["Cluster/prod"], "paused: true", "paused: false", 1)})
	r.expect(fmt.Sprint(resumed.DeletedMachines, resumed.NewMachines), `^\[prod-db-\S+\] 0$`)
}

func TestShrinkageWithoutAClass(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, scaleWorkersTo3)
	s.forceApply(t, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineHealthCheck, metadata: {namespace: default, name: all},
		spec: {clusterName: demo, selector: {matchLabels: {cluster.x-k8s.io/deployment-name: demo-workers}}}}`)
	s.run(t)
	s.expectPruning(t, "MachineHealthCheck/all", []string{strings.Replace(scaleWorkersTo3, "replicas: 3", "replicas: 2", 1)}, nil,
		"MachineDeployment default/demo-workers shrinks from 3 to 2 workers", "default/demo-workers loses its health check", "!control plane loses")
}

// Of equal Clusters, a forecast of classes simulates only the first.
func TestClassShrinksEqualClusters(t *testing.T) {
	s := memoryFleet(t, 3)
	group := func(spec map[string]any) map[string]any {
		return mapsIn(mapAt(spec, "workers")["machineDeployments"])[0]
	}
	s.edit(t, clusterv1.ClusterClassKind, "default", "memory", func(spec map[string]any) {
		set(int64(600), "controlPlane", "healthCheck", "checks", "nodeStartupTimeoutSeconds")(spec)
		set(int64(600), "healthCheck", "checks", "nodeStartupTimeoutSeconds")(group(spec))
	})
	forecast, spared := compareWithFullRun(t, s.classChange(t, func(class map[string]any) {
		delete(mapAt(class, "spec", "controlPlane"), "healthCheck")
		delete(group(mapAt(class, "spec")), "healthCheck")
	}), forecastMemoryClass, clustertopology.Controller())
	const all = "Cluster default/fleet-000, default/fleet-001, default/fleet-002: "
	expectText(t, fmt.Sprint(forecast.Classes.Whole().Losses, " spared: ", spared), all+"the control plane loses its health check", all+"the group ", "spared: 2")
}

func TestFewerAddressesOfTheLoadBalancer(t *testing.T) {
	const pool = "[192.0.2.8-192.0.2.15]"
	r := newRepository(t, files{}.cluster("one", builtin.Memory, "v1.37.3", "").
		settings("own", "clusterName: one, addons: [load-balancer], loadBalancer: {addresses: "+pool+"}"))
	r.expectShrinkage(shrinkCase{pool, "[192.0.2.8/30]", "the load balancer gives up addresses of 192.0.2.8-192.0.2.15, and then has 192.0.2.8/30"},
		shrinkCase{pool, "[192.0.2.12/30, 192.0.2.8/30]", "!gives up"}, shrinkCase{pool, "[192.0.2.0/24]", noLosses})
}

func TestAddressesOfServersThatLeave(t *testing.T) {
	const db = "{class: worker, name: db, replicas: 1}, "
	file := clusterFile{class: builtin.Hosts, version: "v1.37.3", topology: "variables: [{name: endpoint, value: 192.0.2.100}],",
		groups: db + "{class: worker, name: web, replicas: 1}"}
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3, 4)
	r.commit(file.files())
	const leaves = `(?m)^Cluster default/prod: 192.0.2.\d \(Host h\d\) (will|may) no longer lead to the cluster; check DNS`
	r.expectShrinkage(shrinkCase{db, "", leaves}, shrinkCase{"name: db, replicas: 1", "name: db, replicas: 2", noLosses},
		shrinkCase{"name: db,", "name: db, variables: {overrides: [{name: kubeletFlags, value: {max-pods: '50'}}]},", leaves})
}

func TestEditedAddressOfAHostLeaves(t *testing.T) {
	s := createdOnHosts(t, 1, 0)
	key := client.ObjectKey{Namespace: "default", Name: "demo"}
	old := s.assets()[key].servers[0]
	edit := func(part string, change func(map[string]any)) {
		s.Store.MustModify(s.Store.Find(hosts.HostKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: old.host}), part, change)
	}
	reachedAt := func(address string) *assets {
		edit("", set(address, "spec", "address"))
		own := s.assets()[key]
		own.endpointType = "Name"
		return own
	}
	edit(statusSubresource, set([]any{"10.0.0.2/24", "198.51.100.2/24"}, "status", "system", "otherAddresses"))
	node := old.address.String()
	leaves := fmt.Sprintf("[%s (Host %s) will no longer lead to the API; check DNS records, kubeconfigs and the firewalls of other systems.]", node, old.host)
	expect := func(from, to, want string) {
		t.Helper()
		if lost, _ := leavingServers(reachedAt(from), reachedAt(to), nil); fmt.Sprint(lost) != want {
			t.Errorf("from %s to %s: got %s", from, to, lost)
		}
	}
	expect(node, "10.0.0.7", leaves)
	expect(node, "198.51.100.7", leaves)
	expect(node, "a.example.com", "[]")
	expect(node, "10.0.0.2", "[]")
	expect(node, "198.51.100.2", "[]")
	expect("198.51.100.2", node, "[]")
	edit(statusSubresource, set([]any{map[string]any{"cause": string(hosts.CauseAddressLost)}}, "status", "findings"))
	expect(node, "198.51.100.2", leaves)
}

func TestPrivateAddressesCountIfClientsUseThem(t *testing.T) {
	plane, worker := server{"a", "a", netip.MustParseAddr("10.0.0.1"), true}, server{"b", "b", netip.MustParseAddr("10.0.0.2"), false}
	const will, may = `10.0.0.1 \(Host a\) will no longer lead to the API`, `10.0.0.1 \(Host a\) may no longer lead to the API`
	for _, c := range []struct {
		had  assets
		has  []server
		want string // the losses, then the warnings
	}{
		{assets{endpointType: "VirtualIP"}, nil, `^\[\] \[\]`},
		{assets{endpointType: "Name"}, nil, `^\[` + will + `;.* \[\]`},
		{assets{endpointType: "Name"}, []server{plane}, `^\[` + may + `;.* \[\]`},
		{assets{endpointType: "Host"}, nil, `^\[` + will + `;.* \[\]`},
		{assets{endpointType: "Host"}, []server{plane}, `^\[\] \[\]`},
		{assets{endpointType: "LoadBalancer"}, nil, `^\[\] \[` + will},
		{assets{endpointType: "LoadBalancer"}, []server{plane}, `^\[\] \[` + may},
		{assets{endpointType: "LoadBalancer", onNodeAddresses: true}, []server{worker}, `^\[` + will + ` and Services;.* \[\]`},
		{assets{onNodeAddresses: true}, nil, `^\[10.0.0.1 \(Host a\), 10.0.0.2 \(Host b\) will no longer lead to Services;`},
	} {
		c.had.servers = []server{plane, worker}
		if got := fmt.Sprint(leavingServers(&c.had, &assets{servers: c.has}, []string{"a"})); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: got %s, want %s", c.had.endpointType, got, c.want)
		}
	}
}

func TestWeakerBackups(t *testing.T) {
	policy := func(group, kind, name, spec string) string {
		return fmt.Sprintf("{apiVersion: %s.slipway.dev/v1alpha1, kind: %s, metadata: {namespace: default, name: %s}, spec: {%s}}", group, kind, name, spec)
	}
	all := files{}.cluster("one", builtin.Memory, "v1.37.3", "tier: gold")
	all["EtcdSnapshotPolicy/a"] = policy("etcd", "EtcdSnapshotPolicy", "a", "clusterSelector: {matchExpressions: [{key: tier, operator: In, values: [gold]}]}, "+
		"schedule: {every: 60m}, retention: {newest: 6, daily: 7}, store: {folder: /safe}, recipients: [age1a, age1b], keySecret: {name: key}")
	all["EtcdSnapshotPolicy/b"] = policy("etcd", "EtcdSnapshotPolicy", "b",
		"schedule: {every: 1h}, retention: {newest: 2, daily: 8}, store: {folder: /safe/}, recipients: [age1b, age1a], keySecret: {name: 'key'}")
	all["VolumePolicy/v"] = policy("storage", "VolumePolicy", "v", "backups: {schedule: {every: 1d}, retention: {newest: 3, daily: 30}, "+
		"store: {s3: {endpoint: 'https://s3.example', bucket: old, credentialsSecret: {name: s3}}}, claims: [{match: shop/*, consistency: Freeze}]}")
	all["Secret/one-volume-key"] = "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: one-volume-key}, data: {password: YQ==}}"
	r := newRepository(t, all)
	r.addVolume(t, clusterv1.MachineSetNameLabel, false)
	only := func(part string) string { return `^Cluster default/one: [^\n]*` + part + `[^\n]*$` }
	r.expectShrinkage(
		shrinkCase{"daily: 7", "daily: 2", only("snapshots of etcd, 6 newest and 2 daily ones stay instead of 6 and 7")},
		shrinkCase{"tier: gold", "tier: tin", only("2 newest and 8 daily ones stay instead of 6 and 7")},
		shrinkCase{"every: 60m", "every: 6h", only("every 6h instead of every 60m")},
		shrinkCase{"/safe}", "/other}", only("go to /other; the earlier ones stay in /safe")},
		shrinkCase{"age1a, age1b", "age1b", only("cannot be read with the key of age1a")},
		shrinkCase{"{name: key}", "{name: other}", only("from Secret key")},
		shrinkCase{"newest: 3", "newest: 1", only("backups of volumes, 1 newest")},
		shrinkCase{"bucket: old", "bucket: new", only("go to https://s3.example/new")},
		shrinkCase{"consistency: Freeze", "skip: true", only("leave out shop/data")},
		shrinkCase{"match: shop/*", "match: shoop/*", only("shop/data get the consistency None")},
		shrinkCase{"daily: 7", "daily: 9", noLosses}, shrinkCase{"newest: 2", "newest: 1", noLosses}, shrinkCase{"every: 1d", "every: 24h", noLosses},
		shrinkCase{"age1a, age1b", "age1a, age1c, age1b", noLosses}, shrinkCase{"{name: s3}", "{name: renewed}", noLosses},
	)
	for _, secret := range []string{strings.Replace(all["Secret/one-volume-key"], "YQ==", "Yg==", 1), ""} {
		r.expect(r.plan(all.with("Secret/one-volume-key", secret, secret)).Losses, "loses the key of the backups")
	}
	all["Secret/one-proxy"] = "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: one-proxy}, data: {note: YQ==}}"
	r = newRepository(t, all)
	other := strings.Replace(all["Secret/one-proxy"], "YQ==", "Yg==", 1)
	r.expect(r.plan(all.with("Secret/one-proxy", other, other)).Losses, "Secret one-proxy gets other data")
}
