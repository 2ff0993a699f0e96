// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A pool grows freely to its replicas, and an endless replacement of its Machines is stopped.
func TestMachinePools(t *testing.T) {
	env := newTestEnv(t, 0)
	pool := clusterv1.MachinePool{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "pool", UID: "pool-uid"}, Spec: clusterv1.MachinePoolSpec{ClusterName: "demo", Replicas: new(int32(200))}}
	env.pools = append(env.pools, pool)
	create := func() error {
		actions := env.creates(200)
		for _, action := range actions {
			action.(plan.Create).Object.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind), &pool, true)})
		}
		return env.admitAndApply(&pool, actions, -1)
	}
	for range 50 {
		if err := create(); err != nil {
			t.Fatalf("creating the replicas: %v", err)
		}
		env.sync()
		if env.admitAndApply(&pool, env.deletes(200), -1) != nil {
			return
		}
		env.removeDeleted()
		env.sync()
	}
	t.Error("all Machines were replaced 50 times")
}
