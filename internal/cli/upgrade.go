// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/contract"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// defaultUpgradeWait is long because machines are replaced one by one, and some infrastructure needs minutes for each.
const defaultUpgradeWait = time.Hour

type upgradeFlags struct {
	target  targetFlags
	request upgradeRequest
	wait    time.Duration
	dryRun  bool
	output  format
	from    buildFlags
	// later are the versions that the control plane gets after request.Version (upgradeAlong).
	later []string
}

func (t *tool) upgradeCommand() *cobra.Command {
	return commandGroup("upgrade", "Upgrade clusters to another version of Kubernetes", "  slipway upgrade cluster demo --to "+defaultKubernetesVersion+" --wait", t.upgradeClusterCommand())
}

func (t *tool) upgradeClusterCommand() *cobra.Command {
	var flags upgradeFlags
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Upgrade a cluster to another version of Kubernetes",
		Long: `Upgrade a cluster: first its control plane, then its MachineDeployments. For each, create a machine template
with the new image, and set the version and the template in one write; the controllers then replace the
machines. MachinePools get the new version and image in place. Other workers are listed and not upgraded.

The command returns when the control plane is upgraded, with --wait when the workers are too. Run it again to
resume an interrupted upgrade, or with another --image to replace machines with a wrong one. It validates the
version, the images and the health of the control plane before it writes anything. A missing node image is
built first, which takes minutes.

Kubernetes upgrades control planes one minor version at a time. For a later version, the command upgrades the
control plane step by step, with the newest patch release of each minor version in between, and then the workers
directly to the last version.`,
		Example: `  slipway upgrade cluster demo --to ` + defaultKubernetesVersion + ` --wait

  # only print the changes, to apply them yourself
  slipway upgrade cluster demo --to ` + defaultKubernetesVersion + ` --dry-run -o yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.upgradeCluster(command.Context(), flags, arguments[0], command.Flags().Changed("output"))
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	flags.from.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.request.Version, "to", "", "new version of Kubernetes (required)")
	f.StringVar(&flags.request.Image, "image", "", "node image of the new machines (default: the present one, with the new version as its tag)")
	f.StringVar(&flags.request.ControlPlaneTemplate, "control-plane-template", "", "your own machine template for the control plane")
	f.StringVar(&flags.request.WorkersTemplate, "workers-template", "", "your own machine template for the workers")
	f.BoolVar(&flags.request.ControlPlaneOnly, "control-plane-only", false, "do not upgrade the workers")
	f.BoolVar(&flags.dryRun, "dry-run", false, "print the changes without writing them")
	f.DurationVar(&flags.wait, "wait", 0, "also wait for the workers, at most for this time in total, such as --wait=30m")
	f.Lookup("wait").NoOptDefVal = defaultUpgradeWait.String()
	_ = command.RegisterFlagCompletionFunc("to", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		versions, _ := nodeimage.Versions("")
		return versions, cobra.ShellCompDirectiveNoFileComp
	})
	return command
}

func (flags *upgradeFlags) validate(printed bool) error {
	if flags.request.Version == "" {
		return usageErrorf("--to is required: the new version of Kubernetes, such as %s", defaultKubernetesVersion)
	}
	version, err := parseVersionFlag("--to", flags.request.Version)
	if err != nil {
		return err
	}
	flags.request.Version = version
	switch {
	case flags.wait < 0:
		return usageErrorf("--wait must not be negative: %s", flags.wait)
	case printed && !flags.dryRun:
		return usageErrorf("-o requires --dry-run")
	case flags.request.ControlPlaneOnly && flags.request.WorkersTemplate != "":
		return usageErrorf("--workers-template and --control-plane-only exclude each other")
	}
	return nil
}

func (t *tool) upgradeCluster(ctx context.Context, flags upgradeFlags, name string, printed bool) error {
	if err := flags.validate(printed); err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if flags.target.namespace, err = t.findNamespace(ctx, m, clustertree.ClusterKind, name, destructiveUse); err != nil {
		return err
	}
	path, err := m.upgradePath(ctx, flags, name)
	if err != nil {
		return err
	}
	return t.upgradeAlong(ctx, m, flags, name, path)
}

// upgradeToVersion upgrades a cluster to the same or the next minor version.
func (t *tool) upgradeToVersion(ctx context.Context, m *managementCluster, flags upgradeFlags, name string) error {
	u, err := m.planUpgrade(ctx, flags, name)
	if err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	for _, note := range u.Notes {
		p.println("%s", note)
	}
	missing, err := t.findUpgradeImages(ctx, m, flags, u)
	if err != nil {
		return err
	}
	if err := m.dryRunUpgrade(ctx, u); err != nil {
		return err
	}
	if flags.dryRun {
		for _, image := range missing {
			t.printNote("%s", missingImageText(image.name, flags.from))
		}
		return t.printUpgrade(flags.output, u)
	}
	if len(missing) > 0 {
		if err := t.buildImages(ctx, m, flags.target, flags.from, missing, p); err != nil {
			return err
		}
		// The cluster may have changed during the build.
		if u, err = m.planUpgrade(ctx, flags, name); err != nil {
			return err
		}
	}
	if err := t.runUpgrade(ctx, m, flags, u, client.ObjectKey{Namespace: flags.target.namespace, Name: name}, p); err != nil {
		return withHint(err, "Run the same command again to resume the upgrade; if the image was wrong, use another --image")
	}
	return nil
}

// findUpgradeImages returns the missing node images that must be built. An image that cannot be built is an error.
func (t *tool) findUpgradeImages(ctx context.Context, m *managementCluster, flags upgradeFlags, u upgrade) ([]imageBuild, error) {
	images := u.images()
	if len(images) == 0 {
		return nil, nil
	}
	images = append(images, flags.laterImages(images)...)
	check := imageCheck{names: images, from: flags.from, local: m.isLocal(), dryRun: flags.dryRun}
	return check.findBuilds(ctx, m.containerEngine(flags.target), t.printNote)
}

// printUpgrade prints the objects that an upgrade would write, and how to apply them.
func (t *tool) printUpgrade(output format, u upgrade) error {
	objects := u.objects()
	if len(objects) == 0 {
		fmt.Fprintln(t.err, "Nothing to write: the cluster already has this version.")
		return nil
	}
	for _, edit := range u.allEdits() {
		if edit.needed() && edit.AppliedClientSide {
			fmt.Fprintf(t.err, "%s was last applied without --server-side: kubectl apply --server-side would remove fields that are missing here. Run slipway upgrade cluster without --dry-run instead.\n", edit.objectName())
		}
	}
	if output != formatJSON {
		fmt.Fprintln(t.out, "# Apply with: kubectl apply --server-side --field-manager=upgrade --force-conflicts -f FILE\n"+
			"# The workers are at the end; apply them when the control plane is upgraded.")
	}
	return printObjects(t.out, output, objects)
}

// images returns the node images that the new machines need.
func (u upgrade) images() []string {
	var images []string
	for _, edit := range u.allEdits() {
		if edit.Image != "" && edit.needed() && !slices.Contains(images, edit.Image) {
			images = append(images, edit.Image)
		}
	}
	return images
}

// planUpgrade reads a cluster and returns the edits of the upgrade.
func (m *managementCluster) planUpgrade(ctx context.Context, flags upgradeFlags, name string) (upgrade, error) {
	cluster, err := m.getCluster(ctx, flags.target.namespace, name)
	if err != nil {
		return upgrade{}, err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return upgrade{}, err
	}
	if tree.Cluster == nil {
		return upgrade{}, clusterNotFound(flags.target.namespace, name, nil)
	}
	return flags.request.planEdits(tree, m.templateReader(ctx, flags.target.namespace))
}

// templateReader returns a function that reads templates in a namespace.
func (m *managementCluster) templateReader(ctx context.Context, namespace string) templateReader {
	return func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
		mapping, err := m.client.RESTMapper().RESTMapping(kind)
		if meta.IsNoMatchError(err) {
			return nil, fmt.Errorf("the management cluster does not serve %s, the kind of template %s; install its provider first", kind, name)
		}
		if err != nil {
			return nil, fmt.Errorf("find kind %s: %w", kind, err)
		}
		template := &unstructured.Unstructured{}
		template.SetGroupVersionKind(mapping.GroupVersionKind)
		err = m.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, template)
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read %s %s/%s: %w", kind.Kind, namespace, name, err)
		}
		return template, nil
	}
}

// dryRunUpgrade validates all edits on the server before the first is written.
func (m *managementCluster) dryRunUpgrade(ctx context.Context, u upgrade) error {
	for _, edit := range u.allEdits() {
		if err := m.applyEdit(ctx, edit, true); err != nil {
			return err
		}
	}
	return nil
}

// applyEdit creates the template of an edit and then patches the object. After a crash between the two, the next run
// uses the existing template.
func (m *managementCluster) applyEdit(ctx context.Context, edit upgradeEdit, rehearse bool) error {
	if !edit.needed() {
		return nil
	}
	verb := "write"
	var applying []client.ApplyOption
	var patching []client.PatchOption
	if rehearse {
		verb, applying, patching = "check", append(applying, client.DryRunAll), append(patching, client.DryRunAll)
	}
	if edit.Template != nil {
		err := m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(edit.Template.DeepCopy()), append(applying, fieldOwner)...)
		if err != nil {
			return fmt.Errorf("%s %s %s: %w", verb, edit.Template.GetKind(), edit.Template.GetName(), err)
		}
	}
	if image := edit.PoolImage; image != nil {
		if err := m.client.Patch(ctx, image.DeepCopy(), client.Merge, append(patching, fieldOwner)...); err != nil {
			return fmt.Errorf("%s %s %s: %w", verb, image.GetKind(), image.GetName(), err)
		}
	}
	for attempt := 1; ; attempt++ {
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(edit.Kind)
		if err := m.client.Get(ctx, client.ObjectKey{Namespace: edit.Namespace, Name: edit.Name}, live); err != nil {
			return fmt.Errorf("read %s: %w", edit.objectName(), err)
		}
		if edit.changedSince(live) {
			return fmt.Errorf("%s was changed by another client; nothing was written to it. Run the command again", edit.objectName())
		}
		err := m.patch(ctx, live, edit.patch(), patching...)
		if apierrors.IsConflict(err) && attempt < maxWriteAttempts {
			continue // usually a controller wrote the status
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", verb, edit.objectName(), err)
		}
		return nil
	}
}

// changedSince reports whether the object has changed since the edit was computed.
func (e upgradeEdit) changedSince(live *unstructured.Unstructured) bool {
	version, _, _ := unstructured.NestedString(contract.WithNormalVersion(live).Object, e.versionPath...)
	template := ""
	if e.refPath != nil {
		template, _, _ = unstructured.NestedString(live.Object, append(slices.Clone(e.refPath), "name")...)
	}
	return version != e.From || template != e.OldTemplate || live.GetDeletionTimestamp() != nil
}

// runUpgrade upgrades the control plane, waits for it, and then upgrades the workers.
func (t *tool) runUpgrade(ctx context.Context, m *managementCluster, flags upgradeFlags, u upgrade, key client.ObjectKey, p *progress) error {
	began, to := t.now(), flags.request.Version
	limit := flags.wait
	if limit == 0 {
		limit = defaultUpgradeWait
	}
	if err := m.applyEdit(ctx, u.ControlPlane, false); err != nil {
		return err
	}
	if len(u.objects()) == 0 {
		p.println("Cluster %s is already set to %s.", key, to)
	}
	if u.ControlPlane.needed() {
		p.println("%s", u.ControlPlane.summary())
	}
	waiting := clusterWait{key: key, timeout: limit, operation: "upgrade", targetState: "upgraded"}
	var err error
	if waiting.kinds, err = m.upgradeKinds(ctx, key); err != nil {
		return err
	}
	waiting.steps = func(tree clustertree.Tree) []step {
		if len(flags.later) > 0 {
			return []step{controlPlaneUpgradeStep(tree, to), settledStep(tree, to)}
		}
		return []step{controlPlaneUpgradeStep(tree, to)}
	}
	waiting.problems = func(tree clustertree.Tree) []diagnosis.Problem {
		return diagnosis.ActionFirst(diagnosis.ClusterProblems(tree), diagnosis.ControlPlaneProblems(withoutReplacedMachines(tree)))
	}
	if err := t.waitFor(ctx, m, waiting, p); err != nil {
		return err
	}
	if len(flags.later) > 0 {
		p.println("The control plane of Cluster %s is at %s after %s; next is %s.", key, to, formatDuration(t.now().Sub(began)), flags.later[0])
		return nil
	}
	if flags.request.ControlPlaneOnly {
		p.println("The control plane of Cluster %s is at %s after %s; the workers are not upgraded.", key, to, formatDuration(t.now().Sub(began)))
		return nil
	}
	// Read the cluster again: it may have changed during the wait.
	if u, err = m.planUpgrade(ctx, flags, key.Name); err != nil {
		return err
	}
	for _, edit := range u.Workers {
		if err := m.applyEdit(ctx, edit, false); err != nil {
			return err
		}
		if edit.needed() {
			p.println("%s", edit.summary())
		}
	}
	if flags.wait == 0 {
		p.println("The control plane of Cluster %s is at %s after %s, and the workers follow%s; see the progress with: slipway describe cluster %s%s --watch",
			key, to, formatDuration(t.now().Sub(began)), u.exceptSkipped(), shellQuote(key.Name), namespaceFlag(key.Namespace))
		return nil
	}
	waiting.timeout = max(limit-t.now().Sub(began), time.Second)
	waiting.steps = func(tree clustertree.Tree) []step { return upgradeSteps(tree, to) }
	waiting.problems = func(tree clustertree.Tree) []diagnosis.Problem {
		return diagnosis.ActionFirst(diagnosis.ClusterProblems(tree), diagnosis.WorkerProblems(withoutReplacedMachines(tree)))
	}
	if err := t.waitFor(ctx, m, waiting, p); err != nil {
		return err
	}
	p.println("Cluster %s is at %s after %s%s.", key, to, formatDuration(t.now().Sub(began)), u.exceptSkipped())
	return nil
}

// upgradeKinds returns the kinds to watch during an upgrade.
func (m *managementCluster) upgradeKinds(ctx context.Context, key client.ObjectKey) ([]schema.GroupKind, error) {
	cluster := &clusterv1.Cluster{}
	if err := m.client.Get(ctx, key, cluster); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	references, err := m.providerReferences(ctx, cluster)
	if err != nil {
		return nil, err
	}
	return clustertree.Kinds(references...), nil
}
