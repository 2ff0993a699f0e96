// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// rolloutKinds are the kinds whose machines roll out, with their names on the command line.
var rolloutKinds = map[schema.GroupVersionKind][]string{
	clustertree.MachineDeploymentKind:   {"machinedeployment", "machinedeployments", "md"},
	clustertree.KubeadmControlPlaneKind: {"kubeadmcontrolplane", "kubeadmcontrolplanes", "kcp"},
}

func (t *tool) rolloutCommand() *cobra.Command {
	return commandGroup("rollout", "Restart, pause and resume rollouts",
		`  slipway rollout restart machinedeployment/demo-workers
  slipway rollout pause kcp/demo-control-plane`,
		t.rolloutVerbCommand("restart", "Replace all machines",
			`Replace all existing machines, although nothing has changed, with the rollout strategy of the object. This
sets spec.rollout.after to the current time. On Hosts, it first checks that there are enough.`, destructiveUse, restartChange),
		t.rolloutVerbCommand("pause", "Pause a rollout",
			`Pause a rollout. A MachineDeployment (spec.paused) keeps its number of machines but replaces none. For a
KubeadmControlPlane (annotation cluster.x-k8s.io/paused), the controller stops all work.
An update in place that has reached a node continues.`, harmlessUse, pauseChange),
		t.rolloutVerbCommand("resume", "Resume a paused rollout", "Resume a rollout that slipway rollout pause has paused.", destructiveUse, resumeChange),
	)
}

// rolloutChange returns the merge patch of a command (nil for no change) and a message.
type rolloutChange func(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (patch map[string]any, said string, err error)

func (t *tool) rolloutVerbCommand(verb, short, long string, use nameUse, change rolloutChange) *cobra.Command {
	var flags targetFlags
	command := &cobra.Command{
		Use: verb + " KIND/NAME", Short: short, Long: long,
		Example: fmt.Sprintf("  slipway rollout %s machinedeployment/demo-workers\n  slipway rollout %s kcp/demo-control-plane", verb, verb),
		Args: func(command *cobra.Command, arguments []string) error {
			kind, _, err := parseObjectArgument(command, arguments)
			if err == nil {
				_, err = parseRolloutKind(kind)
			}
			return err
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			word, name, err := parseObjectArgument(command, arguments)
			if err != nil {
				return err
			}
			kind, err := parseRolloutKind(word)
			if err != nil {
				return err
			}
			return t.rollout(command.Context(), flags, kind, name, use, change, verb == "restart")
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	return command
}

func parseRolloutKind(word string) (schema.GroupVersionKind, error) {
	for kind, names := range rolloutKinds {
		if slices.Contains(names, strings.ToLower(word)) {
			return kind, nil
		}
	}
	return schema.GroupVersionKind{}, operations.UsageErrorf("%q has no rollout; use a machinedeployment (md) or a kubeadmcontrolplane (kcp)", word)
}

func (t *tool) rollout(ctx context.Context, flags targetFlags, kind schema.GroupVersionKind, name string, use nameUse, change rolloutChange,
	restart bool) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	namespace, err := t.findNamespace(ctx, m, kind, name, use)
	if err != nil {
		return err
	}
	key := client.ObjectKey{Namespace: namespace, Name: name}
	if restart {
		if err := t.prepareRestartOnHosts(ctx, m, flags, kind, key); err != nil {
			return err
		}
	}
	message, err := m.changeRollout(ctx, kind, key, change, t.now())
	if err != nil {
		return err
	}
	fmt.Fprintln(t.err, terminal.EscapeLine(message))
	return nil
}

// changeRollout patches an object. The patch contains the resourceVersion for which change was computed.
func (m *managementCluster) changeRollout(ctx context.Context, kind schema.GroupVersionKind, key client.ObjectKey, change rolloutChange, now time.Time) (string, error) {
	for attempt := 1; ; attempt++ {
		object, err := m.getObject(ctx, kind, key)
		if err != nil {
			return "", err
		}
		cluster := &clusterv1.Cluster{}
		if err := m.client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: clustertree.ClusterNameOf(object)}, cluster); client.IgnoreNotFound(err) != nil {
			return "", fmt.Errorf("read Cluster of %s %s: %w", kind.Kind, key, err)
		}
		patch, message, err := change(object, cluster, now)
		if err != nil || patch == nil {
			return message, err
		}
		err = operations.PatchUnchanged(ctx, m.client, object, patch)
		if apierrors.IsConflict(err) && attempt < operations.MaxWriteAttempts {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("change %s %s: %w", kind.Kind, key, err)
		}
		return message, nil
	}
}

func restartChange(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (map[string]any, string, error) {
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
	message := fmt.Sprintf("%s replaces its machines created before %s; see the progress with: slipway describe cluster %s%s --watch",
		title, after, shell.Quote(clustertree.ClusterNameOf(object)), operations.NamespaceFlag(object.GetNamespace()))
	return map[string]any{"spec": map[string]any{"rollout": map[string]any{"after": after}}}, message, nil
}

func pauseChange(object *unstructured.Unstructured, _ *clusterv1.Cluster, _ time.Time) (map[string]any, string, error) {
	title := fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
	if object.GetDeletionTimestamp() != nil {
		return nil, "", fmt.Errorf("%s is being deleted; it cannot be paused", title)
	}
	resume := shell.Command("slipway rollout resume %s/%s%s", strings.ToLower(object.GetKind()), object.GetName(), operations.NamespaceFlag(object.GetNamespace()))
	if object.GetKind() == clustertree.MachineDeploymentKind.Kind {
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

func resumeChange(object *unstructured.Unstructured, cluster *clusterv1.Cluster, _ time.Time) (map[string]any, string, error) {
	title := fmt.Sprintf("%s %s/%s", object.GetKind(), object.GetNamespace(), object.GetName())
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
