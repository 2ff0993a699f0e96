// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// stopTimeout limits the graceful stop; package standalone kills slower processes.
const stopTimeout = 45 * time.Second

const phaseControllers = "controllers"

const (
	flagKubernetesVersion = "kubernetes-version"
	flagNoControllers     = "no-controllers"
	flagMetricsAddress    = "metrics-bind-address"
	flagProfilerAddress   = "profiler-address"
	flagRunawayLimit      = "runaway-limit"
)

// startReporter reports the phases of a start, without details on credentials.
func startReporter(p *progress) func(phase string, done bool, detail string) {
	tell := p.reporter(phaseTitles)
	return func(phase string, done bool, detail string) {
		if phase == standalone.PhaseCredentials {
			detail = ""
		}
		tell(phase, done, detail)
	}
}

// phaseTitles maps the phases of a start to titles.
var phaseTitles = map[string]string{
	standalone.PhaseCredentials:       "Preparing credentials",
	standalone.PhaseEtcd:              "Starting etcd",
	standalone.PhaseAPIServer:         "Starting the API server",
	standalone.PhaseObjects:           "Installing kinds and permissions",
	standalone.PhaseControllerManager: "Starting the garbage collector",
	phaseRestored:                     "Comparing clusters with the restored backup",
	phaseControllers:                  "Starting controllers",
}

type upFlags struct {
	detach            bool
	kubernetesVersion string
	from              buildFlags
	binaries          string
	listenAddress     string
	apiServerPort     int
	etcdPort          int
	home              string
	metricsAddress    string
	profiler          string
	runawayLimit      float64
	takeOver          bool
	auditPolicy       string
	replacedClaims    []string
	verbose           bool
	disable           []string
	noControllers     bool
	// given reports whether the user passed a flag.
	given func(name string) bool
}

func (t *tool) upCommand() *cobra.Command {
	var flags upFlags
	command := &cobra.Command{
		Use:   "up",
		Short: "Start a management cluster on this machine",
		Long: `Start a management cluster on this machine: etcd, kube-apiserver and all controllers. Its data is in
$SLIPWAY_HOME (default ~/.slipway); the next start continues with it, even after a crash. Without --detach it
runs until Ctrl-C.

Without --kubernetes-version, it uses the newest available patch release of the same minor version.

If you installed Slipway from a package, systemd can start it at boot: sudo systemctl enable --now
slipway@$USER`,
		Example: `  # until Ctrl-C
  slipway up

  # in the background; stop it with slipway down
  slipway up --detach
  export KUBECONFIG=~/.slipway/kubeconfig`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			err := t.up(command.Context(), flags)
			if err != nil && command.Context().Err() != nil && datadir.ServiceName() != "" {
				// After a failure, systemd would start the service again that slipway down has just stopped.
				t.reportError(command, err)
				return nil
			}
			return err
		},
	}
	flags.addFlags(command)
	return command
}

func (flags *upFlags) addFlags(command *cobra.Command) {
	f := command.Flags()
	flags.given = f.Changed
	f.BoolVar(&flags.detach, "detach", false, "run in the background, and return when it is ready")
	f.StringVar(&flags.listenAddress, ports.FlagListenAddress, "", "IP address of the API server; 0.0.0.0: all (default: the previous one, else 127.0.0.1)")
	f.IntVar(&flags.apiServerPort, ports.FlagAPIServerPort, 0, "port of the API server; 0: the previous one, or a free port")
	f.IntVar(&flags.etcdPort, ports.FlagEtcdPort, 0, "port of etcd; 0: the previous one, or a free port")
	addHomeFlag(command, &flags.home)
	f.BoolVar(&flags.takeOver, datadir.FlagTakeOver, false, "start from a copied data directory, and stop using the original")
	f.StringVar(&flags.auditPolicy, auditlog.FlagPolicy, "", "audit policy file of the API server, default, or none for no audit log (default: the previous one)")
	_ = command.MarkFlagFilename(auditlog.FlagPolicy, "yaml", "yml")
	flags.from.addSourceFlag(command)
	flags.from.addFlags(command)
	f.StringVar(&flags.binaries, "binaries", "", "directory with the binaries; for the background process")
	_ = f.MarkHidden("binaries")
	f.StringVar(&flags.metricsAddress, flagMetricsAddress, "0", "address for metrics, such as 127.0.0.1:8080; 0: disabled")
	addProfilerFlag(command, &flags.profiler)
	addRunawayLimitFlag(command, &flags.runawayLimit)
	addDisableFlag(command, &flags.disable, "the previous value")
	f.BoolVar(&flags.noControllers, flagNoControllers, false, "start only the API, to repair an object that crashes the controllers; not kept for later starts")
	f.BoolVarP(&flags.verbose, "verbose", "v", false, "print the controllers' log to standard error")
	addVersionFlag(command, &flags.kubernetesVersion)
	version := f.Lookup(flagKubernetesVersion)
	version.Usage, version.DefValue = "version of Kubernetes (default: that of the data, else "+operations.DefaultVersion+")", ""
}

