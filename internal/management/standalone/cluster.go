// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

// Phases of a start, in order, as in Options.Progress and State.Phases. Callers add others with Report.
const (
	PhaseCredentials       = "credentials"
	PhaseEtcd              = "etcd"
	PhaseAPIServer         = "kube-apiserver"
	PhaseObjects           = "objects"
	PhaseControllerManager = "kube-controller-manager"
)

// Options configure a management cluster.
type Options struct {
	// Home is the data directory; the default is DefaultHome.
	Home string
	// BinariesDir contains etcd, kube-apiserver and kube-controller-manager.
	BinariesDir string
	// ListenAddress is the IP address of kube-apiserver. The default is the recorded one, else
	// 127.0.0.1. etcd always listens on loopback.
	ListenAddress string
	// APIServerPort and EtcdPort default to the recorded ports, else to free ones. A successful start
	// records the address and the ports.
	APIServerPort int
	EtcdPort      int
	// TakeOver continues with this copy of a data directory instead of the original or another copy;
	// see CopyError. It is also needed once after the files were restored from a copy. ReplacedClaims
	// are the claims of copies on other hosts.
	TakeOver       bool
	ReplacedClaims []string
	// AuditPolicy is the path of an audit policy, PolicyDefault or PolicyNone. A start records
	// it; the default is the recorded setting, else PolicyDefault.
	AuditPolicy string
	// Objects are installed before Start returns.
	Objects []client.Object
	// ObjectsFor returns further objects to install. Another goroutine calls it while the API server starts. Optional.
	ObjectsFor func(Facts) ([]client.Object, error)
	// Webhook returns a handler that the API server can call on loopback. The context ends when the
	// cluster begins to stop. Optional.
	Webhook func(ctx context.Context, admin *rest.Config) (http.Handler, error)
	// Disabled names the parts that the caller leaves out. A successful start records it; nil means
	// the recorded value.
	Disabled []string
	// NoControllers reports in State that the caller runs no controllers. Later starts do not keep it.
	NoControllers bool
	// ControllerFlags are recorded in the settings, unless NoControllers is set.
	ControllerFlags map[string]string
	// Log receives events after the start, such as the exit of a child process.
	Log logr.Logger
	// Progress is called at the start and the end of each phase, never concurrently. Optional.
	Progress func(phase string, done bool, detail string)
}

const (
	apiServerReadyTimeout = 3 * time.Minute
	portTimeout           = 3 * time.Second
)

// ManagementCluster is a running management cluster. This process supervises it.
type ManagementCluster struct {
	serviceSocket string

	options  Options
	home     datadir.Dir
	listen   net.IP
	settings datadir.Settings
	// previous are the settings before this start; nil after it has succeeded. See saveSettings.
	previous *datadir.Settings
	url      string
	id       types.UID
	// kubernetesVersion is the version of the binaries; settings has the version that wrote the data.
	kubernetesVersion string
	lock              *datadir.Lock
	report            *datadir.StateReporter
	// OwnPolicy is the content of the file in Options.AuditPolicy, if any.
	ownAuditPolicy []byte
	etcd           *localetcd.Client
	// objects waits for the objects to install; nil after their installation.
	objects func() ([]client.Object, error)

	etcdChild, apiServerChild, controllerManagerChild *supervisor.Child

	webhookListener net.Listener
	webhookServer   *http.Server
	// stopWebhookWatches ends the context of Options.Webhook.
	stopWebhookWatches context.CancelFunc

	stopHousekeeping context.CancelFunc
	housekeeping     sync.WaitGroup
	stopOnce         sync.Once
	stopError        error
}

// Start starts the management cluster of a data directory, and returns when Options.Objects are
// installed. It also recovers from a crash of the last run. The context limits only the start; the
// cluster runs until Stop.
//
// The error wraps ErrLocked if another process runs the cluster. After an error, no process is left.
func Start(ctx context.Context, options Options) (*ManagementCluster, error) {
	m, err := prepare(options)
	if err != nil {
		return nil, err
	}
	if m.lock, err = datadir.LockForCluster(ctx, m.home, datadir.LockTimeout); err != nil {
		return nil, err
	}
	if err = m.home.CheckNoUnfinishedRestore(); err == nil {
		err = m.home.RemoveTemporaryFiles()
	}
	if err != nil {
		m.lock.Release()
		return nil, err
	}
	if m.report, err = datadir.NewStateReporter(m.home, m.options.Progress); err != nil {
		m.lock.Release()
		return nil, err
	}
	if err := m.start(ctx); err != nil {
		m.report.SetError(err)
		cleanupCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		err = errors.Join(err, m.stopProcesses(cleanupCtx))
		m.report.Close()
		m.lock.Release()
		return nil, err
	}
	return m, nil
}

