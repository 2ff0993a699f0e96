// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// annotate removes the annotation for an empty value.
func (s *Simulator) annotate(kind, name, key, value string) {
	stored := s.Store.Find(clusterv1.GroupVersion.WithKind(kind).GroupKind(), client.ObjectKey{Namespace: "default", Name: name})
	s.Store.MustModify(stored, "", func(content map[string]any) {
		if set(value, "metadata", "annotations", key)(content); value == "" {
			unstructured.RemoveNestedField(content, "metadata", "annotations", key)
		}
	})
}

func (s *Simulator) expectUpdated(t *testing.T, want int) {
	t.Helper()
	s.run(t)
	updated := 0
	for _, machine := range s.machineObjects() {
		if machine.Spec.Version == "v1.37.3" && machine.Annotations[inplace.EndedAnnotation] != "" {
			updated++
		}
	}
	if updated != want {
		t.Fatalf("%d Machines are updated in place, want %d:\n%s", updated, want, s.Report(true).Text())
	}
}

func TestLostRecordOfUpdate(t *testing.T) {
	for text, cause := range map[string]string{"": "was removed", `{"format":2}`: "is from a later version"} {
		s := demoSimulator(t)
		for _, group := range []struct {
			change        string
			before, after int
		}{{controlPlaneWith(inplace.Only, "version: v1.37.3"), 0, 3}, {workersInPlace, 3, 4}} {
			s.forceApply(t, group.change)
			name := s.runToStep(t, inplace.Verifying).Name
			s.annotate("Machine", name, inplace.RecordAnnotation, text)
			s.expectUpdated(t, group.before)
			for _, object := range objectsWithStatus(s) {
				s.removeStatus(t, object)
			}
			s.expectUpdated(t, group.before)
			expectText(t, s.Report(true).Text(), "Blocked InPlaceUpdateFailed", cause, inplace.RetryAnnotation+"=unreadable")
			s.annotate("Machine", name, inplace.RetryAnnotation, "unreadable")
			s.expectUpdated(t, group.after)
		}
	}
}

func TestLostRecordOfRollout(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, controlPlaneWith(inplace.Only, "version: v1.37.3"))
	s.run(t)
	s.forceApply(t, workersInPlace)
	failed := s.failUpdate(t)
	s.annotate("MachineSet", failed.OwnerReferences[0].Name, inplace.RolloutAnnotation, "")
	s.annotate("Machine", failed.Name, inplace.RecordAnnotation, "")
	s.expectUpdated(t, 4)
}

func TestLostRecordOfRotation(t *testing.T) {
	s := createDemo(t) // a copy would give a later MachineSet the UID of the first one
	s.forceApply(t, rotationRequest)
	s.runUntilStep(t, 3)
	s.annotate("Cluster", "demo", clusterv1.AuthorityRotationAnnotation, "")
	s.annotate("Cluster", "demo", clusterv1.RotateAuthoritiesAnnotation, "")
	s.run(t)
	expectText(t, s.Report(true).Text(), "Blocked RotationBlocked", clusterv1.RotateAuthoritiesAnnotation+"=again")
	s.annotate("Cluster", "demo", clusterv1.RotateAuthoritiesAnnotation, "again")
	if s.run(t); authorities.Pending(s.clusterObjects()[0]) {
		t.Errorf("the rotation does not end:\n%s", s.Report(true).Text())
	}
}
