// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
)

var (
	clusterKind      = clusterv1.GroupVersion.WithKind("Cluster")
	classKind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)
	deploymentKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
	setKind          = clusterv1.GroupVersion.WithKind("MachineSet")
	machineKind      = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)
	poolKind         = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
	healthCheckKind  = clusterv1.GroupVersion.WithKind(clusterv1.MachineHealthCheckKind)
	configKind       = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	controlPlaneKind = controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
)

// Finalizers that only one side removes. Each side adds its own again.
var (
	theirFinalizers = []string{"machinedeployment.topology.cluster.x-k8s.io", "machineset.topology.cluster.x-k8s.io"}
	ownFinalizers   = []string{clusterv1.MachineHealthCheckFinalizer, clusterv1.ClusterClassFinalizer}
)

// heldKinds are in the order of their release: owners last.
var heldKinds = []schema.GroupVersionKind{healthCheckKind, setKind, deploymentKind, poolKind, controlPlaneKind, clusterKind}

// editAll patches the objects for which edit returns a change. It waits while the server refuses some, because of a
// conflict or a webhook that is starting; the others are changed meanwhile. A large fleet needs more than the time of one check.
func (o Options) editAll(ctx context.Context, edit func(*unstructured.Unstructured) map[string]any, kinds ...schema.GroupVersionKind) error {
	return o.await(ctx, func(context.Context) (pending string, err error) {
		for _, kind := range kinds {
			objects, err := list(ctx, o.Client, kind)
			if err != nil {
				return "", err
			}
			for _, object := range objects {
				change := edit(object)
				if change == nil {
					continue
				}
				if err := operations.PatchUnchanged(ctx, o.Client, object, change); err != nil && !apierrors.IsNotFound(err) {
					pending = cmp.Or(pending, fmt.Sprintf("%s cannot be changed: %s", referenceOf(object), operations.ErrorText(operations.WithoutSecrets(err, object))))
				}
			}
		}
		return pending, nil
	})
}

func withoutFinalizers(names []string) func(*unstructured.Unstructured) map[string]any {
	return func(object *unstructured.Unstructured) map[string]any {
		kept := []any{}
		for _, finalizer := range object.GetFinalizers() {
			if !slices.Contains(names, finalizer) {
				kept = append(kept, finalizer)
			}
		}
		if len(kept) == len(object.GetFinalizers()) {
			return nil
		}
		return fieldPatch(kept, "metadata", "finalizers")
	}
}

// hold pauses an object until release. Cluster API's controllers rely on defaults that only its webhooks store: with an empty selector, a
// MachineDeployment would not find its MachineSet, and replace all machines. The write of release passes these webhooks.
func hold(object *unstructured.Unstructured) map[string]any {
	if _, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]; paused {
		return nil
	}
	return fieldPatch(name, "metadata", "annotations", clusterv1.PausedAnnotation)
}

// release leaves the pauses of users.
func release(object *unstructured.Unstructured) map[string]any {
	if object.GetAnnotations()[clusterv1.PausedAnnotation] != name {
		return nil
	}
	return fieldPatch(nil, "metadata", "annotations", clusterv1.PausedAnnotation)
}

// storeLocalMode writes a feature gate into the configurations of control-plane Machines of Kubernetes 1.31 to 1.35. All of them run with
// it, but Cluster API's manager would replace the ones that Slipway has created, because it expects the gate in their KubeadmConfig.
func (o Options) storeLocalMode(ctx context.Context) error {
	machines, err := list(ctx, o.Client, machineKind, client.HasLabels{clusterv1.MachineControlPlaneNameLabel})
	if err != nil {
		return err
	}
	affected := map[client.ObjectKey]bool{}
	for _, machine := range machines {
		if v, err := version.ParseGeneric(text(machine, "spec", "version")); err == nil && v.Minor() >= 31 && v.Minor() <= 35 {
			affected[client.ObjectKey{Namespace: machine.GetNamespace(), Name: text(machine, "spec", "bootstrap", "configRef", "name")}] = true
		}
	}
	path := []string{"spec", "clusterConfiguration", "featureGates", "ControlPlaneKubeletLocalMode"}
	return o.editAll(ctx, func(config *unstructured.Unstructured) map[string]any {
		if _, set, _ := unstructured.NestedBool(config.Object, path...); set || !affected[client.ObjectKeyFromObject(config)] {
			return nil
		}
		return fieldPatch(true, path...)
	}, configKind)
}

// fieldPatch returns a merge patch for one field.
func fieldPatch(value any, path ...string) map[string]any {
	if len(path) > 1 {
		value = fieldPatch(value, path[1:]...)
	}
	return map[string]any{path[0]: value}
}
