// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// fleet has three running Clusters with metrics. The simulator's tests run both controllers with the others.
type fleet struct {
	*testing.T
	now      time.Time
	all      []configv1.ClusterSettings
	clusters []*clusterv1.Cluster
	troubles map[string]string
}

func newFleet(t *testing.T, specs ...string) *fleet {
	f := &fleet{T: t, now: time.Unix(1e9, 0), troubles: map[string]string{}}
	for i, spec := range specs {
		f.edit(i, spec)
	}
	for _, name := range []string{"a", "b", "c"} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, UID: "u", Labels: map[string]string{"name": name}}}
		cluster.Spec.ControlPlaneEndpoint.Host = "10.0.0.1"
		f.clusters = append(f.clusters, settings.Values{effective.Addons: {Text: "metrics", Source: "earlier"}}.On(cluster))
	}
	return f
}

func (f *fleet) edit(i int, spec string) {
	if i == len(f.all) {
		f.all = append(f.all, configv1.ClusterSettings{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: fmt.Sprint("s", i), UID: "s"}})
	}
	f.all[i].Spec = configv1.ClusterSettingsSpec{}
	if err := yaml.UnmarshalStrict([]byte("{"+spec+"}"), &f.all[i].Spec); err != nil {
		f.Fatal(err)
	}
}

func resolved(all []configv1.ClusterSettings, cluster *clusterv1.Cluster) (r Resolved) {
	r.Wanted, r.Refusal = settings.Resolve(all, cluster)
	return r
}

// expect carries one plan of the first object out, and matches the changed Clusters, the status and the warning.
func (f *fleet) expect(pattern string) { f.Helper(); f.expectOf(0, pattern) }

func (f *fleet) expectOf(i int, pattern string) {
	f.Helper()
	object := &f.all[i]
	s := Snapshot{Now: f.now, Settings: object, All: f.all}
	for _, cluster := range f.clusters {
		if settings.Concerns(object, cluster) {
			s.Clusters = append(s.Clusters, Cluster{Cluster: cluster, Resolved: resolved(f.all, cluster), Trouble: f.troubles[cluster.Name]})
		}
	}
	planned, got := Plan(s), ""
	object.Status = planned.Status
	for _, action := range planned.Actions {
		at := slices.IndexFunc(f.clusters, func(c *clusterv1.Cluster) bool { return c.Name == action.Target().Name })
		switch apply, isApply := action.(plan.Apply); {
		case isApply:
			metav1.SetMetaDataAnnotation(&object.ObjectMeta, waves.RecordAnnotation, apply.Object.GetAnnotations()[waves.RecordAnnotation])
		case at >= 0:
			f.clusters[at].Annotations[keys.AppliedAnnotation], got = action.(plan.Patch).Operations[2].Value.(string), got+f.clusters[at].Name
		default:
			delete(object.Annotations, waves.RecordAnnotation)
		}
	}
	if got += fmt.Sprint(": ", planned.Status.Conditions, planned.Warning); !regexp.MustCompile("^"+pattern).MatchString(got) || len(plan.Validate(planned)) > 0 {
		f.Fatalf("want %s, got %s %q", pattern, got, plan.Validate(planned))
	}
}

func TestAFailureStopsTheWaves(t *testing.T) {
	f := newFleet(t, "addons: [], rollout: {changeFirst: name=c}")
	f.expect("c:")
	f.troubles["c"] = "it is broken"
	f.expect(":.*WaitingForWave.*it is broken.*continue-without")
	f.clusters = f.clusters[:2]
	f.expect(":.*c has left")
	f.clusters = f.clusters[:3]
	f.edit(0, "addons: [storage], rollout: {changeFirst: name=c}")
	f.expect("c:")
	clear(f.troubles)
	f.expect("a:")
	f.expect("b:")
	f.edit(0, "")
	if f.expect(":.*True.*addons=storage is kept, although ClusterSettings/s0 no longer gives it: for the default, set resetOnRemoval"); !addons.Selected(
		f.clusters[1], addons.Storage) {
		t.Error("a dropped field has removed an add-on")
	}
}

