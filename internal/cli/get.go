// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) getCommand() *cobra.Command {
	return commandGroup("get", "List clusters and classes, and get kubeconfigs",
		`  slipway get clusters
  slipway get classes
  slipway get kubeconfig demo --output-file demo.kubeconfig`,
		t.getClustersCommand(), t.getClassesCommand(), t.getKubeconfigCommand())
}

func (t *tool) getClustersCommand() *cobra.Command {
	var flags targetFlags
	var output format
	command := &cobra.Command{
		Use:     "clusters",
		Aliases: []string{"cluster"},
		Short:   "List clusters",
		Example: `  slipway get clusters
  slipway get clusters --all-namespaces -o json`,
		Args: func(_ *cobra.Command, arguments []string) error {
			if len(arguments) > 0 {
				return operations.UsageErrorf("slipway get clusters lists all clusters; for one, use: slipway describe cluster %s", shell.Quote(arguments[0]))
			}
			return nil
		},
		RunE: func(command *cobra.Command, _ []string) error {
			return t.getClusters(command.Context(), flags, output)
		},
	}
	flags.addFlags(command)
	command.Flags().BoolVarP(&flags.allNamespaces, "all-namespaces", "A", false, "list the clusters of all namespaces")
	output.addFlag(command)
	return command
}

func (t *tool) getClusters(ctx context.Context, flags targetFlags, output format) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	list := &clusterv1.ClusterList{}
	if err := t.listSelected(ctx, m, flags, list, clustertree.ClusterKind); err != nil {
		return err
	}
	if output != formatTable {
		return t.printList(output, list, clustertree.ClusterKind)
	}
	if len(list.Items) == 0 {
		where := "namespace " + m.namespace
		if flags.allNamespaces {
			where = "any namespace"
		}
		fmt.Fprintf(t.err, "No clusters in %s; create one with: slipway create cluster demo%s\n", where, operations.NamespaceFlag(m.namespace))
		return nil
	}
	if err := writeTable(t.out, clusterRows(list.Items, flags.allNamespaces, t.now())); err != nil {
		return err
	}
	for _, cluster := range list.Items {
		for _, hint := range []string{certificatesHint(cluster), stoppedUpdateHint(cluster), addonsHint(cluster)} {
			if hint != "" {
				fmt.Fprintln(t.err, terminal.EscapeLine(hint))
			}
		}
	}
	return nil
}

// listSelected lists the objects in the namespaces that the flags select.
func (t *tool) listSelected(ctx context.Context, m *managementCluster, flags targetFlags, list client.ObjectList, kind schema.GroupVersionKind) error {
	if err := m.checkInstalled(); err != nil {
		return err
	}
	var where []client.ListOption
	if !flags.allNamespaces {
		where = append(where, client.InNamespace(m.namespace))
	}
	if err := m.client.List(ctx, list, where...); err != nil {
		return fmt.Errorf("list objects of kind %s: %w", kind.Kind, err)
	}
	if m.searchesDefault && !flags.allNamespaces && meta.LenList(list) == 0 && len(m.listNames(ctx, kind, metav1.NamespaceDefault)) > 0 {
		t.warnf("namespace %s of the context has no %s, but namespace default has. To list these, add: -n default", m.namespace, kind.Kind)
	}
	return nil
}

// printList prints objects as kubectl does: with their kind, and without managed fields.
func (t *tool) printList(output format, list client.ObjectList, kind schema.GroupVersionKind) error {
	list.GetObjectKind().SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	if err := meta.EachListItem(list, func(item runtime.Object) error {
		item.GetObjectKind().SetGroupVersionKind(kind)
		item.(client.Object).SetManagedFields(nil)
		return nil
	}); err != nil {
		return err
	}
	return output.print(t.out, list)
}

// certificatesHint returns a line about certificates that a user has to renew; empty if there are none.
func certificatesHint(cluster clusterv1.Cluster) string {
	expiring := conditions.Find(cluster.Status.Conditions, clusterv1.CertificatesExpiringCondition)
	if expiring == nil || expiring.Status != metav1.ConditionTrue {
		return ""
	}
	state := "expire soon"
	if expiring.Reason == clusterv1.CertificatesExpiredReason {
		state = "have expired"
	}
	return fmt.Sprintf("Certificates of %s %s; see: %s", cluster.Name, state, whyCommandFor(cluster))
}

