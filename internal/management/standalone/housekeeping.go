// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"os"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

const (
	etcdMaintenanceInterval = 10 * time.Minute
	renewalInterval         = 12 * time.Hour
	logRotationInterval     = time.Minute
)

// startHousekeeping starts the maintenance of a cluster that runs for months: it renews certificates,
// which etcd, kube-apiserver and client-go reload by themselves, frees space in etcd, and rotates the
// log of the background process.
func (m *ManagementCluster) startHousekeeping() {
	ctx, cancel := context.WithCancel(context.Background())
	m.stopHousekeeping = cancel
	runEvery := func(interval time.Duration, task string, run func(context.Context) error) {
		m.housekeeping.Go(func() {
			for process.Sleep(ctx, interval) == nil {
				runCtx, cancelRun := context.WithTimeout(ctx, 5*time.Minute)
				if err := run(runCtx); err != nil && ctx.Err() == nil {
					m.options.Log.Error(err, "housekeeping failed and is retried", "task", task, "in", interval.String())
				}
				cancelRun()
			}
		})
	}
	m.housekeeping.Go(func() { m.repeatInterruptedStarts(ctx) })
	runEvery(etcdMaintenanceInterval, "maintain etcd", func(ctx context.Context) error {
		summary, err := m.etcd.Maintain(ctx)
		if summary != "" {
			m.options.Log.Info("maintained etcd", "summary", summary)
		}
		return err
	})
	runEvery(renewalInterval, "renew certificates", func(context.Context) error { return m.renewCertificates(time.Now()) })
	if os.Getenv(datadir.DetachedVariable) != "" {
		runEvery(logRotationInterval, "rotate own log", func(context.Context) error {
			return logfile.CopyTruncate(m.home.LogPath(slipwayLogName), logfile.MaxBytes)
		})
	}
}

func (m *ManagementCluster) renewCertificates(now time.Time) error {
	written, err := pki.Ensure(m.home, pki.CertificateSpecs(pki.APIServerHosts(m.listen)), now, false)
	if err != nil {
		return err
	}
	if len(written) == 0 {
		return nil
	}
	m.options.Log.Info("renewed certificates", "files", written)
	return pki.WriteKubeconfig(m.home, m.url)
}

// repeatInterruptedStarts restarts kube-apiserver if etcd ends during its start. A step of that start does not repeat a failed
// read, so the server would stay unready for a minute, and then exit.
func (m *ManagementCluster) repeatInterruptedStarts(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.etcdChild.Exits:
		}
		if probe, err := newReadinessProbe(m.home, m.url); err != nil {
			m.options.Log.Error(err, "check whether kube-apiserver is starting")
		} else if probe.isStarting(ctx) {
			m.apiServerChild.Restart("killed by slipway, because etcd ended during its start")
		}
	}
}
