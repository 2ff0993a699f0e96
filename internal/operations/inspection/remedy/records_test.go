// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestAdviceForLostRecords(t *testing.T) {
	lost := func(key string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "default", Name: "demo", Annotations: map[string]string{key: records.Removed}}
	}
	cluster, machine := &clusterv1.Cluster{ObjectMeta: lost(clusterv1.EtcdRestoreAnnotation)}, clusterv1.Machine{ObjectMeta: lost(inplace.RecordAnnotation)}
	cluster.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.RestoringEtcdCondition, clusterv1.RestoreBlockedReason, "any")}
	message := inplace.RecordOf(&machine).Message(&machine)
	machine.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.UpdatingCondition, clusterv1.InPlaceUpdatingReason, message)}
	ofRestore := Advisor{Tree: clustertree.Tree{Cluster: cluster}}.Explain(clustertree.OfCluster(cluster))
	ofUpdate := Advisor{Tree: clustertree.Tree{Machines: []clusterv1.Machine{machine}}}.Explain(clustertree.OfMachine(machine))
	for want, got := range map[string]Explanation{
		"if a restore was running": ofRestore, "slipway recover cluster demo": ofRestore,
		"leave the spec as it is": ofUpdate, inplace.RetryAnnotation + "=unreadable": ofUpdate,
	} {
		if !strings.Contains(fmt.Sprint(got.Next), want) {
			t.Errorf("want %q in %+v", want, got)
		}
	}
}