// stoppedUpdateHint returns a line about an update in place that waits for a user; empty if there is none. Such a cluster is usually available.
func stoppedUpdateHint(cluster clusterv1.Cluster) string {
	if !slices.ContainsFunc(cluster.Status.Conditions, diagnosis.AsksAboutUpdate) {
		return ""
	}
	return fmt.Sprintf("An update in place of %s has stopped; see: %s", cluster.Name, whyCommandFor(cluster))
}

// addonsHint returns a line about add-ons that are not ready, which no column shows; empty if there are none.
func addonsHint(cluster clusterv1.Cluster) string {
	if !diagnosis.LacksAddons(&cluster) {
		return ""
	}
	return fmt.Sprintf("The Pod network, kube-proxy, CoreDNS or another add-on of %s is not ready; see: %s", cluster.Name, whyCommandFor(cluster))
}

func whyCommandFor(cluster clusterv1.Cluster) string {
	return shell.Command("slipway why cluster/%s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

// clusterRows formats the table of slipway get clusters.
func clusterRows(clusters []clusterv1.Cluster, withNamespace bool, now time.Time) [][]string {
	heading := []string{"NAME", "PHASE", "AVAILABLE", "CONTROL PLANE", "WORKERS", "VERSION", "AGE"}
	if withNamespace {
		heading = append([]string{"NAMESPACE"}, heading...)
	}
	rows := [][]string{heading}
	slices.SortFunc(clusters, func(a, b clusterv1.Cluster) int {
		return strings.Compare(a.Namespace+"/"+a.Name, b.Namespace+"/"+b.Name)
	})
	for _, cluster := range clusters {
		available := "Unknown"
		if condition := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); condition != nil {
			available = string(condition.Status)
		}
		var controlPlane, workers, version string
		if counted := cluster.Status.ControlPlane; counted != nil {
			controlPlane, version = readyText(counted.ReadyReplicas, counted.DesiredReplicas), versionsText(counted.Versions)
		}
		if counted := cluster.Status.Workers; counted != nil {
			workers = readyText(counted.ReadyReplicas, counted.DesiredReplicas)
		}
		row := []string{cluster.Name, orDash(cluster.Status.Phase), available, orDash(controlPlane), orDash(workers), orDash(version), age(now, cluster.CreationTimestamp.Time)}
		if withNamespace {
			row = append([]string{cluster.Namespace}, row...)
		}
		rows = append(rows, row)
	}
	return rows
}

func readyText(ready, desired *int32) string {
	if desired == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", ptr.Deref(ready, 0), *desired)
}

func versionsText(versions []clusterv1.StatusVersion) string {
	var list []string
	for _, version := range versions {
		list = append(list, version.Version)
	}
	return strings.Join(list, ",")
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

func (t *tool) getKubeconfigCommand() *cobra.Command {
	var flags targetFlags
	var output format
	var file string
	command := &cobra.Command{
		Use:   "kubeconfig CLUSTER",
		Short: "Print the kubeconfig of a cluster",
		Long: `Print the kubeconfig of a cluster, or write it to a file. It grants all rights in the cluster:
--output-file creates a file that only you can read.`,
		Example: `  slipway get kubeconfig demo --output-file demo.kubeconfig
  kubectl --kubeconfig demo.kubeconfig get nodes`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.getKubeconfig(command.Context(), flags, arguments[0], output, file)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	command.Flags().StringVar(&file, "output-file", "", "write to this file, readable only by you, instead of standard output")
	_ = command.MarkFlagFilename("output-file")
	return command
}

func (t *tool) getKubeconfig(ctx context.Context, flags targetFlags, name string, output format, file string) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	text, err := operations.ReadKubeconfig(ctx, m.client, cluster)
	if err != nil {
		return err
	}
	if output == formatJSON {
		converted, err := yaml.YAMLToJSON(text)
		if err != nil {
			key := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(name)}
			return fmt.Errorf("Secret %s has an invalid kubeconfig (%s); delete the Secret to create it again", key, phrase.OneLine(err.Error()))
		}
		var printed bytes.Buffer
		if err := output.print(&printed, json.RawMessage(converted)); err != nil {
			return err
		}
		text = printed.Bytes()
	}
	if file != "" {
		return writePrivateFile(file, text)
	}
	_, err = terminal.Unwrap(t.out).Write(text)
	return err
}
