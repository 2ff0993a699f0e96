// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/access"
	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/encryption"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

// choosePorts checks all ports before any process uses them.
func (m *ManagementCluster) choosePorts() error {
	loopback := net.IPv4(127, 0, 0, 1)
	s := m.settings
	s.ListenAddress = m.listen.String()
	if m.options.APIServerPort != 0 {
		s.APIServerPort = m.options.APIServerPort
	}
	if m.options.EtcdPort != 0 {
		s.EtcdPort = m.options.EtcdPort
	}
	var err error
	if s.APIServerPort == 0 {
		if s.APIServerPort, err = ports.Choose(m.listen, m.home, s.EtcdPort); err != nil {
			return err
		}
	} else if err := ports.Check(m.listen, s.APIServerPort, ports.FlagAPIServerPort, portTimeout); err != nil {
		// Copied kubeconfigs contain the recorded port, so only the user may change it.
		return err
	}
	if s.EtcdPort != 0 {
		err = ports.Check(loopback, s.EtcdPort, ports.FlagEtcdPort, portTimeout)
		if err != nil && m.options.EtcdPort != 0 {
			return err
		}
	}
	if s.EtcdPort == 0 || err != nil {
		if s.EtcdPort, err = ports.Choose(loopback, m.home, s.APIServerPort); err != nil {
			return err
		}
	}
	if s.APIServerPort == s.EtcdPort {
		return fmt.Errorf("etcd and kube-apiserver cannot both use port %d: choose another one with --%s", s.EtcdPort, ports.FlagEtcdPort)
	}
	if m.options.Webhook != nil {
		if err := m.listenForWebhook(&s); err != nil {
			return err
		}
	}
	if !m.options.NoControllers {
		s.ControllerFlags = m.options.ControllerFlags
	}
	if m.options.Disabled != nil {
		s.Disabled = m.options.Disabled
	}
	m.settings = s
	m.url = apiServerURL(m.listen, s.APIServerPort)
	return m.saveSettings()
}

func (m *ManagementCluster) ensureCredentials(context.Context) (string, error) {
	written, err := pki.Ensure(m.home, pki.CertificateSpecs(pki.APIServerHosts(m.listen)), time.Now(), true)
	if err != nil {
		return "", err
	}
	if _, err := encryption.Ensure(m.home); err != nil {
		return "", err
	}
	if err := m.ensureAuditPolicy(); err != nil {
		return "", err
	}
	if err := datadir.WriteFile(m.home.Path(datadir.AuthenticationFile), []byte(authenticationConfig), 0o600); err != nil {
		return "", err
	}
	// An abstract socket needs no file, and no other user can guess this name before it is in use.
	m.serviceSocket = "@slipway-" + rand.Text()
	if err := datadir.WriteFile(m.home.Path(datadir.EgressFile), fmt.Appendf(nil, egressConfig, m.serviceSocket), 0o600); err != nil {
		return "", err
	}
	if err := pki.WriteControllerManagerKubeconfig(m.home, m.url); err != nil {
		return "", err
	}
	if err := pki.WriteKubeconfig(m.home, m.url); err != nil {
		return "", err
	}
	if len(written) == 0 {
		return "", nil
	}
	return "new: " + strings.Join(written, ", "), nil
}

func (m *ManagementCluster) newChild(name string, arguments []string) (*supervisor.Child, error) {
	c, err := supervisor.NewChild(name, m.home, m.options.BinariesDir, arguments, m.options.Log, m.report.SetProcess)
	if err == nil {
		go c.Run()
	}
	return c, err
}

func (m *ManagementCluster) startEtcd(ctx context.Context) (string, error) {
	var err error
	if m.etcdChild, err = m.newChild(supervisor.EtcdName, localetcd.Arguments(m.settings.EtcdPort)); err != nil {
		return "", err
	}
	if m.etcd, err = localetcd.NewClient(m.home, m.settings.EtcdPort); err != nil {
		return "", err
	}
	if err := m.etcdChild.AwaitReady(ctx, startLimit(localetcd.ReadyTimeout), m.etcd.CheckReady); err != nil {
		return "", err
	}
	// Maintain etcd now, because there are no writes yet.
	if summary, err := m.etcd.Maintain(ctx); err != nil {
		m.options.Log.Error(err, "maintain etcd")
	} else if summary != "" {
		m.options.Log.Info("maintained etcd", "summary", summary)
	}
	status, _, err := m.etcd.ReadStatus(ctx)
	if err != nil {
		return "", err
	}
	if err := encryption.Check(ctx, m.home, m.etcd); err != nil {
		return "", err
	}
	encrypted, err := encryption.EncryptStoredObjects(ctx, m.home, m.etcd, m.settings.EncryptedResources, m.options.Log)
	if err != nil {
		if ctx.Err() != nil {
			return "", err
		}
		m.options.Log.Error(err, "encrypt the objects that an older slipway stored; the next start continues")
	}
	m.settings.EncryptedResources = append(m.settings.EncryptedResources, encrypted...)
	m.settings.EtcdVersion = status.Version
	return "v" + status.Version, m.saveSettings()
}

