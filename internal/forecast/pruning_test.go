// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// deletionsOf takes "KIND/NAME" in the namespace default, or "KIND/NAMESPACE/NAME".
func (s *Simulator) deletionsOf(t *testing.T, ids ...string) (all []Deletion) {
	t.Helper()
	for _, id := range ids {
		parts, object := strings.Split(id, "/"), &unstructured.Unstructured{}
		key := client.ObjectKey{Namespace: "default", Name: parts[len(parts)-1]}
		if len(parts) > 2 {
			key.Namespace = parts[1]
		}
		object.SetGroupVersionKind(namespaceGroupKind.WithVersion("v1"))
		object.SetName(key.Name)
		for _, kind := range s.Store.Kinds() {
			if found := s.Store.Find(kind, key); kind.Kind == parts[0] && found != nil {
				object = found
			}
		}
		if object.GetKind() != parts[0] {
			t.Fatalf("%s does not exist", id)
		}
		all = append(all, Deletion{Object: object})
	}
	return all
}

// expectPruning checks the whole forecast and that of classes. The parts of steps are only in the first.
func (s *Simulator) expectPruning(t *testing.T, ids string, applied []string, steps []string, parts ...string) {
	t.Helper()
	options := forecastOptions(t, s, nil, applied...)
	options.Controllers, options.Deletions = s.options.Controllers, s.deletionsOf(t, strings.Fields(ids)...)
	version := s.changeCount()
	whole, err := RunForecast(t.Context(), options)
	ofClasses, classErr := ForecastTopologies(t.Context(), options, nil, nil)
	if err != nil || classErr != nil || s.changeCount() != version {
		t.Fatalf("%s: %v, %v", ids, err, classErr)
	}
	expectText(t, whole.Text()+fmt.Sprint(whole.Pending), slices.Concat(steps, parts)...)
	expectText(t, ofClasses.Whole().Text()+fmt.Sprint(ofClasses.Whole().Pending), parts...)
}

func TestPrunedMachines(t *testing.T) {
	s := demoSimulator(t)
	s.expectPruning(t, "MachineDeployment/demo-workers", nil, []string{"delete Machine default/demo-workers-", "Cluster default/demo: Available"},
		"Losses:\n  MachineDeployment default/demo-workers is deleted with ", "MachineDeployment default/demo-workers: deleted", "!Blocked")
	s.addVolume(t, clusterv1.MachineSetNameLabel, false)
	s.expectPruning(t, "MachineDeployment/demo-workers", nil, nil, "demo-workers has local volumes", "shop/data", "Blocked VolumesAtRisk")
	s.expectPruning(t, "MachineDeployment/demo-workers Cluster/demo", nil, []string{"delete Machine ", "!Available"},
		fmt.Sprintf("Losses:\n  Cluster default/demo is deleted with %d Machines", len(s.machineObjects())), "loses the data of its local volumes: shop/data",
		"!demo-workers is deleted with", "!Blocked")
	s.expectPruning(t, "Namespace/default", nil, []string{"delete Machine "},
		"Losses:\n  Namespace default is deleted with everything", "Cluster default/demo is deleted with", "shop/data", "!in use")

	const cluster = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, annotations: {%s: '%t'}}}"
	s.forceApply(t, fmt.Sprintf(cluster, clusterv1.DeletionProtectionAnnotation, true))
	s.run(t)
	for _, id := range []string{"Cluster/demo", "Namespace/default", "KubeadmControlPlane/" + s.clusterObjects()[0].Spec.ControlPlaneRef.Name,
		"MachineDeployment/demo-workers", "Secret/demo-ca", "Machine/" + s.machineObjects()[0].Name,
	} {
		s.expectPruning(t, id, nil, []string{"No machine is"},
			"the API refuses its deletion: Cluster default/demo is protected", ": deletion refused", "Blocked DeletionRefused", "!is deleted")
	}
	// The earlier snapshots still need the credentials that a commit replaces.
	const policy = "{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {namespace: default, name: all}, " +
		"spec: {store: {s3: {credentialsSecret: {name: %s}}}}}"
	s.forceApply(t, fmt.Sprintf(policy, "old"))
	s.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: old}}")
	s.expectPruning(t, "Secret/old", []string{fmt.Sprintf(policy, "new")}, nil, "old: deletion refused")
	s.expectPruning(t, "Namespace/default", []string{fmt.Sprintf(cluster, clusterv1.DeletionProtectionAnnotation, false)}, nil, "default: deleted")
	s.expectPruning(t, "Secret/demo-ca", []string{fmt.Sprintf(cluster, clusterv1.DeletionProtectionAnnotation, false)}, nil, "demo-ca: deleted")
}

