// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) getCommand() *cobra.Command {
	return commandGroup("get", "List clusters, machines, hosts, classes, charts and snapshots; get manifests and kubeconfigs",
		`  slipway get clusters
  slipway get machines --cluster demo --watch
  slipway get manifest demo > demo.yaml
  slipway get kubeconfig demo --merge`,
		t.getClustersCommand(), t.getMachinesCommand(), t.getHostsCommand(), t.getClassesCommand(), t.getSnapshotsCommand(),
		t.getChartsCommand(), t.getManifestCommand(), t.getKubeconfigCommand())
}

// listFlags are the flags of all lists.
type listFlags struct {
	target            targetFlags
	output            listFormat
	selector, cluster string
	watch             bool
}

func (f *listFlags) addFlags(command *cobra.Command, listed, labeled string) {
	f.target.addFlags(command)
	f.output.addFlag(command)
	command.Flags().BoolVarP(&f.target.allNamespaces, "all-namespaces", "A", false, "list the "+listed+" of all namespaces")
	command.Flags().StringVarP(&f.selector, "selector", "l", "", "select "+labeled+" by labels, such as stage=canary or 'team in (a,b)'")
	command.Flags().BoolVarP(&f.watch, "watch", "w", false, "after the list, print each change until Ctrl-C")
}

func (t *tool) addClusterFilter(command *cobra.Command, flags *listFlags, listed string) {
	command.Flags().StringVar(&flags.cluster, "cluster", "", "list only the "+listed+" of this cluster")
	_ = command.RegisterFlagCompletionFunc("cluster", t.completeClusters(&flags.target))
}

// listedKind describes the list of one kind.
type listedKind struct {
	kind   schema.GroupVersionKind
	empty  client.ObjectList
	plural string
	// ofClusters adds --cluster.
	ofClusters bool
	// rows returns the heading, and a row for each object.
	rows func(context.Context, *lister, []client.Object) ([][]string, error)
	// none returns the message for a namespace without objects.
	none func(context.Context, *lister) string
	// hints returns lines for the end of the table. It may be nil.
	hints func(context.Context, *lister, []client.Object) []string
}

// listCommand completes a command that lists all objects of a kind, or the named ones.
func (t *tool) listCommand(command *cobra.Command, kind listedKind) *cobra.Command {
	var flags listFlags
	flags.addFlags(command, kind.plural, kind.plural)
	if kind.ofClusters {
		t.addClusterFilter(command, &flags, kind.plural)
	}
	command.Args, command.ValidArgsFunction = cobra.ArbitraryArgs, t.completeNames(&flags.target, kind.kind)
	command.RunE = func(command *cobra.Command, names []string) error {
		l, err := t.newLister(command.Context(), flags, kind, names)
		if err != nil {
			return err
		}
		return l.list(command.Context())
	}
	return command
}

// lister is one run of a list command.
type lister struct {
	*tool
	listFlags
	listedKind
	m     *managementCluster
	query listing.Query
}

func (t *tool) newLister(ctx context.Context, flags listFlags, kind listedKind, names []string) (*lister, error) {
	selector, err := labels.Parse(flags.selector)
	if err != nil {
		return nil, operations.UsageErrorf("--selector: %s; write it like stage=canary or 'team in (a,b)'", err)
	}
	if len(names) > 0 && flags.selector != "" {
		return nil, operations.UsageErrorf("select %s either by name or with --selector", kind.plural)
	}
	m, err := t.connect(ctx, flags.target)
	if err == nil {
		err = m.checkInstalled()
	}
	if err != nil {
		return nil, err
	}
	query := listing.Query{Empty: kind.empty, Namespace: m.namespace, Labels: selector, Names: names, Cluster: flags.cluster}
	switch {
	case flags.target.allNamespaces:
		query.Namespace = ""
	case flags.cluster != "":
		query.Namespace, err = t.findNamespace(ctx, m, clustertree.ClusterKind, flags.cluster, harmlessUse)
	case len(names) == 1:
		query.Namespace, err = t.findNamespace(ctx, m, kind.kind, names[0], harmlessUse)
	}
	return &lister{t, flags, kind, m, query}, err
}

func (l *lister) where() string {
	if l.query.Namespace == "" {
		return "any namespace"
	}
	return "namespace " + l.query.Namespace
}

