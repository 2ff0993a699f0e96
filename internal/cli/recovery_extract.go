// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/recovery/extract"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

type snapshotExtractFlags struct {
	snapshotStoreFlags
	cluster, from, key, encryptionConfig string
	output                               format
	overwrite, yes, dryRun               bool
	wait                                 time.Duration
}

func (t *tool) snapshotExtractCommand() *cobra.Command {
	var flags snapshotExtractFlags
	command := &cobra.Command{
		Use:   "extract [OBJECT]...",
		Short: "Bring a namespace or single objects back from an etcd snapshot",
		Long: `Bring a namespace or single objects back into the running cluster, with their Secrets and with the data of
their claims. Write NAMESPACE, NAMESPACE/KIND/NAME, or KIND/NAME for an object outside of namespaces; * matches
any kind, and any part of a name. Without arguments, the command lists the namespaces of a snapshot.

It takes the newest snapshot that has the objects, shows a plan, and asks. It leaves out what controllers
create again, keeps what exists unless you add --overwrite, and can be repeated. It fails unless all that was
missing has returned, no Secret differs, and all that was ready in the snapshot is ready again.

With -o it prints the objects instead, with plain Secrets. With --store it needs no management cluster, and
can only list and print.`,
		Example: `  slipway snapshot extract --cluster demo --key slipway.key
  slipway snapshot extract shop --cluster demo --key slipway.key
  slipway snapshot extract shop/configmap/settings --cluster demo --key slipway.key --from 20261229-031500-k3xq --overwrite
  slipway snapshot extract 'shop/secret/*' --cluster demo --key slipway.key -o yaml`,
		Args: cobra.ArbitraryArgs,
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.extractSnapshot(command.Context(), flags, arguments)
		},
	}
	flags.addFlags(command)
	flags.output.addFlag(command)
	f := command.Flags()
	f.StringVar(&flags.cluster, "cluster", "", "name of the cluster (default: the only one in the namespace)")
	f.StringVar(&flags.from, "from", "", "name of the snapshot (default: the newest one that has the objects)")
	f.StringVar(&flags.key, "key", "", "file with the secret key of the snapshots, unless their policy has it; - for standard input")
	f.StringVar(&flags.encryptionConfig, "encryption-config", "", "the API server's EncryptionConfiguration, if the management cluster lacks its keys")
	f.BoolVar(&flags.overwrite, "overwrite", false, "replace objects that differ, and the data of claims that were created again since the snapshot")
	f.BoolVar(&flags.yes, "yes", false, "do not ask for confirmation")
	f.BoolVar(&flags.dryRun, "dry-run", false, "only show the plan")
	const defaultWait = 10 * time.Minute
	addWaitFlag(command, &flags.wait, defaultWait, defaultWait, "after the volumes, wait until the application is ready")
	_ = command.RegisterFlagCompletionFunc("cluster", t.completeClusters(&flags.target))
	return command
}

func (t *tool) extractSnapshot(ctx context.Context, flags snapshotExtractFlags, arguments []string) error {
	selectors, err := extract.Parse(arguments)
	restores := len(selectors) > 0 && flags.output == formatTable
	switch {
	case err != nil:
		return err
	case flags.place != "" && (restores || flags.cluster == ""):
		return operations.UsageErrorf("--store needs --cluster, and can only list namespaces, or print objects with -o yaml")
	}
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	source, target, err := t.openExtract(ctx, flags, selectors)
	if err != nil {
		return err
	}
	if len(selectors) == 0 {
		return t.listNamespacesOf(ctx, source, flags.output)
	}
	found, err := source.Find(ctx, selectors)
	if err != nil {
		return err
	}
	defer found.Close()
	if restores {
		return t.restoreExtract(ctx, flags, found, target)
	}
	hasClaims, err := found.Manifests(ctx, func(object *unstructured.Unstructured) error {
		if flags.output == formatYAML {
			fmt.Fprintln(t.out, "---")
		}
		return flags.output.print(t.out, object.Object)
	})
	if hasClaims {
		t.warnf("claims that you create from this output are empty; restore their data first, with slipway volume restore")
	}
	return err
}

