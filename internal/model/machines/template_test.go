// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestEqualTemplates(t *testing.T) {
	five := int32(5)
	base := clusterv1.MachineTemplateSpec{Spec: clusterv1.MachineSpec{ClusterName: "demo", Version: "v1.37.1"}}
	for name, test := range map[string]struct {
		change func(*clusterv1.MachineTemplateSpec)
		equal  bool
	}{
		"nothing":         {func(*clusterv1.MachineTemplateSpec) {}, true},
		"labels":          {func(s *clusterv1.MachineTemplateSpec) { s.Labels = map[string]string{"a": "b"} }, true},
		"annotations":     {func(s *clusterv1.MachineTemplateSpec) { s.Annotations = map[string]string{"a": "b"} }, true},
		"minReadySeconds": {func(s *clusterv1.MachineTemplateSpec) { s.Spec.MinReadySeconds = &five }, true},
		"readiness gates": {func(s *clusterv1.MachineTemplateSpec) {
			s.Spec.ReadinessGates = []clusterv1.MachineReadinessGate{{ConditionType: "X"}}
		}, true},
		"deletion":       {func(s *clusterv1.MachineTemplateSpec) { s.Spec.Deletion.NodeDrainTimeoutSeconds = &five }, true},
		"version":        {func(s *clusterv1.MachineTemplateSpec) { s.Spec.Version = "v1.36.3" }, false},
		"failure domain": {func(s *clusterv1.MachineTemplateSpec) { s.Spec.FailureDomain = "fd" }, false},
		"infrastructure": {func(s *clusterv1.MachineTemplateSpec) { s.Spec.InfrastructureRef.Name = "other" }, false},
		"bootstrap":      {func(s *clusterv1.MachineTemplateSpec) { s.Spec.Bootstrap.ConfigRef.Name = "other" }, false},
	} {
		changed := *base.DeepCopy()
		test.change(&changed)
		before := changed.DeepCopy()
		if got := EqualTemplates(base, changed); got != test.equal {
			t.Errorf("%s: equal is %t, want %t", name, got, test.equal)
		}
		if diff := cmp.Diff(before, &changed); diff != "" {
			t.Errorf("%s: the template was changed:\n%s", name, diff)
		}
	}
}

func TestTemplateDifferences(t *testing.T) {
	base := clusterv1.MachineTemplateSpec{Spec: clusterv1.MachineSpec{
		ClusterName: "demo", Version: "v1.36.3", InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: "HostTemplate", Name: "small"},
	}}
	data := "data"
	for _, test := range []struct {
		change func(*clusterv1.MachineSpec)
		want   string
	}{
		{func(*clusterv1.MachineSpec) {}, ""},
		{func(s *clusterv1.MachineSpec) { s.Version = "v1.37.1" }, "version is v1.36.3, should be v1.37.1"},
		{func(s *clusterv1.MachineSpec) { s.Version = "" }, "version is v1.36.3, should not be set"},
		{func(s *clusterv1.MachineSpec) { s.FailureDomain = "b" }, "failureDomain is not set, should be b"},
		{func(s *clusterv1.MachineSpec) { s.InfrastructureRef.Name = "large" }, "infrastructureRef is HostTemplate small, should be HostTemplate large"},
		{func(s *clusterv1.MachineSpec) { s.Bootstrap.DataSecretName = &data }, "bootstrap.dataSecretName is not set, should be data"},
		{func(s *clusterv1.MachineSpec) {
			s.Taints = []clusterv1.MachineTaint{{Key: "a"}}
			s.ReadinessGates = []clusterv1.MachineReadinessGate{{ConditionType: "X"}}
		}, ""},
	} {
		changed := *base.DeepCopy()
		test.change(&changed.Spec)
		got := strings.Join(TemplateDifferences(base, changed), "; ")
		if got != test.want {
			t.Errorf("differences %q, want %q", got, test.want)
		}
		equal := EqualTemplates(base, changed)
		if equal != (got == "") || equal != (TemplateKey(base) == TemplateKey(changed)) {
			t.Errorf("%q: EqualTemplates is %t, which contradicts the differences or the key", got, equal)
		}
	}
}

func TestOutdatedReasons(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, test := range []struct {
		name     string
		after    time.Time
		created  time.Time
		recorded string
		outdated bool
	}{
		{"not set", time.Time{}, now.Add(-time.Hour), "", false},
		{"in the future", now.Add(time.Second), now.Add(-time.Hour), "", false},
		{"due now", now, now.Add(-time.Hour), "", true},
		{"created afterwards", now.Add(-time.Minute), now.Add(-time.Second), "", false},
		{"created for this time, with a slow server clock", now.Add(-time.Minute), now.Add(-time.Hour), now.Add(-time.Minute).Format(time.RFC3339), false},
		{"created for an earlier time", now.Add(-time.Minute), now.Add(-time.Hour), now.Add(-2 * time.Hour).Format(time.RFC3339), true},
		{"invalid annotation", now.Add(-time.Minute), now.Add(-time.Hour), "soon", true},
	} {
		set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(test.created), Annotations: map[string]string{RolloutAfterAnnotation: test.recorded}}}
		deployment := &clusterv1.MachineDeployment{}
		deployment.Spec.Rollout.After = metav1.NewTime(test.after)
		if got := OutdatedReasons(set, deployment, now); (len(got) > 0) != test.outdated {
			t.Errorf("%s: reasons %q, want outdated: %t", test.name, got, test.outdated)
		}
	}
}