// read returns the selected objects. A name that does not exist is an error.
func (l *lister) read(ctx context.Context) (client.ObjectList, error) {
	list, err := l.query.List(ctx, l.m.client)
	if err != nil {
		return nil, fmt.Errorf("list objects of kind %s: %w", l.kind.Kind, err)
	}
	switch missing := l.query.Missing(list); {
	case len(missing) > 0:
		err = l.notFound(ctx, missing[0])
	case meta.LenList(list) > 0 || l.target.allNamespaces:
	case l.cluster != "":
		_, err = l.m.getCluster(ctx, l.query.Namespace, l.cluster)
	case l.m.searchesDefault && l.selector == "" && len(l.m.listNames(ctx, l.kind, metav1.NamespaceDefault)) > 0:
		l.warnf("namespace %s of the context has no %s, but namespace default has. To list these, add: -n default", l.m.namespace, l.kind.Kind)
	}
	return list, err
}

func (l *lister) notFound(ctx context.Context, name string) error {
	namespace := cmp.Or(l.query.Namespace, l.m.namespace)
	if l.ofClusters && slices.Contains(l.m.listNames(ctx, clustertree.ClusterKind, namespace), name) {
		return fmt.Errorf("%s is a Cluster; to list its %s, replace the name with: --cluster %s", name, l.plural, shell.Quote(name))
	}
	_, err := l.m.getObject(ctx, l.kind, client.ObjectKey{Namespace: namespace, Name: name})
	return cmp.Or(err, fmt.Errorf("%s %s is not among the selected %s", l.kind.Kind, name, l.plural))
}

func (l *lister) list(ctx context.Context) error {
	list, err := l.read(ctx)
	if err != nil {
		return err
	}
	objects, printer := listing.Items(list), l.newListPrinter(l.output.format)
	switch {
	case len(objects) > 0 || !l.output.isTable():
	case l.selector != "" || l.cluster != "":
		fmt.Fprintf(l.err, "No %s in %s match the selection.\n", l.plural, terminal.EscapeLine(l.where()))
	default:
		fmt.Fprintln(l.err, terminal.EscapeLine(l.none(ctx, l)))
	}
	switch {
	case l.watch:
		return l.watchList(ctx, printer)
	case l.output.isData() && len(l.query.Names) == 1 && !l.target.allNamespaces:
		return l.output.print(l.out, printable(objects[0], l.kind))
	case l.output.isData():
		list.GetObjectKind().SetGroupVersionKind(l.kind.GroupVersion().WithKind(l.kind.Kind + "List"))
		for _, object := range objects {
			printable(object, l.kind)
		}
		return l.output.print(l.out, list)
	}
	if err := l.send(ctx, printer.update, objects...); err != nil || l.hints == nil || len(objects) == 0 || !l.output.isTable() {
		return err
	}
	for _, hint := range l.hints(ctx, l, objects) {
		fmt.Fprintln(l.err, terminal.EscapeLine(hint))
	}
	return nil
}

func (l *lister) watchList(ctx context.Context, printer *listPrinter) error {
	c, err := client.NewWithWatch(l.m.config, client.Options{Scheme: l.m.client.Scheme(), Mapper: l.m.client.RESTMapper()})
	if err != nil {
		return err
	}
	return listing.Watcher{
		Query: l.query, Client: c, Pause: time.Second, Patience: livenessProbeTimeout,
		Replace: func(objects []client.Object) error { return l.send(ctx, printer.replace, objects...) },
		Change: func(object client.Object, gone bool) error {
			if gone {
				return printer.remove(entryKey(object))
			}
			return l.send(ctx, printer.update, object)
		},
	}.Run(ctx)
}

// send passes objects to a method of a listPrinter.
func (l *lister) send(ctx context.Context, to func([]string, []listEntry) error, objects ...client.Object) (err error) {
	slices.SortFunc(objects, func(a, b client.Object) int { return strings.Compare(entryKey(a), entryKey(b)) })
	rows := make([][]string, len(objects)+1)
	if l.output.isTable() && len(objects) > 0 {
		if rows, err = l.rows(ctx, l, objects); err != nil {
			return err
		}
	}
	entries := make([]listEntry, len(objects))
	for i, object := range objects {
		entries[i] = listEntry{
			key: entryKey(object), name: strings.ToLower(l.kind.GroupKind().String()) + "/" + object.GetName(),
			version: object.GetResourceVersion(), cells: rows[i+1], value: printable(object, l.kind),
		}
	}
	return to(rows[0], entries)
}

func entryKey(object client.Object) string { return client.ObjectKeyFromObject(object).String() }

// printable changes an object as kubectl does: it adds the kind, and removes the managed fields.
func printable(object client.Object, kind schema.GroupVersionKind) client.Object {
	object.GetObjectKind().SetGroupVersionKind(kind)
	object.SetManagedFields(nil)
	return object
}

func valuesOf[T any](objects []client.Object) []T {
	values := make([]T, len(objects))
	for i, object := range objects {
		values[i] = *any(object).(*T)
	}
	return values
}