func prepare(options Options) (*ManagementCluster, error) {
	home, err := datadir.Open(options.Home)
	if err != nil {
		return nil, err
	}
	if err := home.Check(options.TakeOver); err != nil {
		return nil, err
	}
	if options.ListenAddress == "" {
		recorded, err := home.ReadSettings()
		if err != nil {
			return nil, err
		}
		options.ListenAddress = cmp.Or(recorded.ListenAddress, "127.0.0.1")
	}
	if err := ports.CheckAddress(options.ListenAddress, options.APIServerPort, options.EtcdPort); err != nil {
		return nil, err
	}
	if options.BinariesDir, err = filepath.Abs(options.BinariesDir); err != nil {
		return nil, fmt.Errorf("find the binaries: %w", err)
	}
	for _, name := range []string{supervisor.EtcdName, supervisor.APIServerName, supervisor.ControllerManagerName} {
		if _, err := exec.LookPath(filepath.Join(options.BinariesDir, name)); err != nil {
			return nil, fmt.Errorf("find %s: %w: build the binaries with slipway image binaries", name, err)
		}
	}
	if options.Log.GetSink() == nil {
		options.Log = logr.Discard()
	}
	auditPolicy, err := auditlog.ReadPolicy(options.AuditPolicy)
	if err != nil {
		return nil, err
	}
	if home, err = home.Create(); err != nil {
		return nil, err
	}
	if err := home.CheckFreeSpace(datadir.MinFreeBytes); err != nil {
		return nil, err
	}
	return &ManagementCluster{options: options, home: home, listen: net.ParseIP(options.ListenAddress), ownAuditPolicy: auditPolicy}, nil
}

func (m *ManagementCluster) start(ctx context.Context) error {
	leftovers, err := supervisor.StopLeftovers(m.home, 10*time.Second)
	if err != nil {
		return err
	}
	for _, l := range leftovers {
		m.options.Log.Info("stopped a process of an earlier run", "process", l.Name, "pid", l.PID)
	}
	if m.settings, err = m.home.ReadSettings(); err != nil {
		return err
	}
	m.previous = new(m.settings)
	if m.kubernetesVersion, err = supervisor.CheckVersions(ctx, m.settings, m.options.BinariesDir); err != nil {
		return err
	}
	if m.settings.EtcdVersion != "" {
		if err := localetcd.CheckDatabase(m.home); err != nil {
			return err
		}
	}
	if err := m.home.Migrate(datadir.Migrations, datadir.Format); err != nil {
		return err
	}
	if err := m.home.Claim(ctx, m.options.TakeOver, m.options.ReplacedClaims...); err != nil {
		return err
	}
	if err := m.choosePorts(); err != nil {
		return err
	}
	steps := []struct {
		phase string
		run   func(context.Context) (string, error)
	}{
		{PhaseCredentials, m.ensureCredentials},
		{PhaseEtcd, m.startEtcd},
		{PhaseAPIServer, m.startAPIServer},
		{PhaseObjects, m.installObjects},
		{PhaseControllerManager, m.startControllerManager},
	}
	for _, step := range steps {
		if err := m.report.SetPhase(step.phase, false, ""); err != nil {
			return err
		}
		detail, err := step.run(ctx)
		if err != nil {
			return err
		}
		if err := m.report.SetPhase(step.phase, true, detail); err != nil {
			return err
		}
	}
	m.previous = nil
	if err := m.saveSettings(); err != nil {
		return err
	}
	m.startHousekeeping()
	return nil
}

// ID returns the UID of the namespace kube-system, which identifies the management cluster permanently.
func (m *ManagementCluster) ID() string { return string(m.id) }

