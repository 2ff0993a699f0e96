// SPDX-License-Identifier: Apache-2.0

// Package rollout restarts, pauses and resumes rollouts, overrides their maintenance windows, and decides when they are complete.
package rollout

import (
	"context"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Change returns the merge patch of a command (nil for no change) and a message.
type Change func(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (patch map[string]any, message string, err error)

// Apply patches an object. The patch contains the resourceVersion for which change was computed.
func Apply(ctx context.Context, c client.Client, kind schema.GroupVersionKind, key client.ObjectKey, change Change, now time.Time) (string, error) {
	for attempt := 1; ; attempt++ {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		if err := c.Get(ctx, key, object); err != nil {
			return "", fmt.Errorf("read %s %s: %w", kind.Kind, key, err)
		}
		cluster := &clusterv1.Cluster{}
		if kind != charts.ChartKind {
			if err := c.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: clustertree.ClusterNameOf(object)}, cluster); client.IgnoreNotFound(err) != nil {
				return "", fmt.Errorf("read Cluster of %s %s: %w", kind.Kind, key, err)
			}
		}
		patch, message, err := change(object, cluster, now)
		if err != nil || patch == nil {
			return message, err
		}
		err = operations.PatchUnchanged(ctx, c, object, patch)
		if apierrors.IsConflict(err) && attempt < operations.MaxWriteAttempts {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("change %s %s: %w", kind.Kind, key, err)
		}
		return message, nil
	}
}

// Restart replaces all machines of a MachineDeployment or KubeadmControlPlane.
func Restart(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (map[string]any, string, error) {
	title := fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
	if object.GetDeletionTimestamp() != nil {
		return nil, "", fmt.Errorf("%s is being deleted with its machines; there is nothing to restart", title)
	}
	if cause, resume := operations.PausedBy(object, cluster); cause != "" {
		return nil, "", fmt.Errorf("%s is paused by %s; resume it first with: %s", title, cause, resume)
	}
	if refusal := rotation.StrategyRefusal(object); refusal != "" {
		return nil, "", fmt.Errorf("a restart replaces all machines, but %s %s", title, refusal)
	}
	if text, _, _ := unstructured.NestedString(object.Object, "spec", "rollout", "after"); text != "" {
		if after, err := time.Parse(time.RFC3339, text); err == nil && after.After(now) {
			return nil, "", fmt.Errorf("%s has a restart scheduled for %s (spec.rollout.after); remove that field first, or wait", title, text)
		}
	}
	after := now.UTC().Format(time.RFC3339)
	message := fmt.Sprintf("%s replaces its machines created before %s; see the progress with: slipway rollout status cluster/%s%s",
		title, after, shell.Quote(clustertree.ClusterNameOf(object)), operations.NamespaceFlag(object.GetNamespace()))
	return map[string]any{"spec": map[string]any{"rollout": map[string]any{"after": after}}}, message, nil
}

// Pause pauses a Cluster, a chart, a MachineDeployment or a KubeadmControlPlane.
func Pause(object *unstructured.Unstructured, cluster *clusterv1.Cluster, _ time.Time) (map[string]any, string, error) {
	title := fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
	if object.GetDeletionTimestamp() != nil {
		return nil, "", fmt.Errorf("%s is being deleted; it cannot be paused", title)
	}
	if err := checkNotMoving(object, cluster); err != nil {
		return nil, "", err
	}
	resume := shell.Command("slipway rollout resume %s/%s%s", strings.ToLower(object.GetKind()), object.GetName(), operations.NamespaceFlag(object.GetNamespace()))
	if object.GetKind() != clustertree.KubeadmControlPlaneKind.Kind && object.GetKind() != charts.ChartKind.Kind {
		if paused, _, _ := unstructured.NestedBool(object.Object, "spec", "paused"); paused {
			return nil, title + " is already paused; resume it with: " + resume, nil
		}
		return map[string]any{"spec": map[string]any{"paused": true}}, title + " is paused; resume it with: " + resume, nil
	}
	if _, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]; paused {
		return nil, title + " is already paused; resume it with: " + resume, nil
	}
	return map[string]any{"metadata": map[string]any{"annotations": map[string]any{clusterv1.PausedAnnotation: "true"}}},
		title + " is paused; resume it with: " + resume, nil
}

// Resume undoes Pause.
func Resume(object *unstructured.Unstructured, cluster *clusterv1.Cluster, _ time.Time) (map[string]any, string, error) {
	title := fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
	if object.GetKind() == clusterv1.ClusterKind {
		return resumeCluster(object, cluster, title)
	}
	patch := map[string]any{"metadata": map[string]any{"annotations": map[string]any{clusterv1.PausedAnnotation: nil}}}
	_, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]
	if object.GetKind() == clustertree.MachineDeploymentKind.Kind {
		// The annotation pauses the whole controller. slipway rollout pause does not set it on MachineDeployments.
		paused, _, _ = unstructured.NestedBool(object.Object, "spec", "paused")
		patch = map[string]any{"spec": map[string]any{"paused": nil}}
	}
	// Other pauses remain after this change.
	rest := object.DeepCopy()
	if object.GetKind() == clustertree.MachineDeploymentKind.Kind {
		unstructured.RemoveNestedField(rest.Object, "spec", "paused")
	} else {
		unstructured.RemoveNestedField(rest.Object, "metadata", "annotations", clusterv1.PausedAnnotation)
	}
	cause, resume := operations.PausedBy(rest, cluster)
	if !paused {
		patch = nil
	}
	switch {
	case cause != "":
		return patch, fmt.Sprintf("%s is still paused by %s; resume it with: %s", title, cause, resume), nil
	case paused:
		return patch, title + " is resumed.", nil
	}
	return nil, title + " was not paused.", nil
}

func resumeCluster(object *unstructured.Unstructured, cluster *clusterv1.Cluster, title string) (map[string]any, string, error) {
	if err := checkNotMoving(object, cluster); err != nil {
		return nil, "", err
	}
	_, annotated := object.GetAnnotations()[clusterv1.PausedAnnotation]
	if paused, _, _ := unstructured.NestedBool(object.Object, "spec", "paused"); !paused && !annotated {
		return nil, title + " was not paused.", nil
	}
	return map[string]any{
		"metadata": map[string]any{"annotations": map[string]any{clusterv1.PausedAnnotation: nil}}, "spec": map[string]any{"paused": nil},
	}, title + " is resumed.", nil
}

// checkNotMoving leaves the pause of a Cluster to its move, so that two management clusters never act on it.
func checkNotMoving(object *unstructured.Unstructured, cluster *clusterv1.Cluster) error {
	if _, moving := cluster.Annotations[clusterv1.MoveAnnotation]; moving && object.GetKind() == clusterv1.ClusterKind {
		return fmt.Errorf("Cluster %s/%s is being moved; %s", cluster.Namespace, cluster.Name, operations.ResumeCommand(cluster))
	}
	return nil
}