func TestAFailedValueStaysHeld(t *testing.T) {
	const failing = "addons: [], rollout: {changeFirst: name=c}"
	fail := func(spec string) *fleet {
		f := newFleet(t, spec)
		f.expect("c:")
		f.troubles["c"] = "it is broken"
		return f
	}
	for _, first := range []string{failing, failing + ", volumes: {allowOutage: false}"} {
		f := fail(first)
		f.clusters = f.clusters[:2]
		f.edit(0, failing+", volumes: {allowOutage: true}")
		f.expect(":.*c has left")
	}

	// The canary gets a further field, which is then taken back.
	f := fail(failing)
	f.edit(0, failing+", updateStrategy: InPlaceOnly")
	f.expect("c:")
	f.clusters = f.clusters[:2]
	f.edit(0, failing)
	f.expect(":.*c has left")

	// An exception repairs the canary, which proves nothing about the value.
	f = fail(failing)
	f.edit(1, "clusterName: c, priority: 1, addons: [metrics]")
	f.expectOf(1, "c:")
	clear(f.troubles)
	f.expect(":.*c has left")
	command := strings.Fields(f.all[0].Status.Conditions[0].Message)
	key, value, _ := strings.Cut(strings.Trim(command[len(command)-1], "'"), "=")
	f.all[0].Annotations[key] = value
	f.expect("a:")
}

func TestARecordOfAnEarlierVersionStillHolds(t *testing.T) {
	f := newFleet(t, "addons: []")
	f.all[0].Annotations = map[string]string{waves.RecordAnnotation: fmt.Sprintf("x@%.4x", sha256.Sum256([]byte("addons=none ClusterSettings/s0\n")))}
	f.expect(":.*x has left")
}

func TestRemovedValuesReturnInWaves(t *testing.T) {
	f := newFleet(t, "resetOnRemoval: true, addons: [storage], rollout: {maxChangingClusters: 3}")
	f.expect("abc:")
	f.expect(":.*True")
	f.edit(0, "rollout: {minHealthySeconds: 600}") // the revert takes the switch too
	f.expect(":.*RemovalStartsSoon.*addons becomes none.*Cluster ns/a loses the add-on storage")
	f.now = f.now.Add(settings.RemovalTime)
	f.expect("a:")
	f.expect(":")
	f.expect(":.*WaveStaysHealthy")
	f.now = f.now.Add(10 * time.Minute)
	if f.expect("b:"); len(settings.Recorded(f.clusters[0])) > 0 || !settings.HasRecord(f.clusters[0]) {
		t.Errorf("got %v", f.clusters[0].Annotations)
	}
}

func TestAProtectedClusterKeepsDeletedSettings(t *testing.T) {
	f := newFleet(t, "resetOnRemoval: true, addons: [storage], rollout: {maxChangingClusters: 100%, changeFirst: name, minHealthySeconds: 5}")
	f.expect("abc:")
	f.clusters[0].Annotations[clusterv1.DeletionProtectionAnnotation] = "true"
	for i, want := range []int{0, 1} {
		wanted, _ := settings.Resolve(nil, f.clusters[i])
		if got := settings.Successors(nil, f.clusters[i], wanted); len(got) != want || want == 1 && !reflect.DeepEqual(got[0].Spec.Rollout, f.all[0].Spec.Rollout) {
			t.Errorf("Cluster %d has the successors %+v", i, got)
		}
	}
	if got := fmt.Sprint(settings.Remarks(nil, f.clusters[0], nil)); !strings.Contains(got, "is protected") {
		t.Error(got)
	}
}

func TestAProtectedClusterKeepsADeletedException(t *testing.T) {
	f := newFleet(t, "addons: [], rollout: {maxChangingClusters: 3}", "clusterName: a, priority: 1, resetOnRemoval: true, addons: [storage]")
	f.expectOf(1, "a:")
	f.expect("bc:")
	f.clusters[0].Annotations[clusterv1.DeletionProtectionAnnotation] = "true"
	f.all = f.all[:1]
	f.expect(":.*True.*overridden by ClusterSettings/s1")
	if got := fmt.Sprint(settings.Remarks(f.all, f.clusters[0], nil)); !strings.Contains(got, "addons=storage is kept") {
		t.Error(got)
	}
}

