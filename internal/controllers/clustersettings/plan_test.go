// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
)

// fleet has three running Clusters with metrics. The simulator's tests run both controllers with the others.
func fleet(t *testing.T, specs ...string) *Snapshot {
	s := &Snapshot{Now: time.Unix(1e9, 0), Troubles: map[string]string{}, All: make([]configv1.ClusterSettings, len(specs))}
	for i, spec := range specs {
		if err := yaml.UnmarshalStrict(fmt.Appendf(nil, "{metadata: {namespace: ns, name: s%d, uid: s}, spec: {%s}}", i, spec), &s.All[i]); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"a", "b", "c"} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, UID: "u", Labels: map[string]string{"name": name}}}
		cluster.Spec.ControlPlaneEndpoint.Host = "10.0.0.1"
		s.Clusters = append(s.Clusters, *settings.Values{settings.Addons: {Text: "metrics", Source: "earlier"}}.On(cluster))
	}
	s.Settings = &s.All[0]
	return s
}

// expect carries one plan out, and matches the changed Clusters and the status.
func (s *Snapshot) expect(t *testing.T, pattern string) {
	t.Helper()
	planned, got := Plan(*s), ""
	for _, action := range planned.Actions {
		if apply, ok := action.(plan.Apply); ok {
			s.Settings.Annotations = apply.Object.GetAnnotations()
		} else if at := slices.IndexFunc(s.Clusters, func(c clusterv1.Cluster) bool { return c.Name == action.Target().Name }); at >= 0 {
			s.Clusters[at].Annotations[keys.AppliedAnnotation], got = action.(plan.Patch).Operations[2].Value.(string), got+s.Clusters[at].Name
		} else {
			s.Settings.Annotations = nil
		}
	}
	if got += fmt.Sprint(": ", planned.Status.Conditions); !regexp.MustCompile("^"+pattern).MatchString(got) || len(plan.Validate(planned)) > 0 {
		t.Fatalf("want %s, got %s %q", pattern, got, plan.Validate(planned))
	}
}

func TestAFailureStopsTheWaves(t *testing.T) {
	s := fleet(t, "addons: [], rollout: {changeFirst: name=c}")
	s.expect(t, "c:")
	s.Troubles["c"] = "it is broken"
	s.expect(t, ":.*WaitingForWave.*it is broken.*continue-without")
	s.Clusters = s.Clusters[:2]
	s.expect(t, ":.*c has left")
	s.Clusters, s.Settings.Spec.Addons = s.Clusters[:3], &[]string{"storage"}
	s.expect(t, "c:")
	clear(s.Troubles)
	s.expect(t, "a:")
	s.expect(t, "b:")
	s.Settings.Spec.Addons = nil
	if s.expect(t, ":.*True"); !addons.Selected(&s.Clusters[1], addons.Storage) {
		t.Error("a dropped field has removed an add-on")
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	fleet(t, "addons: []", "clusterName: b, addons: [storage]").expect(t, ":.*Cluster b: ClusterSettings/s0 and ClusterSettings/s1 differ in addons")
	fleet(t, "network: {provider: Default}").expect(t, ":.*cannot change the Pod network")
	fleet(t, "loadBalancer: {addresses: [10.0.0.0/28]}").expect(t, ":.*is the endpoint")
	fleet(t, "addons: [], rollout: {maxChangingClusters: ten}").expect(t, ":.*spec.rollout")
}

func TestSettingsTakeOverFromAnnotations(t *testing.T) {
	s := fleet(t, "addons: [metrics, storage], registries: {secretName: r}")
	for _, cluster := range s.Clusters {
		maps.Copy(cluster.Annotations, map[string]string{addons.SelectionAnnotation: "storage,metrics", registries.Annotation: "r"})
	}
	cluster := &s.Clusters[0]
	before := addons.RequestOf(cluster) + delivery.Request(cluster, "1")
	s.expect(t, "abc:")
	s.expect(t, ":.*True.*annotation slipway.dev/addons of Cluster a overrides addons")
	maps.DeleteFunc(cluster.Annotations, func(key, _ string) bool { return key != keys.AppliedAnnotation })
	if after := addons.RequestOf(cluster) + delivery.Request(cluster, "1"); after != before {
		t.Errorf("the requests have changed from %s to %s", before, after)
	}
}

func TestALostRecordReturns(t *testing.T) {
	cluster := &fleet(t, "").Clusters[0]
	controlPlane := &controlplanev1.KubeadmControlPlane{ObjectMeta: cluster.ObjectMeta}
	cluster.Annotations = nil
	if got := PlanCluster(ClusterSnapshot{Cluster: cluster, ControlPlane: controlPlane}).Actions; len(got) != 1 || got[0].GetReason() != "it gets addons=metrics" {
		t.Errorf("got %v", got)
	}
}

func TestAMistypedClusterIsNoSuccess(t *testing.T) {
	s := fleet(t, "clusterName: typo, addons: []")
	s.Clusters = nil
	s.expect(t, ":.*False.*NoClusters")
}
