// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// statusReport is the output of slipway status.
type statusReport struct {
	ManagementCluster standalone.State `json:"managementCluster"`
	// Backups has the schedule and the last result.
	Backups backups.State `json:"backups"`
	// Restored is set if the data came from a backup.
	Restored        *datadir.RestoreRecord `json:"restored,omitempty"`
	Clusters        []clusterSummary       `json:"clusters"`
	ContainerEngine engineSummary          `json:"containerEngine"`
	Orphans         []orphanSummary        `json:"orphans"`
	// Providers are the installed ones.
	Providers []components.Provider `json:"providers,omitempty"`
	// MissingBuilds are the commands for the bundles and node images that a restored management cluster lacks.
	MissingBuilds []string `json:"missingBuilds,omitempty"`
	// Problem describes missing information.
	Problem string `json:"problem,omitempty"`
	// onlyHosts is true if there are clusters, and all run on Hosts.
	onlyHosts bool
}

type clusterSummary struct {
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Phase     string    `json:"phase"`
	Available string    `json:"available"`
	Message   string    `json:"message,omitempty"`
	Since     time.Time `json:"since,omitzero"`
}

type engineSummary struct {
	Name    string `json:"name,omitempty"`
	Version string `json:"version,omitempty"`
	Host    string `json:"host,omitempty"`
	Problem string `json:"problem,omitempty"`
}

type orphanSummary struct {
	Kind          string `json:"kind"`
	Name          string `json:"name"`
	Reason        string `json:"why"`
	RemoveCommand string `json:"remove"`
}

func (t *tool) statusCommand() *cobra.Command {
	var home string
	var output format
	command := &cobra.Command{
		Use:   "status",
		Short: "Show the management cluster on this machine, its clusters and orphans",
		Long: `Show the management cluster of slipway up: its processes and their memory, its backups, its clusters, and
orphans, which are containers, volumes and networks whose objects no longer exist.`,
		Example: `  slipway status
  slipway status -o json`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error { return t.status(command.Context(), home, output) },
	}
	addHomeFlag(command, &home)
	output.addFlag(command)
	return command
}

func (t *tool) status(ctx context.Context, home string, output format) error {
	state, err := standalone.Status(ctx, home)
	if err != nil {
		return err
	}
	report := statusReport{ManagementCluster: state, Clusters: []clusterSummary{}, Orphans: []orphanSummary{}}
	if report.Backups, err = backups.ReadState(home); err != nil {
		report.Problem = operations.ErrorText(err)
	}
	if from, restored, _ := datadir.ReadRestoreRecord(home); restored {
		report.Restored = &from
		if state.Healthy { // other lines report the problems of etcd and the container engine
			report.MissingBuilds, _ = missingBuilds(ctx, standalone.Contents{Home: state.Home, ID: state.ManagementClusterID, Running: true})
		}
	}
	if state.Running && !state.Suspended && state.Kubeconfig != "" {
		if err := fillStatus(ctx, &report); err != nil {
			report.Problem = operations.ErrorText(err)
		}
	}
	if output != formatTable {
		return output.print(t.out, report)
	}
	return writeStatus(t.out, report, t.now())
}

// fillStatus reads the management cluster and the container engine.
func fillStatus(ctx context.Context, report *statusReport) error {
	config, err := clientcmd.BuildConfigFromFlags("", report.ManagementCluster.Kubeconfig)
	if err != nil {
		return fmt.Errorf("read kubeconfig: %w", err)
	}
	m, err := connectTo(ctx, config, originUp)
	if err != nil {
		return err
	}
	clusters := &clusterv1.ClusterList{}
	if err := m.client.List(ctx, clusters); err != nil {
		return fmt.Errorf("list Clusters: %w", err)
	}
	found, err := findings.Read(ctx, m.client, metav1.NamespaceAll, listing.Items(clusters), time.Now())
	if err != nil {
		report.Problem = operations.ErrorText(err)
	}
	for _, cluster := range clusters.Items {
		summary := summarizeCluster(cluster)
		if operations.ResumeCommand(&cluster) == "" {
			summary.Message = cmp.Or(findings.Summary(found[client.ObjectKeyFromObject(&cluster)], time.Now()), summary.Message)
		}
		report.Clusters = append(report.Clusters, summary)
	}
	providers, err := components.List(ctx, m.client, time.Now())
	if err != nil {
		report.Problem = operations.ErrorText(err)
	}
	report.Providers = slices.DeleteFunc(providers, func(p components.Provider) bool { return p.Health == components.BuiltInHealth })
	report.onlyHosts = len(clusters.Items) > 0 && !slices.ContainsFunc(clusters.Items, func(cluster clusterv1.Cluster) bool {
		return cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind
	})
	options, err := containerEngineOptions(report.ManagementCluster.Home, m.id)
	if err != nil {
		return err
	}
	docker, err := containers.New(ctx, options)
	if err != nil {
		report.ContainerEngine.Problem = err.Error()
		return nil
	}
	defer docker.Close()
	engine := docker.Engine()
	report.ContainerEngine = engineSummary{Name: engine.Name, Version: engine.Version, Host: engine.Host}
	known := &existingObjects{ctx: ctx, reader: m.client}
	orphans, err := docker.Orphans(ctx, known.has)
	if err := errors.Join(err, known.err); err != nil {
		return err
	}
	for _, orphan := range orphans {
		report.Orphans = append(report.Orphans, summarizeOrphan(orphan))
	}
	return nil
}