func TestARemovalWaitsAlsoDuringOtherTrouble(t *testing.T) {
	f := newFleet(t, "addons: [], rollout: {maxChangingClusters: 3}", "clusterName: a, priority: 1, addons: [storage]")
	f.clusters[2].Spec.Paused = new(true)
	f.expectOf(1, "a:")
	f.expect("b:")
	f.expect(":")
	f.expect(":.*False.*paused")
	f.now, f.all = f.now.Add(time.Hour), f.all[:1]
	f.expect(":.*RemovalStartsSoon")
	f.now = f.now.Add(settings.RemovalTime)
	f.expect("a:")
}

func TestOnlyAStrategyThatArrivesHoldsARollout(t *testing.T) {
	for want, specs := range map[string][]string{
		"InPlaceOnly of ClusterSettings/s0 arrives": {"updateStrategy: InPlaceOnly"},
		"are refused: .*differ in addons":           {"updateStrategy: InPlaceOnly, addons: []", "addons: [storage]"},
		"^$":                                        {"updateStrategy: InPlaceOnly", "updateStrategy: Replace"},
	} {
		f := newFleet(t, specs...)
		if got := settings.AwaitedStrategy(f.all, f.clusters[0], &metav1.ObjectMeta{}); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%q: got %q", specs, got)
		}
	}
}

func TestARenameSkipsNoHealthyTime(t *testing.T) {
	const spec = "addons: [], rollout: {changeFirst: name=c, minHealthySeconds: 600}"
	f := newFleet(t, spec)
	f.expect("c:")
	f.edit(1, spec)
	f.expectOf(1, ":")
	f.all = f.all[1:]
	f.expect("c:")
	f.expect(":.*WaveStaysHealthy.*Cluster c ")
}

func TestRefusalsChangeNothing(t *testing.T) {
	newFleet(t, "addons: []", "clusterName: b, addons: [storage]").expect(":.*Cluster b: ClusterSettings/s0 and ClusterSettings/s1 differ in addons")
	newFleet(t, "network: {provider: Default}").expect(":.*cannot change the Pod network")
	newFleet(t, "loadBalancer: {addresses: [10.0.0.0/28]}").expect(":.*is the endpoint")
	newFleet(t, "addons: [], rollout: {maxChangingClusters: ten}").expect(":.*spec.rollout")
}

func TestAnExceptionNeedsAPriority(t *testing.T) {
	f := newFleet(t, "addons: [], rollout: {maxChangingClusters: 3}", "clusterName: b, priority: 1, addons: [storage]")
	f.troubles["b"] = "it is broken"
	f.expect("ac:")
	f.expectOf(1, "b:")
	clear(f.troubles)
	f.expect(":.*True.*Applied Cluster b: addons=none of ClusterSettings/s0 is overridden by ClusterSettings/s1")
}

func TestALoadBalancerOnHostsNeedsAddresses(t *testing.T) {
	f := newFleet(t, "clusterName: a, addons: [load-balancer]")
	f.clusters[0].Spec.InfrastructureRef.Kind = hostsv1.HostClusterKind
	f.expect("a:")
	f.expect(":.*WithoutEffect.*has no addresses")
}

func TestSettingsTakeOverFromAnnotations(t *testing.T) {
	f := newFleet(t, "addons: [metrics, storage], registries: {secretName: r}")
	for _, cluster := range f.clusters {
		maps.Copy(cluster.Annotations, map[string]string{addons.SelectionAnnotation: "storage,metrics", registries.Annotation: "r"})
	}
	cluster := f.clusters[0]
	before := addons.RequestOf(cluster) + delivery.Request(cluster, "1")
	f.expect("abc:")
	f.expect(":.*True.*Applied Cluster a: addons=storage,metrics of ClusterSettings/s0 is overridden by the annotation slipway.dev/addons")
	maps.DeleteFunc(cluster.Annotations, func(key, _ string) bool { return key != keys.AppliedAnnotation })
	if after := addons.RequestOf(cluster) + delivery.Request(cluster, "1"); after != before {
		t.Errorf("the requests have changed from %s to %s", before, after)
	}
	f.clusters[1].Annotations[addons.SelectionAnnotation] = "none"
	f.expect(":.*True.*Overridden")
}