func TestPrunedPolicies(t *testing.T) {
	s := demoSimulator(t)
	policy := func(apiVersion, kind, name, spec string) string {
		return fmt.Sprintf("{apiVersion: %s.slipway.dev/v1alpha1, kind: %s, metadata: {namespace: default, name: %s}, spec: {%s}}", apiVersion, kind, name, spec)
	}
	const store, window = "store: {folder: /safe}", `windows: [{start: "22:00", end: "04:00"}]`
	s.forceApply(t, policy("storage", "VolumePolicy", "daily", "moveWithRollouts: true, backups: {"+store+"}"))
	s.forceApply(t, policy("etcd", "EtcdSnapshotPolicy", "hourly", store))
	s.forceApply(t, policy("etcd", "EtcdSnapshotPolicy", "unused", "clusterSelector: {matchLabels: {a: b}}, store: {s3: {credentialsSecret: {name: s3}}}"))
	s.forceApply(t, policy("maintenance", "MaintenancePolicy", "nights", window))
	s.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: s3}}")
	s.expectPruning(t, "VolumePolicy/daily EtcdSnapshotPolicy/hourly MaintenancePolicy/nights", nil, nil,
		"Cluster default/demo: the backups of volumes end with VolumePolicy daily", "moves of volumes end with",
		"snapshots of etcd end with EtcdSnapshotPolicy hourly", "maintenance windows end with MaintenancePolicy nights")
	s.expectPruning(t, "MaintenancePolicy/nights", []string{policy("maintenance", "MaintenancePolicy", "renamed", window)}, nil,
		"!Losses", "depend only on renamed")
	s.expectPruning(t, "EtcdSnapshotPolicy/unused Secret/s3", nil, nil, "!Losses", "!Blocked")
	s.expectPruning(t, "Secret/s3", nil, nil, "Secret default/s3 is pruned, but still in use by EtcdSnapshotPolicy default/unused", "Blocked InUse")
	s.expectPruning(t, "Cluster/demo EtcdSnapshotPolicy/hourly", nil, nil, "!snapshots of etcd end")
}

func TestPrunedClassAndTemplate(t *testing.T) {
	s := topologySimulator(t)
	s.expectPruning(t, "ClusterClass/classes/small", nil, nil, "ClusterClass classes/small is pruned, but still in use by Cluster default/one", "Blocked InUse")
	s.expectPruning(t, "DockerMachineTemplate/classes/small", nil, nil, "still in use by ClusterClass classes/small", "Blocked InUse")
	s.expectPruning(t, "Cluster/one ClusterClass/classes/small DockerMachineTemplate/classes/small", nil, nil, "!in use", "!Blocked")
	s.expectPruning(t, "Namespace/classes", nil, nil, "still in use by Cluster default/one")
	s.expectPruning(t, "Secret/one-ca", nil, nil, "Secret default/one-ca is pruned, but still in use by Cluster default/one")

	options := forecastOptions(t, s, nil)
	options.Controllers, options.Deletions = s.options.Controllers, s.deletionsOf(t, "Cluster/one")
	options.DryRuns = []DryRunResult{s.dryRunOf(classGroupKind, func(map[string]any) {})}
	if classes, err := AffectedClasses(t.Context(), s.Store, options.DryRuns, options.Deletions...); len(classes) > 0 || err != nil {
		t.Errorf("an unchanged class hides the steps of a deletion: %v, %v", classes, err)
	}
	effects, err := ForecastClasses(t.Context(), options, []client.ObjectKey{{Namespace: "classes", Name: "small"}})
	expectText(t, effects.Whole().Text()+fmt.Sprint(err), "Cluster default/one: deleted", "No Cluster uses the class", "<nil>")
}

