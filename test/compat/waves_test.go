// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// The objects of waves.yaml.
const classTeam, wavesClass, canary, waiting = "team-b", "waves", "canary", "waiting"

// stopHalfWay changes the class, so that the canary has the change and the other Cluster waits for it.
func (m *management) stopHalfWay() {
	m.Helper()
	earlier := m.awaitRevision(canary, nil)
	m.awaitRevision(waiting, earlier.is)
	m.patch(clusterv1.ClusterKind, classTeam, canary, `[{"op": "add", "path": "/spec/availabilityGates", "value": [{"conditionType": "Approved"}]}]`)
	m.await(func() error {
		if isTrue(*m.get(clusterv1.ClusterKind, classTeam, canary), clusterv1.AvailableCondition) == nil {
			return fmt.Errorf("the gate has no effect on Cluster %s", canary)
		}
		return nil
	})
	m.patch(clusterv1.ClusterClassKind, classTeam, wavesClass,
		`[{"op": "replace", "path": "/spec/patches/0/definitions/0/jsonPatches/0/valueFrom/template", "value": "echo install {{ add1 .release }}"}]`)
	m.awaitRevision(canary, func(name revision) bool { return name != earlier })
}

// continuesWaves opens the gate of the canary. The change has to reach the waiting Cluster and no other, which also shows that
// rolloutSteps notices a rollout.
func (m *management) continuesWaves(recorded []unstructured.Unstructured) {
	m.Helper()
	if !slices.ContainsFunc(recorded, func(object unstructured.Unstructured) bool { return object.GetName() == canary }) {
		return
	}
	m.patch(clusterv1.ClusterKind, classTeam, canary, `[{"op": "remove", "path": "/spec/availabilityGates"}]`)
	m.awaitRevision(waiting, m.awaitRevision(canary, nil).is)
	steps := rolloutSteps(recorded, m.objects())
	for _, step := range steps {
		if !strings.Contains(step, " "+classTeam+"/"+waiting+"-") {
			m.Errorf("after the second wave: %s", step)
		}
	}
	for _, kind := range []string{clusterv1.MachineKind, clusterv1.MachineSetKind, "KubeadmConfigTemplate"} {
		if !slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, kind+" ") && strings.HasSuffix(step, "is new") }) {
			m.Errorf("the second wave created no %s: %v", kind, steps)
		}
	}
}

type revision string

func (r revision) is(other revision) bool { return r == other }

// awaitRevision waits until all machines of a Cluster have one revision of its class, which wanted accepts unless it is nil.
func (m *management) awaitRevision(name string, wanted func(revision) bool) (done revision) {
	m.Helper()
	m.await(func() error {
		annotations := m.get(clusterv1.ClusterKind, classTeam, name).GetAnnotations()
		done = revision(annotations[topology.DoneRevisionAnnotation])
		if done == "" || string(done) != annotations[topology.RevisionAnnotation] || wanted != nil && !wanted(done) {
			return fmt.Errorf("the change of Cluster %s is not complete: %v", name, annotations)
		}
		return nil
	})
	return done
}
