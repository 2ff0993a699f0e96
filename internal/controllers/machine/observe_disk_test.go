// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

type otherMachines struct {
	client.Reader
	items []clusterv1.Machine
}

func (o otherMachines) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*clusterv1.MachineList).Items = o.items
	return nil
}

func TestMachineKeepsItsFirstLabel(t *testing.T) {
	machineOn := func(node, recorded string) clusterv1.Machine {
		machine := clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: node}}
		if machine.Status.NodeRef.Name = node; recorded != "" {
			machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode(recorded, []volumes.Volume{{Name: "pvc-1"}})}
		}
		return machine
	}
	others := otherMachines{items: []clusterv1.Machine{machineOn("b", ""), machineOn("c", "label-c")}}
	for _, test := range []struct{ recorded, label, want string }{
		{"", "a", "[a]"}, {"", "own", "[own]"}, {"own", "own", "[own]"}, {"a", "later", "[a later]"},
		{"", "b", "[a]"}, {"", "label-c", "[a]"}, {"own", "label-c", "[own]"},
	} {
		s := &Snapshot{Cluster: &clusterv1.Cluster{}, Machine: new(machineOn("a", test.recorded))}
		s.Node.Value = &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: map[string]string{corev1.LabelHostname: test.label}}}
		if got, err := hostsOf(t.Context(), others, s); err != nil || fmt.Sprint(got) != test.want {
			t.Errorf("%+v: got %v (%v)", test, got, err)
		}
	}
}