// check normalizes the flags and rejects wrong ones, copies and foreign directories. It runs before the build, which
// takes minutes.
func (flags *upFlags) check() (err error) {
	if err := checkRunawayLimit(flags.runawayLimit); err != nil {
		return err
	}
	for _, name := range []string{flagMetricsAddress, flagProfilerAddress, flagRunawayLimit} {
		if flags.noControllers && flags.given(name) {
			return operations.UsageErrorf("--%s is for the controllers and has no effect with --%s; omit one of them", name, flagNoControllers)
		}
	}
	if flags.kubernetesVersion, err = operations.ParseKubernetesVersion(flags.kubernetesVersion); err != nil {
		return err
	}
	if flags.disable, err = parseDisabled(flags.disable); err != nil {
		return err
	}
	if err := ports.CheckAddress(flags.listenAddress, flags.apiServerPort, flags.etcdPort); err != nil {
		return err
	}
	if err := datadir.CheckHome(flags.home, flags.takeOver); err != nil {
		return err
	}
	return auditlog.CheckPolicy(flags.auditPolicy)
}

func (t *tool) up(ctx context.Context, flags upFlags) error {
	if err := flags.check(); err != nil {
		return err
	}
	if warning := ports.AddressWarning(flags.listenAddress); warning != "" {
		t.warnf("%s", warning)
	}
	version, versionGiven := flags.kubernetesVersion, flags.given(flagKubernetesVersion)
	other, err := otherOwner(ctx, flags.home)
	if err != nil {
		return err
	}
	if other != nil && !flags.takeOver {
		return other
	}
	if other != nil {
		flags.replacedClaims = []string{other.Claim}
	}
	recorded, err := datadir.RecordedVersion(flags.home)
	if err != nil {
		return err
	}
	note := ""
	if !versionGiven {
		buildable, _ := catalog.Versions(flags.from.source)
		version, note = chooseVersion(recorded, buildable)
	}
	if err := supervisor.CheckKubernetesVersion(recorded, version); err != nil {
		return err
	}
	flags.kubernetesVersion = version
	p := newProgress(t.err, t.now)
	if flags.detach {
		if runs, err := t.reportIfRunning(ctx, flags, p); runs || err != nil {
			return err
		}
	}
	// Build before detaching: the first build takes minutes, and only this process shows its progress.
	began := t.now()
	if flags.binaries == "" {
		options := flags.from.options(version, p)
		if minutes := parts.ExpectedMinutes(options, false); minutes > 0 {
			p.println("Kubernetes %s is not on this machine yet; getting it takes %s.", version, flags.from.expectedTime(minutes))
		}
		found, err := findBinaries(ctx, flags.home, options, versionGiven, p)
		if err != nil {
			p.failed()
			if ctx.Err() != nil {
				return withHint(ctx.Err(), "Run the same command again to continue")
			}
			return err
		}
		flags.binaries, flags.kubernetesVersion = found.dir, found.version
	}
	if note != "" && flags.kubernetesVersion == version {
		p.println("%s", note)
	}
	if flags.detach {
		return t.upDetached(ctx, flags, p, began)
	}
	return t.upForeground(ctx, flags, p, began)
}

// upDetached starts the management cluster in a background process.
func (t *tool) upDetached(ctx context.Context, flags upFlags, p *progress, began time.Time) error {
	state, err := standalone.Detach(ctx, standalone.Options{Home: flags.home, TakeOver: flags.takeOver, Progress: startReporter(p)}, detachedArguments(flags))
	if err != nil {
		p.failed()
		return err
	}
	p.println("The management cluster is ready after %s and runs in the background; stop it with: slipway down%s", phrase.Duration(t.now().Sub(began)), homeFlag(flags.home))
	if flags.verbose {
		p.println("The controllers' log is in %s.", state.LogPath())
	}
	t.printReady(ctx, flags, state.Kubeconfig, flags.kubernetesVersion)
	return nil
}

