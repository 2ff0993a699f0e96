// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// hook has no name after its prefix, as that of k3s.
const hook = "pre-terminate.delete.hook.machine.cluster.x-k8s.io"

// reconcileControlPlane runs one Machine if spec.rack is set, and is a managed service otherwise.
func reconcileControlPlane(ctx context.Context, c client.Client, controlPlane *unstructured.Unstructured) (done bool, err error) {
	cluster, err := readOwner(ctx, c, controlPlane, "v1beta1", "Cluster")
	switch {
	case cluster == nil:
		return false, err
	case rackOf(controlPlane) == "":
		return true, reportManaged(ctx, c, controlPlane)
	}
	if ready, _, _ := unstructured.NestedBool(cluster.Object, "status", "infrastructureReady"); !ready {
		return false, nil
	}
	machine := newObject(coreGroup, "v1beta1", "Machine")
	switch err := c.Get(ctx, client.ObjectKeyFromObject(controlPlane), machine); {
	case apierrors.IsNotFound(err):
		return false, createMachine(ctx, c, controlPlane, cluster.GetName())
	case err != nil:
		return false, err
	case machine.GetDeletionTimestamp() == nil:
		return false, reportAgent(ctx, c, machine)
	case hasCondition(machine, "PreTerminateDeleteHookSucceeded", "False", "status", "conditions"):
		return false, c.Patch(ctx, machine, mergePatch(`{"metadata": {"annotations": {%q: null}}}`, hook))
	}
	return false, nil
}

// reportManaged does as EKS: the endpoint's host is a URL, and the version has no v and no patch version 0.
func reportManaged(ctx context.Context, c client.Client, controlPlane *unstructured.Unstructured) error {
	if err := c.Patch(ctx, controlPlane, mergePatch(`{"spec": {"controlPlaneEndpoint": {"host": "https://127.0.0.1", "port": 1}}}`)); err != nil {
		return err
	}
	version := strings.TrimSuffix(strings.TrimPrefix(text(controlPlane, "spec", "version"), "v"), ".0")
	return c.Status().Patch(ctx, controlPlane, mergePatch(`{"status": {"ready": true, "initialized": true, "externalManagedControlPlane": true, "version": %q}}`, version))
}

// createMachine does as Talos and k3s: it creates the objects first, owns them, and creates the Machine in v1beta1.
func createMachine(ctx context.Context, c client.Client, controlPlane *unstructured.Unstructured, cluster string) error {
	owner := *metav1.NewControllerRef(controlPlane, controlPlane.GroupVersionKind())
	create := func(object *unstructured.Unstructured, controller bool, spec map[string]any) error {
		owner.Controller, object.Object["spec"] = &controller, spec
		object.SetNamespace(controlPlane.GetNamespace())
		object.SetName(controlPlane.GetName())
		object.SetLabels(map[string]string{coreGroup + "/cluster-name": cluster, coreGroup + "/control-plane": ""})
		object.SetOwnerReferences([]metav1.OwnerReference{owner})
		return client.IgnoreAlreadyExists(c.Create(ctx, object))
	}
	host, machine := newObject(infrastructureGroup, "v1beta1", "RackMachine"), newObject(coreGroup, "v1beta1", "Machine")
	if err := create(host, false, map[string]any{"rack": rackOf(controlPlane)}); err != nil {
		return err
	}
	machine.SetAnnotations(map[string]string{hook: "rack"})
	return create(machine, true, map[string]any{
		"clusterName": cluster, "version": text(controlPlane, "spec", "version"), "bootstrap": map[string]any{"dataSecretName": "data"},
		"infrastructureRef": map[string]any{"apiVersion": host.GetAPIVersion(), "kind": host.GetKind(), "namespace": host.GetNamespace(), "name": host.GetName()},
	})
}

// reportAgent adds a condition in v1beta1 as k3s does, but only once, so that a test sees if it gets lost.
func reportAgent(ctx context.Context, c client.Client, machine *unstructured.Unstructured) error {
	all, _, _ := unstructured.NestedSlice(machine.Object, "status", "conditions")
	if machine.GetLabels()["agent"] != "" || !hasCondition(machine, "InfrastructureReady", "True", "status", "conditions") {
		return nil
	}
	all = append(all, map[string]any{"type": "AgentHealthy", "status": "True", "lastTransitionTime": time.Now().UTC().Format(time.RFC3339)})
	if err := unstructured.SetNestedSlice(machine.Object, all, "status", "conditions"); err != nil {
		return fmt.Errorf("set conditions: %w", err)
	}
	if err := c.Status().Update(ctx, machine); err != nil {
		return err
	}
	return c.Patch(ctx, machine, mergePatch(`{"metadata": {"labels": {"agent": "reported"}}}`))
}
