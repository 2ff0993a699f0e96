// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/adoption"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

type controllersFlags struct {
	target         targetFlags
	leaderElect    bool
	share          bool
	namespace      string
	namespaces     []string
	dryRun         bool
	metricsAddress string
	profiler       string
	healthAddress  string
	install        bool
	defaultNetwork bool
	inMemory       bool
	runawayLimit   float64
	debug          bool
	disable        []string
	conversion     conversionFlags
}

func (t *tool) controllersCommand() *cobra.Command {
	var flags controllersFlags
	command := &cobra.Command{
		Use:   "controllers",
		Short: "Run the controllers for any Kubernetes cluster",
		Long: `Run the controllers of slipway up for an existing management cluster: that of a kubeconfig, or the one
in which this process runs as a pod. With leader election, one process works and the others wait; with
--share, they share the clusters. A management cluster of slipway up already runs its controllers.

The user needs the ClusterRole slipway-controllers, which --install creates. --install itself needs the
rights of an administrator. For a pod, use namespace kube-system and the ServiceAccount
slipway-controllers, which has the role.`,
		Example: `  # install kinds and permissions first, then run
  slipway controllers --kubeconfig management.kubeconfig --install

  # share the clusters among several processes: install once, then start each
  slipway controllers --kubeconfig management.kubeconfig --share --install
  slipway controllers --kubeconfig management.kubeconfig --share

  # on a cluster with other users: work in two namespaces, with rights in these only
  slipway controllers --kubeconfig management.kubeconfig --install --namespaces team-a,team-b

  # only log the planned writes
  slipway controllers --kubeconfig management.kubeconfig --dry-run`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error { return t.controllers(command.Context(), flags) },
	}
	flags.target.addClusterFlags(command)
	f := command.Flags()
	f.BoolVar(&flags.leaderElect, "leader-elect", true, "work only while holding the lease kube-system/slipway-controllers (with --namespace, slipway-controllers.<namespace>)")
	f.BoolVar(&flags.share, "share", false, "share the clusters with other processes that run with --share, instead of leader election")
	f.StringVarP(&flags.namespace, "namespace", "n", "", "reconcile the objects of one namespace only (default: all); do not combine with a process for all namespaces")
	f.StringSliceVar(&flags.namespaces, "namespaces", nil, "reconcile the objects of these namespaces only, such as team-a,team-b; the controllers need no rights in others")
	f.BoolVar(&flags.dryRun, "dry-run", false, "log planned writes without executing them")
	f.StringVar(&flags.metricsAddress, "metrics-bind-address", "0", "address for metrics, such as :8080; 0: disabled")
	addProfilerFlag(command, &flags.profiler)
	f.StringVar(&flags.healthAddress, "health-probe-bind-address", "0", "address for /healthz and /readyz, such as :8081; 0: disabled")
	f.BoolVar(&flags.install, "install", false, "install or update Slipway's kinds and permissions first; needs Kubernetes 1.34 or newer")
	f.BoolVar(&flags.defaultNetwork, "default-network", true, "keep the ConfigMap default-network in each namespace with Clusters")
	f.BoolVar(&flags.inMemory, "in-memory-clusters", false, "serve clusters in the memory of this process (DevCluster); everyone with the right to create them can open loopback ports and use its memory")
	addRunawayLimitFlag(command, &flags.runawayLimit)
	addDisableFlag(command, &flags.disable, noParts, PartCore)
	flags.conversion.addFlags(command)
	f.BoolVar(&flags.debug, "debug", false, "log debug messages")
	return command
}

func addProfilerFlag(command *cobra.Command, into *string) {
	command.Flags().StringVar(into, "profiler-address", "", "address for profiles, such as 127.0.0.1:6060; read them with: go tool pprof http://127.0.0.1:6060/debug/pprof/heap")
}

func addRunawayLimitFlag(command *cobra.Command, into *float64) {
	command.Flags().Float64Var(into, "runaway-limit", 1, "multiply the limits on how often controllers replace machines; 0: no limits")
}

func checkRunawayLimit(limit float64) error {
	if math.IsNaN(limit) || math.IsInf(limit, 0) || limit < 0 {
		return operations.UsageErrorf("--runaway-limit must be 0 or more, such as 3 for three times the limits")
	}
	return nil
}

