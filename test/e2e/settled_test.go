// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// testSettled waits until no object of the cluster changes and no controller acts, with or without effect.
func (w *workloadCluster) testSettled(t *testing.T) {
	m := w.management
	const quietPeriod = 10 * time.Second
	eventually(t, creationTimeout, fmt.Sprintf("no object changes for %s", quietPeriod), func() string {
		before, actionsBefore := m.resourceVersions(), len(m.actionLines(t))
		time.Sleep(quietPeriod)
		var changed []string
		for name, version := range m.resourceVersions() {
			if before[name] != version {
				changed = append(changed, name)
			}
		}
		if actions := m.actionLines(t); len(actions) > actionsBefore {
			changed = append(changed, "action: "+actions[len(actions)-1])
		}
		if len(before) < 10 {
			return fmt.Sprintf("there are only %d objects", len(before))
		}
		return strings.Join(changed, ", ")
	})
	cluster := &clusterv1.Cluster{}
	if err := m.api.Get(t.Context(), w.key, cluster); err != nil {
		t.Fatal(err)
	}
	if !conditions.HasStatus(cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue) {
		t.Errorf("the Cluster is not Available: %s", formatConditions(cluster.Status.Conditions))
	}
	if cluster.Status.Phase != string(clusterv1.ClusterPhaseProvisioned) {
		t.Errorf("the phase is %s", cluster.Status.Phase)
	}
}

// resourceVersions returns the resource versions of all custom resources.
func (m *managementCluster) resourceVersions() map[string]string {
	versions := map[string]string{}
	for _, kind := range kinds {
		if kind.Group == "" {
			continue
		}
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := m.api.List(m.t.Context(), list); err != nil {
			m.t.Fatalf("list %s: %v", kind.Kind, err)
		}
		for _, item := range list.Items {
			versions[kind.Kind+" "+item.Name] = item.ResourceVersion
		}
	}
	return versions
}

// actionLines returns the lines in the log of the management process that report actions.
func (m *managementCluster) actionLines(t *testing.T) []string {
	t.Helper()
	foreground, _ := os.ReadFile(m.foregroundLog())
	background, _ := os.ReadFile(m.logPath())
	if len(foreground)+len(background) == 0 {
		t.Fatal("the management cluster has no log")
	}
	lines := strings.Split(string(foreground)+string(background), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "msg="+string(plan.Acting)) })
}
