// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
)

// OwnersController returns the controller that makes a Cluster an owner of its templates, and restores the owners of its Secrets.
// It is separate, so that it does not run for each change of a status, and a template which cannot be written stops nothing.
func OwnersController() engine.Controller[OwnersSnapshot, struct{}] {
	observer := &ownersObserver{clusters: map[engine.Key]*memory{}, readers: map[engine.Key][]engine.Key{}}
	inputs := []engine.Input{
		engine.For(&clusterv1.Cluster{}).WhenChanged(ownersFingerprint),
		engine.WatchesContract(roleControlPlane, clustersReferencing).WhenChanged(ownersFingerprint),
		engine.WatchesContract(roleMachineTemplate, observer.readersOf).WhenChanged(owners.Fingerprint),
		engine.WatchesContract(roleBootstrapTemplate, observer.readersOf).WhenChanged(owners.Fingerprint),
		engine.ReadsUncached(&corev1.Secret{}),
		engine.ReadsUncached(&bootstrapv1.KubeadmConfig{}),
	}
	for _, object := range []client.Object{&clusterv1.MachineDeployment{}, &clusterv1.MachineSet{}, &clusterv1.MachinePool{}, &clusterv1.Machine{}} {
		inputs = append(inputs, engine.Watches(object, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
			return clusterKeys(o.GetNamespace(), machines.SpecClusterName(o))
		}).WhenChanged(ownersFingerprint))
	}
	return engine.Controller[OwnersSnapshot, struct{}]{
		Name: name + "-owners", Kind: kind, Inputs: inputs,
		Outputs: []engine.Output{
			engine.WritesContract(roleMachineTemplate, "patch"), engine.WritesContract(roleBootstrapTemplate, "patch"), engine.Writes(secretKind, "patch"),
		},
		Observe: observer.observe,
		Object: func(s OwnersSnapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: planOwners,
	}
}

func ownersFingerprint(object client.Object) string {
	switch object := object.(type) {
	case *clusterv1.Cluster:
		return fmt.Sprint(object.Generation, object.Annotations, ptr.Deref(object.Status.Initialization.ControlPlaneInitialized, false))
	case *clusterv1.Machine:
		return fmt.Sprint(object.Spec.ClusterName, dataSecretOf(&object.Spec), leavesWithKeys(object))
	case *unstructured.Unstructured:
		return fmt.Sprint(owners.MachineTemplateOf(object), owners.Fingerprint(object))
	default:
		return fmt.Sprint(object.GetGeneration())
	}
}