func (t *tool) controllers(ctx context.Context, flags controllersFlags) error {
	installation, err := flags.check()
	if err != nil {
		return err
	}
	m, err := t.connectController(ctx, flags.target)
	if err != nil {
		return err
	}
	if m.id == "" {
		return fmt.Errorf("the user of the kubeconfig may not read namespace kube-system of %s, whose UID is the id of the management cluster; use one with the ClusterRole slipway-controllers", m.config.Host)
	}
	if err := flags.checkAlone(ctx, m, installation.Disabled); err != nil {
		return err
	}
	level := slog.LevelInfo
	if flags.debug {
		level = slog.LevelDebug
	}
	log := newLog(t.err, level)
	listener, err := flags.conversion.listen()
	if err != nil {
		return err
	}
	if flags.install {
		objects, err := t.wiring.InstalledObjects(installation)
		if err != nil {
			return err
		}
		if flags.share {
			objects = append(objects, t.wiring.SharingObjects()...)
		}
		if err := install.Objects(ctx, m.config, objects, m.withWarnings); err != nil {
			return err
		}
		log.Info("installed kinds and permissions", "objects", len(objects))
	} else if err := m.checkInstalled(); err != nil {
		return err
	}
	log.Info("starting controllers", "server", m.config.Host, "managementCluster", m.id)
	err = t.wiring.RunControllers(ctx, ControllerOptions{
		Config: m.config, ManagementID: m.id, Namespace: flags.namespace, Namespaces: flags.namespaces, CheckRights: true, LeaderElection: flags.leaderElect && !flags.dryRun && !flags.share, Share: flags.share, DryRun: flags.dryRun,
		DefaultNetwork: flags.defaultNetwork, InMemory: flags.inMemory, RunawayLimit: flags.runawayLimit,
		CrashRecord: flags.crashRecord(m.id), Disabled: installation.Disabled, ConversionListener: listener, ConversionURL: flags.conversion.url,
		MetricsAddress: flags.metricsAddress, HealthAddress: flags.healthAddress, ProfilerAddress: flags.profiler, Log: log,
		Ready: func() { log.Info("controllers are running") },
	})
	switch {
	case ctx.Err() != nil:
		return nil
	case err != nil:
		return fmt.Errorf("run controllers: %w", err)
	default:
		return errors.New("the controllers stopped without an error")
	}
}

// checkAlone returns an error if other controllers manage the same objects.
func (f *controllersFlags) checkAlone(ctx context.Context, m *managementCluster, disabled Disabled) error {
	if f.dryRun {
		return nil
	}
	if err := checkNoOtherControllers(ctx, m, kubeconfigHomes(f.target.kubeconfig)); err != nil || disabled.Has(PartCore) {
		return err
	}
	return adoption.CheckControllersMayRun(ctx, m.client)
}

// crashRecord returns a file that outlasts this process. The /dev/shm of a Pod outlasts its containers, and unlike an
// emptyDir it does not hinder the drain of the node.
func (f *controllersFlags) crashRecord(managementID string) string {
	if f.dryRun {
		return ""
	}
	directory := "/dev/shm"
	if _, err := os.Stat(directory); err != nil {
		directory = os.TempDir()
	}
	if slices.Contains(f.disable, PartCore) {
		managementID += "-providers" // the other controllers may run on the same machine
	}
	return filepath.Join(directory, fmt.Sprintf("slipway-reconciles-%d-%s%s", os.Geteuid(), managementID, url.PathEscape(f.namespace)))
}