func summarizeCluster(cluster clusterv1.Cluster) clusterSummary {
	s := clusterSummary{Namespace: cluster.Namespace, Name: cluster.Name, Phase: cluster.Status.Phase, Available: "Unknown", Since: cluster.CreationTimestamp.Time}
	if found := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); found != nil {
		s.Available = string(found.Status)
		if found.Status != metav1.ConditionTrue {
			s.Message = found.Message
		}
	}
	if resume := operations.ResumeCommand(&cluster); resume != "" {
		s.Message = "paused, so its status may be outdated; to resume: " + resume
	}
	return s
}

func summarizeOrphan(orphan containers.Orphan) orphanSummary {
	return orphanSummary{Kind: orphan.Kind, Name: orphan.Name, Reason: orphan.Cause(), RemoveCommand: removeCommand(orphan)}
}

// removeCommand returns the command that deletes an orphan.
func removeCommand(orphan containers.Orphan) string {
	switch orphan.Kind {
	case "container":
		return "docker rm -f -v " + orphan.Name
	default:
		return "docker " + orphan.Kind + " rm " + orphan.Name
	}
}

// existingObjects reports which objects exist. It lists them at the first call, after the containers were listed: an
// object is created before its container, so the list contains the objects of all these containers.
type existingObjects struct {
	ctx    context.Context
	reader client.Reader
	names  map[string]bool
	err    error
}

func (k *existingObjects) has(kind, namespace, name string) bool {
	if k.names == nil && k.err == nil {
		k.names, k.err = k.read()
	}
	// Without a complete list nothing counts as an orphan.
	return k.err != nil || k.names[kind+" "+namespace+"/"+name]
}

func (k *existingObjects) read() (map[string]bool, error) {
	known := map[string]bool{}
	for _, form := range []conversion.Kinds{conversion.Docker, conversion.Dev} {
		reader, machines := form.ClientReader(k.reader), &infrav1.DockerMachineList{}
		if err := reader.List(k.ctx, machines); err != nil {
			return nil, fmt.Errorf("list %ss: %w", form.MachineGVK().Kind, err)
		}
		for _, machine := range machines.Items {
			known["DockerMachine "+machine.Namespace+"/"+machine.Name] = true
		}
		// The container of a load balancer has the name of the Cluster, which is a label of the DockerCluster.
		balanced := &infrav1.DockerClusterList{}
		if err := reader.List(k.ctx, balanced); err != nil {
			return nil, fmt.Errorf("list %ss: %w", form.ClusterGVK().Kind, err)
		}
		for _, docker := range balanced.Items {
			known["DockerCluster "+docker.Namespace+"/"+docker.Name] = true
			if name := docker.Labels[clusterv1.ClusterNameLabel]; name != "" {
				known["DockerCluster "+docker.Namespace+"/"+name] = true
			}
		}
	}
	return known, nil
}