// openExtract returns a target only if the cluster is needed, or can explain the short name of a kind.
func (t *tool) openExtract(ctx context.Context, flags snapshotExtractFlags, selectors []extract.Selector,
) (source extract.Source, target extract.Target, err error) {
	source.Name, source.Skipped = flags.from, func(sentence string) { fmt.Fprintln(t.err, terminal.EscapeLine(sentence)+".") }
	source.Reading = func(info snapshots.Info) {
		fmt.Fprintf(t.err, "Reading snapshot %s, saved %s ago (%s) ...\n", info.Name, age(t.now(), info.Time), volumes.Size(info.Size))
	}
	var key backup.Key
	policyKey := &key
	if flags.key != "" {
		key, err = readKey(flags.key)
		policyKey = nil
	}
	if err == nil && flags.encryptionConfig != "" {
		text, readErr := os.ReadFile(flags.encryptionConfig)
		if problem := cmp.Or(readErr, source.Ciphers.Add(text)); problem != nil {
			err = fmt.Errorf("--encryption-config: %w", problem)
		}
	}
	if err == nil {
		flags.cluster, err = t.orOnlyCluster(ctx, flags.target, flags.cluster, "name the cluster with --cluster")
	}
	var owner snapshotOwner
	if err == nil {
		source.Store, owner, err = t.openSnapshotStore(ctx, flags.snapshotStoreFlags, flags.cluster, policyKey)
	}
	source.Cluster, source.UID, source.Keys = owner.key, owner.uid, key
	if err != nil || flags.place != "" || len(selectors) == 0 {
		return source, target, err
	}
	m, cluster, err := t.findCluster(ctx, flags.target, flags.cluster, destructiveUse)
	if err == nil {
		err = source.AddKeysOf(ctx, m.client, cluster)
	}
	if err != nil {
		return source, target, err
	}
	target = extract.Target{Tasks: volumeops.Tasks{Client: m.client, Cluster: cluster}, Overwrite: flags.overwrite}
	config, err := t.workloadConfig(ctx, m, cluster)
	if err == nil {
		target.Workload, err = connectExtract(config, selectors)
	}
	if flags.output != formatTable { // the cluster may be down
		err = nil
	}
	return source, target, err
}

func connectExtract(config *rest.Config, selectors []extract.Selector) (client.Client, error) {
	config.QPS, config.WarningHandlerWithContext = -1, rest.NoWarnings{}
	quick := rest.CopyConfig(config)
	quick.Timeout = 10 * time.Second
	kinds, err := discovery.NewDiscoveryClientForConfig(quick)
	if err != nil {
		return nil, err
	}
	if _, err := kinds.ServerVersion(); err != nil {
		return nil, fmt.Errorf("reach the cluster: %s; -o yaml prints the objects without it", operations.ErrorText(err))
	}
	cached := memory.NewMemCacheClient(kinds)
	extract.ExpandKinds(selectors, restmapper.NewShortcutExpander(restmapper.NewDeferredDiscoveryRESTMapper(cached), cached, nil))
	return client.New(config, client.Options{})
}

func (t *tool) listNamespacesOf(ctx context.Context, source extract.Source, output format) error {
	info, list, err := source.List(ctx)
	if err != nil {
		return err
	}
	if output != formatTable {
		return output.print(t.out, map[string]any{"snapshot": info.Name, "namespaces": list})
	}
	rows := [][]string{{"NAMESPACE", "OBJECTS", "CLAIMS"}}
	for _, namespace := range list {
		rows = append(rows, []string{cmp.Or(namespace.Name, "(none)"), strconv.Itoa(namespace.Objects), strconv.Itoa(namespace.Claims)})
	}
	fmt.Fprintln(t.err, "A namespace with --dry-run lists its objects, and '*/*' with --dry-run the ones outside of namespaces.")
	return writeTable(t.out, rows)
}

func (t *tool) restoreExtract(ctx context.Context, flags snapshotExtractFlags, found *extract.Found, target extract.Target) error {
	plan, err := extract.NewPlan(ctx, found, target)
	if err != nil {
		return err
	}
	err = writeTable(t.out, plan.Rows())
	for _, note := range plan.Notes() {
		fmt.Fprintln(t.out, terminal.EscapeLine(note)+".")
	}
	if err != nil || flags.dryRun || !plan.HasWork() && len(plan.Shortfalls()) > 0 {
		return errors.Join(append(plan.Shortfalls(), err)...)
	}
	for _, shortfall := range plan.Shortfalls() {
		t.warnf("%s", shortfall)
	}
	if err := t.confirmUnless(ctx, flags.yes || !plan.HasWork(), plan.Question()); err != nil {
		return err
	}
	var results []string
	p := newProgress(t.err, t.now)
	err = plan.Restore(ctx, flags.wait, extract.Progress{
		Task: p.showTask, Result: func(sentence string) { results = append(results, sentence) },
		Phase: func(name, detail string) {
			p.start(name)
			p.setDetail(detail)
		},
	})
	if err != nil {
		p.failed()
	}
	p.done("")
	for _, sentence := range results {
		fmt.Fprintln(t.out, terminal.EscapeLine(phrase.OneLine(sentence))+".")
	}
	return err
}