// detachedArguments returns the arguments of the background process. It logs its output.
func detachedArguments(flags upFlags) []string {
	arguments := []string{"up", "--verbose", "--kubernetes-version", flags.kubernetesVersion, "--binaries", flags.binaries,
		"--" + ports.FlagListenAddress, flags.listenAddress,
		"--" + ports.FlagAPIServerPort, strconv.Itoa(flags.apiServerPort),
		"--" + ports.FlagEtcdPort, strconv.Itoa(flags.etcdPort)}
	if flags.noControllers {
		arguments = append(arguments, "--"+flagNoControllers)
	} else {
		arguments = append(arguments, "--"+flagMetricsAddress, flags.metricsAddress, "--"+flagRunawayLimit, strconv.FormatFloat(flags.runawayLimit, 'g', -1, 64))
	}
	if flags.home != "" {
		arguments = append(arguments, "--home", flags.home)
	}
	if flags.profiler != "" {
		arguments = append(arguments, "--"+flagProfilerAddress, flags.profiler)
	}
	if flags.from.source != "" {
		arguments = append(arguments, "--source", flags.from.source)
	}
	if flags.auditPolicy != "" {
		arguments = append(arguments, "--"+auditlog.FlagPolicy, flags.auditPolicy)
	}
	if flags.disable != nil {
		arguments = append(arguments, "--disable", Disabled(flags.disable).flagValue())
	}
	if flags.takeOver {
		arguments = append(arguments, "--"+datadir.FlagTakeOver)
	}
	return arguments
}

// upForeground runs the management cluster in this process until the context ends.
func (t *tool) upForeground(ctx context.Context, flags upFlags, p *progress, began time.Time) (failure error) {
	level := slog.LevelError
	if flags.verbose {
		level = slog.LevelInfo
	}
	log := newLog(p, level)
	m, err := standalone.Start(ctx, standalone.Options{
		Home: flags.home, TakeOver: flags.takeOver, ReplacedClaims: flags.replacedClaims, BinariesDir: flags.binaries, Log: log.WithName("standalone"),
		ListenAddress: flags.listenAddress, APIServerPort: flags.apiServerPort, EtcdPort: flags.etcdPort, AuditPolicy: flags.auditPolicy,
		Progress: startReporter(p), Disabled: flags.disable, NoControllers: flags.noControllers, Webhook: newWebhookHandler,
		ControllerFlags: flags.controllerFlags(),
		ObjectsFor: func(facts standalone.Facts) ([]client.Object, error) {
			return t.wiring.InstalledObjects(Installation{Disabled: facts.Disabled, Conversion: &webhook.Endpoint{URL: facts.WebhookURL, CABundle: facts.CABundle}})
		},
	})
	if err != nil {
		p.failed()
		return ignoreCanceledStart(ctx, err)
	}
	defer func() {
		p.failed()
		p.start("Stopping (Ctrl-C kills it at once; no data is lost)")
		clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		if err := m.Stop(clean); err != nil {
			p.failed()
			failure = errors.Join(failure, err)
			return
		}
		p.done("")
	}()
	if err := t.compareRestored(ctx, flags.home, m); err != nil {
		return err
	}
	api, err := client.New(m.AdminConfig(), client.Options{})
	if err != nil {
		return err
	}
	defer t.runBackupSchedule(ctx, flags.home, api, log.WithName("backup"))()
	stopPrograms, err := runPrograms(ctx, flags.home, m, log.WithName("providers"))
	if err != nil {
		return err
	}
	defer stopPrograms()
	ready := func() {
		if err := m.MarkReady(); err != nil {
			log.Error(err, "record readiness")
		}
		if datadir.ServiceName() != "" {
			p.println("The management cluster is ready after %s.", phrase.Duration(t.now().Sub(began)))
			return
		}
		p.println("The management cluster is ready after %s and runs until Ctrl-C.", phrase.Duration(t.now().Sub(began)))
		t.printReady(ctx, flags, m.KubeconfigPath(), flags.kubernetesVersion)
	}
	// The programs of providers run in any case: without their webhooks, the API refuses changes of their objects.
	if flags.noControllers {
		ready()
		<-ctx.Done()
		return nil
	}
	return t.runUpControllers(ctx, flags, m, p, log, ready)
}