// writeStatus prints a report for people.
func writeStatus(out io.Writer, report statusReport, now time.Time) error {
	if err := writeManagementCluster(out, report.ManagementCluster, now); err != nil {
		return err
	}
	if report.ManagementCluster.ManagementClusterID != "" {
		fmt.Fprintf(out, "\nBackups: %s\n", strings.Join(backupLines(report.Backups, report.ManagementCluster.Home, now), "\n  "))
	}
	writeMissingBuilds(out, report.MissingBuilds)
	if report.Problem != "" {
		fmt.Fprintf(out, "\nIncomplete: %s\n", report.Problem)
	}
	if !report.ManagementCluster.Running || report.ManagementCluster.Suspended {
		return nil
	}
	if engine := report.ContainerEngine; engine.Problem != "" && !report.onlyHosts {
		fmt.Fprintf(out, "\nContainer engine: %s\n", engine.Problem)
	} else if engine.Name != "" {
		fmt.Fprintf(out, "\nContainer engine: %s %s at %s\n", engine.Name, engine.Version, engine.Host)
	}
	for _, provider := range report.Providers {
		fmt.Fprintf(out, "Provider %s %s: %s\n", provider.Name, provider.Version, strings.TrimSuffix(string(provider.Health)+"; "+describeHealth(provider), "; "))
	}
	fmt.Fprintln(out)
	if len(report.Clusters) == 0 && !report.ManagementCluster.Healthy {
		fmt.Fprintln(out, "No clusters could be read.")
	} else if len(report.Clusters) == 0 {
		fmt.Fprintln(out, "No clusters; create one with: slipway create cluster demo")
	} else {
		rows := [][]string{{"NAMESPACE", "CLUSTER", "PHASE", "AVAILABLE", "AGE", "MESSAGE"}}
		for _, c := range report.Clusters {
			rows = append(rows, []string{c.Namespace, c.Name, orDash(c.Phase), c.Available, age(now, c.Since), phrase.FirstLine(c.Message)})
		}
		if err := writeTable(out, truncateLastColumn(rows, terminalWidth(out))); err != nil {
			return err
		}
	}
	if len(report.Orphans) == 0 {
		return nil
	}
	fmt.Fprintf(out, "\n%s without an object:\n", phrase.Plural(len(report.Orphans), "orphan"))
	if report.Restored != nil {
		fmt.Fprintf(out, "Careful: the list includes everything created after the restored backup of %s, and it may be in use.\n", report.Restored.BackupTime.Local().Format(time.DateTime))
	}
	rows := [][]string{{"KIND", "NAME", "WHY", "REMOVE IT WITH"}}
	for _, o := range report.Orphans {
		rows = append(rows, []string{o.Kind, o.Name, o.Reason, o.RemoveCommand})
	}
	return writeTable(out, rows)
}

func writeManagementCluster(out io.Writer, state standalone.State, now time.Time) error {
	if !state.Running {
		_, err := fmt.Fprintf(out, "Management cluster: %s\n", state.Message)
		return err
	}
	how := "ready"
	switch {
	case state.Suspended:
		how = "suspended"
	case !state.Ready:
		how = "starting"
	case !state.Healthy:
		how = "not healthy"
	}
	if state.NoControllers {
		how += ", without controllers"
	}
	if !state.Since.IsZero() {
		how += ", running for " + age(now, state.Since)
	}
	fmt.Fprintf(out, "Management cluster: %s\n", how)
	if state.Message != "" {
		fmt.Fprintf(out, "  problem:    %s\n", state.Message)
	}
	if state.NoControllers {
		fmt.Fprintf(out, "  note:       no cluster is reconciled, and statuses may be outdated; to start the controllers: %s\n", restartCommand(standalone.State{Home: state.Home}))
	}
	lines := [][2]string{
		{"URL", state.URL}, {"kubeconfig", state.Kubeconfig}, {"data", state.Home}, {"service", state.Service}, {"id", state.ManagementClusterID},
		{"versions", fmt.Sprintf("Kubernetes %s, etcd %s", orDash(state.KubernetesVersion), orDash(state.EtcdVersion))},
	}
	if state.Database != nil {
		lines = append(lines, [2]string{"database", databaseText(*state.Database)})
	}
	lines = append(lines, [2]string{"disabled", strings.Join(state.Disabled, ", ")})
	if log := state.AuditLog; log != nil && log.Problem != "" {
		lines = append(lines, [2]string{"audit log", log.Path + " is not written: " + log.Problem})
	} else if log != nil {
		lines = append(lines, [2]string{"audit log", log.Path})
	}
	for _, line := range lines {
		if line[1] != "" {
			fmt.Fprintf(out, "  %-11s %s\n", line[0]+":", line[1])
		}
	}
	return writeProcesses(out, state.Processes, now)
}

func writeProcesses(out io.Writer, processes []standalone.Process, now time.Time) error {
	if len(processes) == 0 {
		return nil
	}
	fmt.Fprintln(out)
	rows := [][]string{{"PROCESS", "PID", "MEMORY", "RUNNING FOR", "RESTARTS"}}
	var total int64
	for _, p := range processes {
		since := age(now, p.Since)
		if !p.Running {
			since = "not running: " + p.LastExit
		} else if p.Suspended {
			since += ", suspended"
		}
		total += p.ResidentBytes
		rows = append(rows, []string{p.Name, fmt.Sprint(p.PID), mebibytes(p.ResidentBytes), since, fmt.Sprint(p.Restarts)})
	}
	return writeTable(out, append(rows, []string{"total", "", mebibytes(total)}))
}

func mebibytes(bytes int64) string {
	if bytes == 0 {
		return "-"
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

func databaseText(d localetcd.Database) string {
	return fmt.Sprintf("%.1f MiB, %.1f MiB of it in use, at most %d MiB", float64(d.SizeBytes)/(1<<20), float64(d.InUseBytes)/(1<<20), d.QuotaBytes>>20)
}