// check validates the flags, and returns the installation that they describe.
func (f *controllersFlags) check() (Installation, error) {
	installation := Installation{Namespaces: f.namespaces}
	err := checkRunawayLimit(f.runawayLimit)
	if err != nil {
		return installation, err
	}
	if installation.Disabled, err = parseDisabled(f.disable, PartCore); err != nil {
		return installation, err
	}
	if installation.Conversion, err = f.conversion.endpoint(); err != nil {
		return installation, err
	}
	switch {
	case f.share && (f.dryRun || !f.leaderElect || f.namespace != ""):
		err = operations.UsageErrorf("--share needs all namespaces and its own coordination; omit --namespace, --dry-run and --leader-elect=false")
	case f.dryRun && f.install:
		err = operations.UsageErrorf("--install writes objects and --dry-run does not; use only one of them")
	case f.dryRun && installation.Conversion != nil:
		err = operations.UsageErrorf("--conversion-bind-address writes a certificate and --dry-run writes nothing; use only one of them")
	case f.inMemory && installation.Disabled.Has(PartMemory):
		err = operations.UsageErrorf("--in-memory-clusters needs the provider that --disable=memory switches off; use only one of them")
	case installation.Disabled.Has(PartCore) && (f.share || installation.Conversion != nil):
		err = operations.UsageErrorf("--disable=core runs only providers, in one process and in v1beta2; omit --share and --conversion-bind-address")
	case installation.Disabled.Has(PartCore) && installation.Disabled.Has(PartDocker) && installation.Disabled.Has(PartHosts) && !f.inMemory:
		err = operations.UsageErrorf("--disable leaves no controller; keep a provider, or add --in-memory-clusters")
	case installation.Disabled.Has(PartV1Beta1) && (!f.install || installation.Conversion == nil):
		err = operations.UsageErrorf("--disable=v1beta1 changes the CRDs, and objects that were written in that version still need their conversion; add --install and --conversion-bind-address")
	default:
		err = f.checkNamespaces()
	}
	return installation, err
}

// checkNamespaces validates --namespaces.
func (f controllersFlags) checkNamespaces() error {
	if len(f.namespaces) > 0 && (f.share || f.namespace != "") {
		return operations.UsageErrorf("--namespaces cannot be combined with --namespace and --share; one process works in these namespaces, and others stand by")
	}
	for i, name := range f.namespaces {
		if problems := validation.IsDNS1123Label(name); len(problems) > 0 {
			return operations.UsageErrorf("--namespaces: %q is not the name of a namespace: %s", name, problems[0])
		}
		if slices.Contains(f.namespaces[:i], name) {
			return operations.UsageErrorf("--namespaces: %s is given twice", name)
		}
	}
	return nil
}

// kubeconfigHomes returns the data directories in which slipway up may run on this machine: the default one, and the
// directories of the kubeconfigs, because slipway up --home writes its kubeconfig into the data directory.
func kubeconfigHomes(kubeconfig string) []string {
	var homes []string
	if home, err := datadir.DefaultHome(); err == nil { // a container may have no home directory
		homes = append(homes, home)
	}
	for _, path := range findKubeconfig(kubeconfig, os.Getenv(clientcmd.RecommendedConfigPathEnvVar), "").paths {
		homes = append(homes, filepath.Dir(path))
	}
	return homes
}

// checkNoOtherControllers returns an error if slipway up already runs controllers for this management cluster. Leader
// election cannot prevent that: slipway up takes no lease, which would delay its start after a crash.
func checkNoOtherControllers(ctx context.Context, m *managementCluster, homes []string) error {
	if state, found := findLocalState(ctx, m, homes); found && !state.NoControllers {
		return fmt.Errorf("slipway up already runs these controllers (process %d, data in %s); stop it first with: slipway down%s", state.PID, state.Home, homeFlag(state.Home))
	}
	return nil
}

// findLocalState returns the state of slipway up, if it runs this management cluster in one of the data directories.
func findLocalState(ctx context.Context, m *managementCluster, homes []string) (standalone.State, bool) {
	for _, home := range homes {
		if dir, err := datadir.Open(home); err == nil {
			if _, running := datadir.FindRunningCluster(dir); !running {
				continue // to explain that, Status would read the open files of all processes
			}
		}
		// Errors mean that the directory is not a data directory, so slipway up does not run in it.
		state, _ := standalone.Status(ctx, home)
		// Compare the id too: the URLs may differ for the same server.
		if state.Running && (state.URL == m.config.Host || (m.id != "" && state.ManagementClusterID == m.id)) {
			return state, true
		}
	}
	return standalone.State{}, false
}

// connectController also supports the in-cluster configuration of a pod.
func (t *tool) connectController(ctx context.Context, flags targetFlags) (*managementCluster, error) {
	if flags.kubeconfig == "" && os.Getenv(clientcmd.RecommendedConfigPathEnvVar) == "" {
		config, err := rest.InClusterConfig()
		if err == nil {
			if proxies.ForServer(config.Host) != nil {
				config.Proxy = proxies.Direct // no proxy reaches the Service of the API server
			}
			return connectTo(ctx, config, "the in-cluster configuration")
		}
		if !errors.Is(err, rest.ErrNotInCluster) {
			return nil, fmt.Errorf("load the in-cluster configuration: %w", err)
		}
	}
	return t.connect(ctx, flags)
}