func TestPrunedHosts(t *testing.T) {
	s := newSimulator(t)
	s.addHosts(t, 1, 2, 3)
	s.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: ssh}}")
	host := s.Store.Find(hostGroupKind, client.ObjectKey{Namespace: "default", Name: "h1"}).DeepCopy()
	set("ssh", "spec", "ssh", "keySecret")(host.Object)
	s.Store.Load(host)
	for object := range strings.SplitSeq(clusterOnHosts, "---") {
		s.forceApply(t, object)
	}
	s.run(t)
	s.addHosts(t, 4)
	s.expectPruning(t, "Host/h1", nil, nil, "Host default/h1 is pruned, but still in use by HostMachine default/demo-", "Blocked InUse")
	s.expectPruning(t, "Host/h4", nil, nil, "Host default/h4: deleted", "!Losses")
	s.expectPruning(t, "Secret/ssh", nil, nil, "still in use by Host default/h1")
	s.expectPruning(t, "Cluster/demo Host/h1 Secret/ssh", nil, nil, "Host default/h1 cannot be cleaned without Secret default/ssh", "!in use")
}

func TestPrunedCharts(t *testing.T) {
	s := chartFleet(t)
	for ids, parts := range map[string][]string{
		"HelmChartProxy/db Secret/db": {"HelmChartProxy default/db uninstalls a release from a, b, c", "default/a loses the claims default/cloud", "!in use"},
		"Secret/db":                   {"still in use by HelmChartProxy default/db", "Blocked", "!uninstall"},
		"Cluster/a":                   {"Cluster default/a is deleted", "!uninstall"},
	} {
		options := forecastOptions(t, s, nil)
		if ids == "Cluster/a" {
			options = forecastOptions(t, s, nil, databaseChart)
		}
		options.Controllers, options.Source.Reader = nil, chartSource{fakeManagementCluster{s}, ""}
		options.Charts, options.Deletions = ChartTools{Controller: s.options.Controllers[0], Helm: fakeHelm{}}, s.deletionsOf(t, strings.Fields(ids)...)
		forecast, err := RunForecast(t.Context(), options)
		expectText(t, forecast.Text()+fmt.Sprint(err), append(parts, "<nil>")...)
		ofClasses, err := ForecastTopologies(t.Context(), options, nil, nil)
		expectText(t, ofClasses.Whole().Text()+fmt.Sprint(err), parts[0], "<nil>")
	}
}

func TestPrunedSettings(t *testing.T) {
	const version, own = "v1.37.3", "clusterSelector: {}, addons: [storage, metrics, load-balancer]"
	clusters := files{}.cluster("new", builtin.Memory, version, "").cluster("old", builtin.MemoryV1, version, "").
		settings("addresses", "clusterName: new, loadBalancer: {addresses: [192.0.2.8]}")
	r := newRepository(t, clusters.settings("all", own))
	r.expect(r.plan(clusters).Text(), `ClusterSettings default/all: deleted`, `(?s)^Losses:.*default/new loses the add-on storage`, `default/new loses addresses`,
		`default/old: addons=\S+ is kept`, `!default/old loses`, `update Cluster default/new`)
	r.expect(r.plan(clusters.settings("renamed", own)).Text(), `all: deleted`, `!Losses`, `!kept`)
	r.expect(r.plan(clusters.cluster("old", builtin.Memory, version, "")).Text(), `Effects on`, `all: deleted`,
		`(?s)^Losses:.*default/new loses the add-on storage`)
	r.expect(r.plan(clusters.settings("all", own).settings("addresses", "")).Text(), `addresses: deleted`, `!loses the add-on`, `192.0.2.8 -> unset`)
	r.commit(clusters)
	r.expect(r.values("new"), `!storage`)
	r.expect(r.values("old"), `storage`)
}