func TestALostRecordReturns(t *testing.T) {
	cluster := newFleet(t).clusters[0]
	owners := []settings.Owner{{Object: cluster.ObjectMeta.DeepCopy(), Kind: controlPlaneKind.Kind}}
	cluster.Annotations = nil
	if got := PlanCluster(ClusterSnapshot{Cluster: cluster, Owners: owners}).Actions; len(got) != 1 || got[0].GetReason() != "it gets addons=metrics" {
		t.Errorf("got %v", got)
	}
}

func TestAMistypedClusterIsNoSuccess(t *testing.T) {
	newFleet(t, "clusterName: typo, addons: []").expect(":.*False.*NoClusters")
}

func TestAWaveWaitsForTheFirewalls(t *testing.T) {
	cluster := settings.Values{effective.ClosePorts: {Text: "true", Source: "earlier"}}.On(newFleet(t).clusters[0])
	cluster.Status.Conditions = []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue}}
	host := hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: "h"}}
	host.Spec.Claim = &hostsv1.HostClaim{Cluster: cluster.Name, Phase: hostsv1.ClaimActive}
	seen := effects{hosts: map[string][]hostsv1.Host{cluster.Name: {host}}, secret: corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "other"}}}
	for _, want := range []string{"Host h has not got its firewall rules", ""} {
		if got, err := seen.trouble(t.Context(), cluster, nil); got != want {
			t.Errorf("got %q, %v", got, err)
		}
		seen.hosts[cluster.Name][0].Status.InternalPortsClosed = true
	}
}

func TestSettingsWithAnotherProvider(t *testing.T) {
	for spec, alternative := range map[string]string{
		"network: {provider: Default}":          "another Pod network",
		"network: {policies: true}":             "another Pod network",
		"addons: [storage]":                     "CSI driver",
		"loadBalancer: {addresses: [10.0.0.9]}": "cloud controller",
		"registries: {secretName: mirrors}":     "imagePullSecrets",
		"volumes: {moveWithRollouts: true}":     "VolumeSnapshots",
		"network: {provider: None}":             "",
		"volumes: {moveWithRollouts: false}":    "",
		"runPodsWithoutWorkers: true":           "",
	} {
		f := newFleet(t, "clusterName: a, "+spec)
		cluster := f.clusters[0]
		cluster.Spec.InfrastructureRef.Kind, cluster.Labels["cni"] = "AWSCluster", "calico"
		remarks := slices.DeleteFunc(settings.Remarks(f.all, cluster, nil), func(r settings.Remark) bool { return r.State != settings.WithoutEffect })
		refusal := resolved(f.all, cluster).Refusal
		if refusal != nil || (len(remarks) > 0) != (alternative != "") || !strings.Contains(fmt.Sprint(remarks), alternative) {
			t.Errorf("%s: got %v and the refusal %v", spec, remarks, refusal)
		}
	}
}

func TestOnlyBuiltInProvidersGetTheNetwork(t *testing.T) {
	for _, test := range []struct {
		kind, class string
		want        bool
	}{{"DockerCluster", "", true}, {"AWSCluster", "", false}, {"", "own", false}, {"AWSCluster", "own", false}, {"HostCluster", "own", true}} {
		cluster := settings.Values{effective.Provider: {Text: effective.DefaultNetwork, Source: "ClusterSettings/s"}}.On(&clusterv1.Cluster{})
		cluster.Spec.InfrastructureRef.Kind, cluster.Spec.Topology.ClassRef.Name = test.kind, test.class
		s := ClusterSnapshot{Cluster: cluster}
		if (len(s.selectNetwork()) > 0) != test.want {
			t.Errorf("%+v: got %v", test, s.selectNetwork())
		}
		onHosts := &clusterv1.MachineDeployment{}
		onHosts.Spec.Template.Spec.InfrastructureRef.Kind = "HostMachineTemplate"
		s.Owners = []settings.Owner{{Object: onHosts}}
		if len(s.selectNetwork()) == 0 {
			t.Errorf("%+v: its Hosts get no network", test)
		}
	}
}
