// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type createFilesFlags struct {
	target targetFlags
	fileFlags
	wait   time.Duration
	dryRun bool
}

// addCreateFiles adds "create -f" to the group of the create commands.
func (t *tool) addCreateFiles(command *cobra.Command) {
	var flags createFilesFlags
	command.Long = `Create a cluster from flags, or the objects of files in v1beta2 or v1beta1.

With -f, the management cluster validates all objects before the first is created, except in a
namespace that the files create. Objects that exist stay as they are, so the command can be repeated;
change them with slipway apply.`
	command.Example += "\n  slipway create -f cluster.yaml --wait"
	withoutFiles := command.RunE
	command.RunE = func(command *cobra.Command, arguments []string) error {
		if flags.hasNoFiles() {
			return withoutFiles(command, arguments)
		}
		return t.createFiles(command.Context(), command.InOrStdin(), flags)
	}
	flags.target.addFlags(command)
	flags.addFileFlags(command.Flags())
	_ = command.MarkFlagFilename("filename", "yaml", "yml", "json")
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "validate the objects in the management cluster without creating them")
	addWaitFlag(command, &flags.wait, 0, defaultWaitTimeout, "wait until all nodes of the Clusters in the files are Ready")
}

func (t *tool) createFiles(ctx context.Context, in io.Reader, flags createFilesFlags) error {
	objects, remarks, err := flags.read(in)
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
		if exists[i], err = submit.CheckFromFile(operations.CollectWarnings(ctx, &warnings), m.client, given.Object, m.namespace, objects[:i]); err != nil {
			return fmt.Errorf("%s: %w", given.Position, operations.WithoutSecrets(err, given.Object))
		}
		for _, warning := range warnings {
			remarks = append(remarks, fmt.Sprintf("%s %s: %s", given.Object.GetKind(), given.Object.GetName(), plan.RedactText(warning, given.Object)))
		}
	}
	for _, remark := range remarks {
		fmt.Fprintln(t.err, "Warning: "+phrase.OneLine(remark))
	}
	if flags.dryRun {
		for i, given := range objects {
			fmt.Fprintf(t.out, "%s %s %s (dry run)\n", given.Object.GetKind(), phrase.OneLine(given.Object.GetName()), createdText(!exists[i]))
		}
		return nil
	}
	for i, given := range objects {
		created := false
		if !exists[i] {
			if created, err = submit.CreateFromFile(ctx, m.client, given.Object); err != nil {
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

func infrastructureRefOf(cluster *unstructured.Unstructured) clusterv1.ContractVersionedObjectReference {
	reference, _, _ := unstructured.NestedMap(cluster.Object, "spec", "infrastructureRef")
	kind := clustertree.ReferenceKind(reference)
	return clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind}
}
