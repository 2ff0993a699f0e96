// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/simulate"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type createFilesFlags struct {
	target targetFlags
	files  []string
	wait   time.Duration
}

// addCreateFiles adds "create -f" to the group of the create commands.
func (t *tool) addCreateFiles(command *cobra.Command) {
	var flags createFilesFlags
	command.Long = `Create a cluster from flags, or the objects of files in v1beta2 or v1beta1.

With -f, the management cluster validates all objects before the first is created, except in a
namespace that the files create. Objects that exist stay as they are, so the command can be repeated;
change them with kubectl apply --server-side.`
	command.Example += "\n  clusterctl generate cluster demo --infrastructure aws | slipway create -f -"
	withoutFiles := command.RunE
	command.RunE = func(command *cobra.Command, arguments []string) error {
		if len(flags.files) == 0 {
			return withoutFiles(command, arguments)
		}
		return t.createFiles(command.Context(), command.InOrStdin(), flags)
	}
	flags.target.addFlags(command)
	command.Flags().StringSliceVarP(&flags.files, "filename", "f", nil, "files or folders with objects, as YAML or JSON; - for standard input")
	_ = command.MarkFlagFilename("filename", "yaml", "yml", "json")
	addWaitFlag(command, &flags.wait, "wait until all nodes of the Clusters in the files are Ready")
}

func (t *tool) createFiles(ctx context.Context, in io.Reader, flags createFilesFlags) error {
	if flags.wait < 0 {
		return operations.UsageErrorf("--wait must not be negative: %s", flags.wait)
	}
	objects, remarks, err := readFiles(in, flags.files)
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	exists := make([]bool, len(objects))
	for i, given := range objects {
		var warnings []string
		t.warnOfNamesakeInFile(ctx, m, given)
		if exists[i], err = m.checkNew(operations.CollectWarnings(ctx, &warnings), given.Object, m.namespace, objects[:i]); err != nil {
			return fmt.Errorf("%s: %w", given.Position, operations.WithoutSecrets(err, given.Object))
		}
		for _, warning := range warnings {
			remarks = append(remarks, fmt.Sprintf("%s %s: %s", given.Object.GetKind(), given.Object.GetName(), plan.RedactText(warning, given.Object)))
		}
	}
	for _, remark := range remarks {
		fmt.Fprintln(t.err, "Warning: "+phrase.OneLine(remark))
	}
	for i, given := range objects {
		created := false
		if !exists[i] {
			if created, err = m.createFromFile(ctx, given.Object); err != nil {
				return withHint(fmt.Errorf("%s: %w", given.Position, operations.WithoutSecrets(err, given.Object)),
					"Run the same command again to create the remaining objects")
			}
		}
		fmt.Fprintf(t.out, "%s %s %s\n", given.Object.GetKind(), phrase.OneLine(given.Object.GetName()), createdText(created))
	}
	deadline, p := t.now().Add(flags.wait), newProgress(t.err, t.now)
	for _, given := range objects {
		if flags.wait > 0 && given.Object.GroupVersionKind().GroupKind() == clustertree.ClusterKind.GroupKind() {
			if err := t.waitForCluster(ctx, m, client.ObjectKeyFromObject(given.Object), max(deadline.Sub(t.now()).Round(time.Second), time.Second), p,
				infrastructureRefOf(given.Object)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkNew completes an object, and validates it unless it exists. earlier are the objects before it in the files.
func (m *managementCluster) checkNew(ctx context.Context, object *unstructured.Unstructured, namespace string, earlier []changes.Write,
) (exists bool, err error) {
	kind := object.GroupVersionKind()
	mapping, err := m.client.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) {
		return false, changes.NotServedError(m.client.RESTMapper(), kind)
	}
	if err != nil {
		return false, fmt.Errorf("look up kind %s: %w", kind.Kind, err)
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace && object.GetNamespace() == "" {
		object.SetNamespace(namespace)
	}
	if err := m.client.Get(ctx, client.ObjectKeyFromObject(object), object.DeepCopy()); !apierrors.IsNotFound(err) {
		return true, err
	}
	if err := changes.DropNulls(ctx, m.client, object, mapping.Resource); err != nil {
		return false, err
	}
	err = m.applyAsKubectl(ctx, object.DeepCopy(), client.DryRunAll)
	// The server validates nothing in a namespace that does not exist yet.
	if apierrors.IsNotFound(err) && slices.ContainsFunc(earlier, func(other changes.Write) bool {
		return other.Object.GetKind() == "Namespace" && other.Object.GetName() == object.GetNamespace()
	}) {
		return false, nil
	}
	return false, err
}

// createFromFile writes an object that was missing at the check. It does not overwrite that of another command.
func (m *managementCluster) createFromFile(ctx context.Context, object *unstructured.Unstructured) (created bool, err error) {
	live := object.DeepCopy()
	live.SetResourceVersion(operations.OnlyIfNew)
	if err := m.applyAsKubectl(ctx, live); !isTaken(err) {
		return true, err
	}
	if err := m.client.Get(ctx, client.ObjectKeyFromObject(object), live); err != nil {
		return false, err
	}
	// Controllers fill a new namespace, for example with the ServiceAccount default.
	if !slices.ContainsFunc(live.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == kubectlManager }) {
		return true, m.applyAsKubectl(ctx, object.DeepCopy())
	}
	applied := object.DeepCopy()
	if err := m.applyAsKubectl(ctx, applied, client.DryRunAll); err != nil || len(simulate.Diff(live, applied).Fields) > 0 {
		return false, fmt.Errorf("%s %s: %w, with other values", object.GetKind(), object.GetName(), errCreatedMeanwhile)
	}
	return false, nil
}

// kubectlManager owns the fields of files, so that a later kubectl apply --server-side of them has no conflicts.
const kubectlManager = "kubectl"

func (m *managementCluster) applyAsKubectl(ctx context.Context, object *unstructured.Unstructured, options ...client.ApplyOption) error {
	return m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), append(options, client.FieldOwner(kubectlManager))...)
}

func infrastructureRefOf(cluster *unstructured.Unstructured) clusterv1.ContractVersionedObjectReference {
	reference, _, _ := unstructured.NestedMap(cluster.Object, "spec", "infrastructureRef")
	kind := clustertree.ReferenceKind(reference)
	return clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind}
}
