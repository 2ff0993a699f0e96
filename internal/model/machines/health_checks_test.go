// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// A default checks a Machine only if no other MachineHealthCheck selects it, whichever is older.
func TestResponsibleFor(t *testing.T) {
	healthCheck := func(name string, age time.Duration, pool string, isDefault bool) *clusterv1.MachineHealthCheck {
		h := &clusterv1.MachineHealthCheck{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.NewTime(time.Unix(10000, 0).Add(-age))}}
		h.Spec.Selector.MatchLabels = map[string]string{"pool": pool}
		if isDefault {
			h.Annotations = map[string]string{clusterv1.DefaultHealthCheckAnnotation: ""}
		}
		return h
	}
	oldDefault, newDefault := healthCheck("default", time.Hour, "a", true), healthCheck("another-default", time.Minute, "a", true)
	old, recent, other := healthCheck("old", time.Hour, "a", false), healthCheck("a-recent", time.Minute, "a", false), healthCheck("other", time.Hour, "b", false)
	deleted := healthCheck("deleted", time.Hour, "a", false)
	deleted.DeletionTimestamp = new(metav1.Now())
	checked := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"pool": "a"}}}
	for want, list := range map[string][]*clusterv1.MachineHealthCheck{
		"":         {other},
		"old":      {recent, old},
		"a-recent": {oldDefault, recent, newDefault},
		"default":  {newDefault, deleted, oldDefault, other},
	} {
		got := ""
		if responsible := ParseHealthChecks(list...).ResponsibleFor(checked); responsible != nil {
			got = responsible.Name
		}
		if got != want {
			t.Errorf("%q checks the Machine, want %q", got, want)
		}
	}
}