// runUpControllers runs the controllers until the context ends.
func (t *tool) runUpControllers(ctx context.Context, flags upFlags, m *standalone.ManagementCluster, p *progress, log logr.Logger, ready func()) error {
	if err := m.Report(phaseControllers, false, ""); err != nil {
		return err
	}
	engine, err := containerEngineOptions(flags.home, m.ID())
	if err != nil {
		return err
	}
	err = t.wiring.RunControllers(ctx, ControllerOptions{
		Config: m.ControllersConfig(), ManagementID: m.ID(), EngineRecord: engine.RecordPath, Claims: engine.Claims, Place: engine.Place, DefaultNetwork: true, RunawayLimit: flags.runawayLimit,
		CrashRecord: m.CrashRecordPath(), ImageStore: m.ImageStorePath(), InMemory: !Disabled(m.Disabled()).Has(PartMemory), Disabled: m.Disabled(),
		MetricsAddress: flags.metricsAddress, HealthAddress: "0", ProfilerAddress: flags.profiler, Log: log, SecretMetadata: m.SecretMetadataConfig(),
		Backups: &backups.Collector{Home: flags.home}, BuildCommand: machineimage.CommandFor, Terminal: func(text string) { p.println("%s", text) },
		Ready: func() {
			if err := m.Report(phaseControllers, true, ""); err != nil {
				log.Error(err, "record readiness")
			}
			ready()
		},
	})
	switch {
	case ctx.Err() != nil:
		return nil
	case err != nil:
		return fmt.Errorf("run controllers: %w", err)
	default:
		return fmt.Errorf("the controllers stopped without an error; see their log with: slipway up --verbose%s", homeFlag(flags.home))
	}
}

// ignoreCanceledStart drops errors that follow from an interruption.
func ignoreCanceledStart(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return context.Canceled
	}
	return err
}

// printReady prints the next steps for a management cluster with or without controllers.
func (t *tool) printReady(ctx context.Context, flags upFlags, kubeconfig, version string) {
	if !flags.noControllers {
		t.printNextSteps(ctx, flags.home, kubeconfig, version)
		return
	}
	t.printKubeconfigUse(kubeconfig, version)
	fmt.Fprintf(t.out, "\nNo controllers run. Correct or delete objects with kubectl; afterwards: %s\n", restartCommand(standalone.State{Home: flags.home}))
}

func (t *tool) printKubeconfigUse(kubeconfig, version string) {
	fmt.Fprintf(t.out, `
Kubeconfig: %s
To use it:  export KUBECONFIG=%s
`, kubeconfig, shell.Quote(kubeconfig))
	if _, err := exec.LookPath("kubectl"); err != nil {
		if binaries, built, _ := parts.BuiltBinaries(buildenv.Options{Version: version}); built {
			fmt.Fprintf(t.out, "kubectl:    export PATH=%s:$PATH\n", shell.Quote(binaries))
		}
	}
}

// printNextSteps prints how to use the management cluster.
func (t *tool) printNextSteps(ctx context.Context, home, kubeconfig, version string) {
	next := `create cluster demo --worker-machine-count 2 --wait
  slipway create cluster tryout --provider memory --wait    # without a container engine`
	disabled, _ := datadir.RecordedDisabled(home) // the start has just read the same file
	clusters := t.existingClusters(ctx, kubeconfig)
	if slices.ContainsFunc(clusters, func(c clusterv1.Cluster) bool { return c.Namespace == "default" && c.Name == "demo" }) {
		next = "describe cluster demo"
	} else if Disabled(disabled).Has(PartDocker) || Disabled(disabled).Has(PartMemory) {
		next = "provider list    # switched off: --disable=" + Disabled(disabled).flagValue()
	}
	t.printKubeconfigUse(kubeconfig, version)
	fmt.Fprintf(t.out, `
Try next:
  slipway %s
  slipway status%s
`, next, homeFlag(home))
	if paused := slices.DeleteFunc(clusters, func(c clusterv1.Cluster) bool { return operations.ResumeCommand(&c) == "" }); len(paused) > 0 {
		fmt.Fprintf(t.err, "\nWarning: Slipway does not reconcile %s; see: slipway status%s\n", phrase.Plural(len(paused), "paused cluster"), homeFlag(home))
	}
}

// existingClusters returns the Clusters of all namespaces, or none if the server answers slowly.
func (t *tool) existingClusters(ctx context.Context, kubeconfig string) []clusterv1.Cluster {
	asking, done := context.WithTimeout(ctx, 2*time.Second)
	defer done()
	clusters := &clusterv1.ClusterList{}
	if m, err := t.connect(asking, targetFlags{kubeconfig: kubeconfig}); err != nil || m.client.List(asking, clusters) != nil {
		return nil
	}
	return clusters.Items
}
