// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

// inPlaceFields prints the fields of a Machine that change in place, without the labels that its
// MachineSet adds.
func inPlaceFields(meta clusterv1.ObjectMeta, spec clusterv1.MachineSpec) string {
	labels := map[string]string{}
	for key, value := range meta.Labels {
		if !strings.HasPrefix(key, "cluster.x-k8s.io/") && key != clusterv1.MachineDeploymentUniqueLabel {
			labels[key] = value
		}
	}
	seconds := func(value *int32) string {
		if value == nil {
			return "none"
		}
		return fmt.Sprint(*value)
	}
	return fmt.Sprintf("labels %v annotations %v ready %s gates %v drain %s detach %s taints %v", labels, meta.Annotations, seconds(spec.MinReadySeconds),
		spec.ReadinessGates, seconds(spec.Deletion.NodeDrainTimeoutSeconds), seconds(spec.Deletion.NodeVolumeDetachTimeoutSeconds), spec.Taints)
}

// waitForInPlaceFields waits until the template and all Machines have the wanted fields. The map lists
// Machines with different ones.
func (f *fixture) waitForInPlaceFields(want string, own map[string]string) {
	f.Helper()
	eventually.NoProblem(f, "changed in place", func() string {
		set := f.machineSet()
		if diff := cmp.Diff(want, inPlaceFields(set.Spec.Template.ObjectMeta, set.Spec.Template.Spec)); diff != "" {
			return "the MachineSet's template (-want +got):\n" + diff
		}
		machines := f.listMachines()
		if len(machines) == 0 {
			return "there are no Machines"
		}
		for _, machine := range machines {
			want2 := want
			if special, ok := own[machine.Name]; ok {
				want2 = special
			}
			if diff := cmp.Diff(want2, inPlaceFields(clusterv1.ObjectMeta{Labels: machine.Labels, Annotations: machine.Annotations}, machine.Spec)); diff != "" {
				return "Machine " + machine.Name + " (-want +got):\n" + diff
			}
			hash := set.Spec.Selector.MatchLabels[clusterv1.MachineDeploymentUniqueLabel]
			if hash == "" || machine.Labels[clusterv1.MachineDeploymentUniqueLabel] != hash || machine.Labels[clusterv1.MachineSetNameLabel] != set.Name {
				return fmt.Sprintf("Machine %s lost labels of the selector: %v", machine.Name, machine.Labels)
			}
		}
		return ""
	})
}

// Changes of fields that need no new Machines must reach existing and future Machines, keep the fields
// of other managers, and settle.
func TestInPlaceChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	conn := &transport{resync: time.Second}
	startControllers(t, conn, f.namespace)
	f.finishDeletions()
	created, _ := f.countMachines()
	f.waitForReplicas(2)
	f.waitForClusterClaim()
	rest := func() {
		t.Helper()
		before := f.waitUntilQuiet()
		conn.takeWrites(f.namespace)
		f.checkNoWrites(before, conn, 2*time.Second)
	}

	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":"one"},"annotations":{"note":"one"}},"spec":{"minReadySeconds":1,
		"readinessGates":[{"conditionType":"Checked"}],"deletion":{"nodeDrainTimeoutSeconds":60},
		"taints":[{"key":"dedicated","value":"batch","effect":"NoSchedule","propagation":"Always"}]}}}}`)
	const full = "labels map[extra:one pool:workers] annotations map[note:one] ready 1 gates [{Checked }] drain 60 detach none taints [{dedicated batch NoSchedule Always}]"
	f.waitForInPlaceFields(full, nil)
	rest()

	// A new Machine gets all fields, and another one is changed manually.
	f.scale(3)
	f.waitForReplicas(3)
	f.waitForInPlaceFields(full, nil)
	changed := f.listMachines()[0]
	byHand := `{"metadata":{"labels":{"theirs":"x"},"annotations":{"theirs":"x"}},"spec":{"deletion":{"nodeVolumeDetachTimeoutSeconds":5}}}`
	if err := f.client.Patch(t.Context(), &changed, client.RawPatch("application/merge-patch+json", []byte(byHand))); err != nil {
		t.Fatal(err)
	}
	rest()

	f.patchDeployment(`{"spec":{"deletion":{"order":"Newest"},"template":{"metadata":{"labels":{"extra":null},"annotations":null},"spec":{"minReadySeconds":null,
		"readinessGates":null,"deletion":{"nodeDrainTimeoutSeconds":null},"taints":null}}}}`)
	const bare = "labels map[pool:workers] annotations map[] ready none gates [] drain none detach none taints []"
	f.waitForInPlaceFields(bare, map[string]string{
		changed.Name: "labels map[pool:workers theirs:x] annotations map[theirs:x] ready none gates [] drain none detach 5 taints []",
	})
	rest()
	if order := f.machineSet().Spec.Deletion.Order; order != clusterv1.NewestMachineSetDeletionOrder {
		t.Errorf("the MachineSet has the deletion order %q", order)
	}
	if labels := f.machineSet().Labels; labels["extra"] != "" || labels["pool"] != "workers" {
		t.Errorf("the MachineSet has the labels %v", labels)
	}
	if created() != 3 {
		t.Errorf("%d Machines were created, want 3, because changes in place need no new ones", created())
	}
}

// Removal of fields that the Machines were created with: the creation and later changes must count as
// one field manager.
func TestInPlaceRemovalOfInitialFields(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":"one"},"annotations":{"note":"one"}},"spec":{"minReadySeconds":1,
		"readinessGates":[{"conditionType":"Checked"}],"deletion":{"nodeDrainTimeoutSeconds":60,"nodeVolumeDetachTimeoutSeconds":5},
		"taints":[{"key":"dedicated","effect":"NoSchedule","propagation":"Always"}]}}}}`)
	conn := &transport{resync: time.Second}
	startControllers(t, conn, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(2)
	f.waitForClusterClaim()
	f.waitForInPlaceFields("labels map[extra:one pool:workers] annotations map[note:one] ready 1 gates [{Checked }] drain 60 detach 5 taints [{dedicated  NoSchedule Always}]", nil)
	before := f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, 2*time.Second)

	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":null},"annotations":null},"spec":{"minReadySeconds":null,
		"readinessGates":null,"deletion":null,"taints":null}}}}`)
	f.waitForInPlaceFields("labels map[pool:workers] annotations map[] ready none gates [] drain none detach none taints []", nil)
	before = f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, 2*time.Second)
}

// The server rejects a label of the template. A condition must report that, replicas must still be
// followed, and another value must end the problem.
func TestRefusedLabel(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(2)
	f.refuseLabel("extra", "secret")
	f.patchDeployment(`{"spec":{"replicas":1,"template":{"metadata":{"labels":{"extra":"secret"}}}}}`)
	eventually.NoProblem(t, "the refusal is reported", func() string {
		deployment := &clusterv1.MachineDeployment{}
		if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: "workers"}, deployment); err != nil {
			return err.Error()
		}
		at := slices.IndexFunc(deployment.Status.Conditions, func(c metav1.Condition) bool { return c.Type == clusterv1.MachinesUpToDateCondition })
		if at < 0 || deployment.Status.Conditions[at].Status != metav1.ConditionFalse || !strings.Contains(deployment.Status.Conditions[at].Message, refusalMessage) {
			return fmt.Sprintf("the MachineDeployment has the conditions %+v", deployment.Status.Conditions)
		}
		return ""
	})
	f.waitForReplicas(1)
	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":"open"}}}}}`)
	f.waitForInPlaceFields("labels map[extra:open pool:workers] annotations map[] ready none gates [] drain none detach none taints []", nil)
}