// Disabled returns Options.Disabled or its recorded value.
func (m *ManagementCluster) Disabled() []string { return m.settings.Disabled }

// KubeconfigPath returns the path of the administrator's kubeconfig.
func (m *ManagementCluster) KubeconfigPath() string { return m.home.KubeconfigPath() }

// AdminConfig connects as a member of system:masters.
func (m *ManagementCluster) AdminConfig() *rest.Config {
	return pki.RESTConfig(m.home, m.url, pki.AdminFile)
}

// ControllersConfig connects as ControllersUser.
func (m *ManagementCluster) ControllersConfig() *rest.Config {
	return withLongWatches(pki.RESTConfig(m.home, m.url, pki.ControllersFile))
}

// SecretMetadataConfig is for the watch of the Secrets' versions. RBAC cannot limit a watch to metadata, so ControllersUser has no such right.
func (m *ManagementCluster) SecretMetadataConfig() *rest.Config {
	return withLongWatches(m.AdminConfig())
}

// Report reports a phase of the caller, such as the start of the controllers.
func (m *ManagementCluster) Report(phase string, done bool, detail string) error {
	return m.report.SetPhase(phase, done, detail)
}

// MarkReady reports that slipway up has started everything. Detach and systemctl start then return.
func (m *ManagementCluster) MarkReady() error {
	return errors.Join(m.report.SetReady(m.options.NoControllers), notifyReady())
}

// Stop stops kube-controller-manager, kube-apiserver and etcd, in this order. It kills a process that
// does not end within 10 seconds, which loses no data. The caller stops its controllers before. It can
// be called twice.
func (m *ManagementCluster) Stop(ctx context.Context) error {
	m.stopOnce.Do(func() {
		m.stopError = m.stopProcesses(ctx)
		if m.stopError == nil {
			m.report.Remove()
		}
		m.report.Close()
		// Release the lock last, because the next start writes a state of its own.
		m.lock.Release()
	})
	return m.stopError
}

// stopProcesses keeps the lock.
func (m *ManagementCluster) stopProcesses(ctx context.Context) error {
	if m.stopHousekeeping != nil {
		m.stopHousekeeping()
		m.housekeeping.Wait()
	}
	if m.stopWebhookWatches != nil {
		m.stopWebhookWatches() // the API server waits for open watches
	}
	var problems []error
	for _, c := range []*supervisor.Child{m.controllerManagerChild, m.apiServerChild, m.etcdChild} {
		if c != nil {
			problems = append(problems, c.Stop(ctx))
		}
	}
	if m.etcd != nil {
		_ = m.etcd.Close()
	}
	if m.webhookServer != nil {
		_ = m.webhookServer.Close() // its only client has ended
	}
	if m.webhookListener != nil {
		_ = m.webhookListener.Close() // the server may have closed it
	}
	return errors.Join(problems...)
}

// CrashRecordPath returns the file in which the controllers record their reconciles.
func (m *ManagementCluster) CrashRecordPath() string { return m.home.Path(datadir.CrashRecordFile) }

// ImageStorePath returns the folder with the images that users have loaded into clusters. Backups leave it out, and a restore keeps it.
func (m *ManagementCluster) ImageStorePath() string { return m.home.Path(datadir.ImagesFolder) }

// StartProgram starts a process. The caller stops it before the management cluster.
func (m *ManagementCluster) StartProgram(options supervisor.ProgramOptions) (*supervisor.Program, error) {
	return supervisor.StartProgram(m.home, options, m.options.Log)
}

// ServiceSocket is the Unix socket on which the API server asks for its connections to Services, by HTTP CONNECT.
func (m *ManagementCluster) ServiceSocket() string { return m.serviceSocket }

// saveSettings records the settings. Until the start has succeeded, the file keeps the previous address, ports and
// disabled parts: a start without flags must not repeat a failure, also if the process is killed.
func (m *ManagementCluster) saveSettings() error {
	s := m.settings
	if p := m.previous; p != nil {
		s.ListenAddress, s.APIServerPort, s.EtcdPort, s.Disabled = p.ListenAddress, p.APIServerPort, p.EtcdPort, p.Disabled
	}
	return m.home.WriteSettings(s)
}
