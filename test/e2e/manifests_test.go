// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestManifests gives one management cluster wrong commands and objects, early deletions, a cluster in v1beta1, and one of a class
// with the same name.
func TestManifests(t *testing.T) {
	t.Parallel()
	m := newManagementCluster(t)
	m.step("errors before the start", m.testErrorsBeforeStart)
	m.mustSlipway("up", "--disable=builds", "--detach", "--kubernetes-version", version)
	m.connect()
	empty := m.mustListObjects()
	expectEmpty := func() {
		m.mustKubectl("", "delete", "clusterresourcesets", "default-network", "--ignore-not-found")
		m.expectNothingLeft(empty)
	}

	m.stage("errors of commands", m.testCommandErrors)
	m.stage("errors of objects", m.testObjectErrors)
	expectEmpty()
	m.stage("deletion during the creation", m.testDeleteDuringCreation)
	expectEmpty()

	oldKey, classKey := keyOf("old"), client.ObjectKey{Namespace: "other", Name: "old"}
	old := lazily(m.createV1Beta1)
	ofClass := lazily(func() *workloadCluster { return m.createClusterOfClass(classKey) })
	m.stage("autoscaler", func(t *testing.T) { old().testAutoscaler(t) })
	m.stage("plan in v1beta1", func(t *testing.T) {
		old()
		m.testV1Beta1Plan(t)
	})
	m.stage("class", func(t *testing.T) { ofClass().testClassVariable(t) })
	m.stage("same name in two namespaces", func(t *testing.T) {
		other := ofClass()
		m.deleteCluster(old().key)
		if problem := other.problem(t.Context(), 1, 1); problem != "" {
			t.Errorf("after the deletion of cluster %s, cluster %s has a problem: %s", oldKey, classKey, problem)
		}
	})
	m.stage("orphan", func(t *testing.T) { m.testOrphan(t, ofClass().key) })

	if _, err := m.getObject("Cluster", oldKey); err == nil {
		m.deleteCluster(oldKey)
	}
	if _, err := m.getObject("Cluster", classKey); err == nil {
		m.recordVolumes()
		m.mustSlipway("delete", "cluster", classKey.Name, "-n", classKey.Namespace, "--wait=4m")
		m.mustKubectl("", "delete", "clusterclasses", "--all", "-n", classKey.Namespace) // with their templates
		m.mustKubectl("", "delete", "clusterresourceset", "default-network", "-n", classKey.Namespace)
	}
	expectEmpty()
}