const refusalMessage = "a policy of the test rejects this label"

// refuseLabel makes the server reject MachineSets with a label until the test ends, as an admission
// policy of a user may.
func (f *fixture) refuseLabel(key, value string) {
	f.Helper()
	policy := &admissionv1.ValidatingAdmissionPolicy{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace},
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			MatchConstraints: &admissionv1.MatchResources{
				NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"kubernetes.io/metadata.name": f.namespace}},
				ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: admissionv1.RuleWithOperations{
					Operations: []admissionv1.OperationType{admissionv1.Update},
					Rule:       admissionv1.Rule{APIGroups: []string{clusterv1.GroupVersion.Group}, APIVersions: []string{clusterv1.GroupVersion.Version}, Resources: []string{"machinesets"}},
				}}},
			},
			Validations: []admissionv1.Validation{{
				Expression: fmt.Sprintf("!has(object.metadata.labels) || !(%[1]q in object.metadata.labels) || object.metadata.labels[%[1]q] != %[2]q", key, value), Message: refusalMessage,
			}},
		},
	}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace},
		Spec:       admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: policy.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
	}
	for _, object := range []client.Object{policy, binding} {
		f.create(object)
		f.Cleanup(func() {
			if err := f.client.Delete(context.Background(), object); err != nil {
				f.Error(err)
			}
		})
	}
	attempt := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, key, value))
	eventually.NoProblem(f, "the policy is loaded", func() string {
		if err := f.client.Patch(f.Context(), f.machineSet(), attempt, client.DryRunAll); err == nil || !strings.Contains(err.Error(), refusalMessage) {
			return fmt.Sprintf("the policy has no effect yet: %v", err)
		}
		return ""
	})
}

// If a user deletes the MachineSet of a MachineDeployment, it is left alone until it is gone. Then a
// MachineSet of the same name replaces it, with new Machines.
func TestDeletedMachineSetIsRecreated(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	startControllers(t, &transport{}, f.namespace)
	f.waitForReplicas(2)
	before := f.machineSet()
	if err := f.client.Delete(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	message := func() string {
		deployment := &clusterv1.MachineDeployment{}
		if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: "workers"}, deployment); err != nil {
			return err.Error()
		}
		var all []string
		for _, condition := range deployment.Status.Conditions {
			all = append(all, condition.Message)
		}
		return strings.Join(all, ", ")
	}
	eventually.NoProblem(t, "the deletion begins", func() string {
		if machines := f.listMachines(); machines[0].DeletionTimestamp == nil || machines[1].DeletionTimestamp == nil {
			return "the Machines are not terminating"
		}
		return ""
	})
	f.scale(3)
	eventually.NoProblem(t, "the wait is reported", func() string {
		if messages := message(); !strings.Contains(messages, "waiting for the deletion of MachineSet "+before.Name) {
			return "the MachineDeployment has the messages " + messages
		}
		return ""
	})
	if going := f.machineSet(); going.UID != before.UID || *going.Spec.Replicas != 2 {
		t.Errorf("the terminating MachineSet has %d replicas; the MachineDeployment has the messages %s", *going.Spec.Replicas, message())
	}
	f.finishDeletions()
	for _, machine := range f.listMachines() { // deletions that began before the watch
		if err := f.client.Patch(t.Context(), &machine, client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"finalizers":null}}`))); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
	f.waitForReplicas(3)
	if after := f.machineSet(); after.Name != before.Name || after.UID == before.UID {
		t.Errorf("MachineSet %s has UID %s, after %s with %s", after.Name, after.UID, before.Name, before.UID)
	}
}
