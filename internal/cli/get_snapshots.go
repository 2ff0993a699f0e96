// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// snapshotInterval is the time between two lists of a watch: stores send no events.
const snapshotInterval = 10 * time.Second

func (t *tool) getSnapshotsCommand() *cobra.Command {
	return t.listSnapshotsCommand(&cobra.Command{
		Use: "snapshots [CLUSTER]", Aliases: []string{"snapshot"},
		Example: "  slipway get snapshots\n  slipway get snapshots --cluster demo -o name\n  slipway get snapshots -l stage=production",
	})
}

func (t *tool) snapshotListCommand() *cobra.Command {
	return t.listSnapshotsCommand(&cobra.Command{
		Use: "list [CLUSTER]", Example: "  slipway snapshot list demo\n  slipway snapshot list demo --store /mnt/snapshots",
	})
}

func (t *tool) listSnapshotsCommand(command *cobra.Command) *cobra.Command {
	var flags listFlags
	var place string
	flags.addFlags(command, "snapshots", "clusters")
	t.addClusterFilter(command, &flags, "snapshots")
	addStoreFlag(command, &place)
	command.Short = "List the snapshots of clusters' etcd"
	command.Long = "List the etcd snapshots of one cluster or of all, newest first. This needs no key.\n\n" + snapshotStoreHelp
	command.ValidArgsFunction = t.completeClusters(&flags.target)
	command.Args = func(command *cobra.Command, names []string) error {
		if len(names) == 0 {
			return nil
		}
		return oneName("cluster")(command, names)
	}
	command.RunE = func(command *cobra.Command, names []string) error {
		if len(names) > 0 && flags.cluster != "" {
			return operations.UsageErrorf("name the cluster either as the argument or with --cluster")
		}
		flags.cluster = cmp.Or(append(names, flags.cluster)...)
		read, none, err := t.openSnapshotList(command.Context(), flags, place)
		if err != nil {
			return err
		}
		return t.listSnapshots(command.Context(), flags, read, none)
	}
	return command
}

type snapshotReader func() (list []recovery.Listed, damaged []error, err error)

// openSnapshotList also returns the message for an empty list.
func (t *tool) openSnapshotList(ctx context.Context, flags listFlags, place string) (read snapshotReader, none string, err error) {
	switch {
	case flags.cluster == "" && place != "":
		return nil, "", operations.UsageErrorf("--store needs the name of a cluster")
	case flags.cluster != "" && (flags.selector != "" || flags.target.allNamespaces):
		return nil, "", operations.UsageErrorf("select clusters either by name, or with --selector and --all-namespaces")
	case flags.cluster != "":
		from, owner, err := t.openSnapshotStore(ctx, snapshotStoreFlags{flags.target, place}, flags.cluster, nil)
		if err != nil {
			return nil, "", err
		}
		read = func() ([]recovery.Listed, []error, error) {
			return recovery.List(ctx, from, owner.key, owner.uid)
		}
		return read, fmt.Sprintf("No snapshots of cluster %s in %s.", owner.key, from), nil
	}
	l, err := t.newLister(ctx, flags, listedKind{kind: clustertree.ClusterKind, empty: &clusterv1.ClusterList{}}, nil)
	if err != nil {
		return nil, "", err
	}
	return func() ([]recovery.Listed, []error, error) {
		clusters, err := l.query.List(ctx, l.m.client)
		if err != nil {
			return nil, nil, fmt.Errorf("list Clusters: %w", err)
		}
		return recovery.ListAll(ctx, l.m.client, clusters.(*clusterv1.ClusterList).Items)
	}, fmt.Sprintf("No snapshots of the selected clusters in %s; see: slipway snapshot create --help", l.where()), nil
}

func (t *tool) listSnapshots(ctx context.Context, flags listFlags, read snapshotReader, none string) error {
	list, damaged, failure := read()
	for _, problem := range damaged {
		t.warnf("%v.", problem)
	}
	switch {
	case failure != nil && len(list) == 0:
		return failure
	case flags.output.isData() && !flags.watch:
		return cmp.Or(flags.output.print(t.out, append([]recovery.Listed{}, list...)), failure)
	case !flags.output.isTable():
	case len(list) == 0:
		fmt.Fprintln(t.err, terminal.EscapeLine(none))
	case flags.cluster != "" && list[0].Origin != "":
		fmt.Fprintf(t.err, "Several Clusters have had the name %s; the column CLUSTER distinguishes them by their UIDs.\n", flags.cluster)
	}
	for printer := t.newListPrinter(flags.output.format); ctx.Err() == nil; list, _, failure = read() {
		show := printer.replace
		if failure != nil { // the missing snapshots may still exist
			show = printer.update
		}
		if err := show(snapshotEntries(list, flags, t.now())); err != nil || !flags.watch {
			return cmp.Or(err, failure)
		}
		if failure != nil {
			t.warnf("%s", operations.ErrorText(failure))
		}
		operations.Sleep(ctx, snapshotInterval)
		if ctx.Err() != nil {
			break
		}
	}
	return nil
}

func snapshotEntries(list []recovery.Listed, flags listFlags, now time.Time) (heading []string, entries []listEntry) {
	heading = []string{"NAMESPACE", "CLUSTER", "NAME", "AGE", "REASON", "KUBERNETES", "ETCD", "REVISION", "NODES", "SIZE", "ORIGIN"}
	first, end := 1, len(heading)
	if flags.target.allNamespaces {
		first = 0
	} else if flags.cluster != "" {
		first, heading[end-1] = 2, "CLUSTER"
	}
	if !slices.ContainsFunc(list, func(s recovery.Listed) bool { return s.Origin != "" }) {
		end--
	}
	for _, s := range list {
		cells := []string{
			s.Namespace, s.Cluster, s.Name, age(now, s.Time), s.Reason, s.KubernetesVersion, s.EtcdVersion,
			fmt.Sprint(s.Revision), fmt.Sprint(len(s.Nodes)), volumes.Size(s.Size), cmp.Or(s.Origin, "this"),
		}
		entries = append(entries, listEntry{key: s.Namespace + "/" + s.Cluster + "/" + s.Name, name: s.Name, cells: cells[first:end], value: s})
	}
	return heading[first:end], entries
}