func (m *ManagementCluster) startAPIServer(ctx context.Context) (string, error) {
	// Record the new version only now, when it may write data. After an earlier failure, the old
	// version can still be started.
	m.settings.KubernetesVersion = m.kubernetesVersion
	err := m.saveSettings()
	if err != nil {
		return "", err
	}
	if err := m.runAPIServer(); err != nil {
		return "", err
	}
	m.prepareObjects()
	probe, err := newReadinessProbe(m.home, m.url)
	if err != nil {
		return "", err
	}
	if err := m.apiServerChild.AwaitReady(ctx, startLimit(apiServerReadyTimeout), probe.checkStarted); err != nil {
		return "", err
	}
	c, err := client.New(m.AdminConfig(), client.Options{})
	if err != nil {
		return "", fmt.Errorf("create client: %w", err)
	}
	// The API server creates kube-system shortly after it is ready.
	err = m.apiServerChild.AwaitReady(ctx, startLimit(time.Minute), func(ctx context.Context) error {
		var system corev1.Namespace
		if err := c.Get(ctx, client.ObjectKey{Name: "kube-system"}, &system); err != nil {
			return fmt.Errorf("read namespace kube-system: %w", err)
		}
		m.id = system.UID
		return nil
	})
	if err != nil {
		return "", err
	}
	m.settings.ManagementClusterID = string(m.id)
	if err := m.saveSettings(); err != nil {
		return "", err
	}
	m.report.SetCluster(string(m.id), m.url, m.settings)
	return m.settings.KubernetesVersion, nil
}

// runAPIServer connects kube-apiserver with the audit log, unless the user disabled that.
func (m *ManagementCluster) runAPIServer() (err error) {
	arguments := apiServerArguments(m.listen, m.settings.APIServerPort, m.settings.EtcdPort, m.url)
	if m.settings.AuditPolicy == auditlog.PolicyNone {
		m.apiServerChild, err = m.newChild(supervisor.APIServerName, arguments)
		return err
	}
	c, err := supervisor.NewChild(supervisor.APIServerName, m.home, m.options.BinariesDir, append(arguments, auditlog.Arguments...),
		m.options.Log, m.report.SetProcess)
	if err != nil {
		return err
	}
	path := m.home.LogPath(datadir.AuditLogName)
	m.report.SetAuditLog(datadir.AuditLogState{Path: path})
	c.Events = auditlog.NewWriter(m.home, c.Output, func(problem string) {
		m.report.SetAuditLog(datadir.AuditLogState{Path: path, Problem: problem})
		if problem == "" {
			m.options.Log.Info("the audit log is written again", "path", path)
			return
		}
		m.options.Log.Error(errors.New(problem), "the audit log is not written, and the management cluster continues without it", "path", path)
	})
	m.apiServerChild = c
	go c.Run()
	return nil
}

// prepareObjects builds the objects to install in the background, because the API server starts on one core.
func (m *ManagementCluster) prepareObjects() {
	facts := Facts{WebhookURL: webhookURL(m.settings.WebhookPort), Disabled: m.settings.Disabled}
	m.objects = sync.OnceValues(func() (objects []client.Object, err error) {
		if m.options.ObjectsFor != nil {
			if facts.CABundle, err = os.ReadFile(m.home.CertificatePath(pki.AuthorityFile)); err != nil {
				return nil, fmt.Errorf("load certificate authority: %w", err)
			}
			if objects, err = m.options.ObjectsFor(facts); err != nil {
				return nil, err
			}
		}
		return slices.Concat(objects, m.options.Objects, controllerManagerRoleBindings()), nil
	})
	go func(build func() ([]client.Object, error)) { _, _ = build() }(m.objects) // installObjects gets the result
}

// installObjects runs before the garbage collector starts, which looks for new kinds only every 30 seconds.
func (m *ManagementCluster) installObjects(ctx context.Context) (string, error) {
	if m.options.Webhook != nil {
		if err := m.startWebhook(); err != nil {
			return "", err
		}
	}
	objects, err := m.objects()
	m.objects = nil
	if err != nil {
		return "", err
	}
	if err := install.Objects(ctx, m.AdminConfig(), objects); err != nil {
		return "", err
	}
	return "", access.UpdateRoles(ctx, m.AdminConfig())
}

func (m *ManagementCluster) startControllerManager(ctx context.Context) (string, error) {
	var err error
	m.controllerManagerChild, err = m.newChild(supervisor.ControllerManagerName, controllerManagerArguments())
	if err != nil {
		return "", err
	}
	// It has no health endpoint, so wait only for its start.
	return "", m.controllerManagerChild.AwaitReady(ctx, time.Minute, func(context.Context) error {
		if !m.controllerManagerChild.Record().IsAlive() {
			return errors.New("not started yet")
		}
		return nil
	})
}
