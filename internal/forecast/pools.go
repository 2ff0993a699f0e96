// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func (s *Simulator) poolObjects() []*clusterv1.MachinePool {
	return apistore.TypedObjects[clusterv1.MachinePool](s.Store, clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind))
}

func (s *Simulator) poolSummaries() []Summary {
	var summaries []Summary
	for _, pool := range s.poolObjects() {
		summaries = append(summaries, Summary{
			Object: displayName(clusterv1.MachinePoolKind, client.ObjectKeyFromObject(pool)), Version: pool.Spec.Template.Spec.Version,
			Cluster: types.NamespacedName{Namespace: pool.Namespace, Name: pool.Spec.ClusterName}, Desired: int(ptr.Deref(pool.Spec.Replicas, 1)),
			Available: int(ptr.Deref(pool.Status.AvailableReplicas, 0)), UpToDate: int(ptr.Deref(pool.Status.UpToDateReplicas, 0)),
		}.withReplicas(int(ptr.Deref(pool.Status.Replicas, 0)), pool.Status.Conditions))
	}
	return summaries
}

// noteForeignPools names the pools whose provider is not among the controllers. The contract does not define which hosts a
// provider replaces, or when.
func (s *Simulator) noteForeignPools() {
	for _, pool := range s.poolObjects() {
		kind := contract.RefFrom(pool.Spec.Template.Spec.InfrastructureRef).GroupKind()
		if slices.ContainsFunc(s.steppers, func(stepper *engine.Stepper) bool { return stepper.Kind().GroupKind() == kind }) {
			continue
		}
		note := fmt.Sprintf("the provider of %s is not simulated: the forecast does not show how it scales and upgrades MachinePool %s/%s", kind.Kind, pool.Namespace, pool.Name)
		if at, noted := slices.BinarySearch(s.Notes, note); !noted {
			s.Notes = slices.Insert(s.Notes, at, note)
		}
	}
}
