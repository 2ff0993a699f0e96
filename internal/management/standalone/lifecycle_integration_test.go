// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"strings"
	"testing"

	"github.com/go-logr/logr/testr"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
)

// TestLifecycle runs one data directory three times, because each start takes seconds: new, after a stop, and from a backup.
// Each step also runs alone.
func TestLifecycle(t *testing.T) {
	t.Parallel()
	var phases []string
	m := startCluster(t, Options{Home: t.TempDir(), Objects: installedObjects(), Log: testr.New(t), Progress: func(phase string, done bool, _ string) {
		if done {
			phases = append(phases, phase)
		}
	}})
	if got := strings.Join(phases, " "); got != "credentials etcd kube-apiserver objects kube-controller-manager" {
		t.Errorf("phases: %s", got)
	}
	if err := clientOf(t, m).Create(t.Context(), secret("kept")); err != nil {
		t.Fatal(err)
	}
	step := func(name string, test func(*testing.T, *ManagementCluster)) {
		t.Run(name, func(t *testing.T) { test(t, m) })
	}
	step("Running", testRunningCluster)
	step("RepeatedInstallChangesNothing", testRepeatedInstallChangesNothing)
	step("GarbageCollectionAndNamespaceDeletion", testGarbageCollectionAndNamespaceDeletion)
	step("AuditLog", testAuditLog) // it gives the controllers all rights
	step("ChildIsRestarted", testChildIsRestarted)

	if err := m.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	step("Stopped", testStoppedCluster)
	step("WrongEncryptionKeyIsReported", testWrongEncryptionKeyIsReported)
	step("StartReportsCause", testStartReportsCause)

	blockAuditLog(t, m.home)
	leftover, port := startLeftoverEtcd(t, m), m.settings.EtcdPort
	m = startAgain(t, m, "")
	step("LeftoverChildIsStopped", func(t *testing.T, m *ManagementCluster) {
		if <-leftover; m.settings.EtcdPort != port {
			t.Errorf("etcd's port changed from %d to %d", port, m.settings.EtcdPort)
		}
	})
	step("KeepsDataAfterRestart", testDataIsKept)
	step("UnwritableAuditLog", testUnwritableAuditLog)

	kept, lost := restoreDeletedDirectory(t, m)
	m = startAgain(t, m, auditlog.PolicyNone)
	step("BackupAndRestore", func(t *testing.T, m *ManagementCluster) { testRestored(t, m, kept, lost) })
	step("WithoutAuditLog", testWithoutAuditLog)
	step("ScheduledBackups", testScheduledBackups)
	step("MaintainEtcd", testMaintainEtcd)
}

// startAgain starts the data directory of a stopped management cluster, which has to keep its ID and its address.
func startAgain(t *testing.T, stopped *ManagementCluster, auditPolicy string) *ManagementCluster {
	t.Helper()
	m := startCluster(t, Options{Home: string(stopped.home), Objects: installedObjects(), AuditPolicy: auditPolicy})
	if m.ID() != stopped.ID() || m.url != stopped.url {
		t.Errorf("ID %s at %s, want %s at %s", m.ID(), m.url, stopped.ID(), stopped.url)
	}
	return m
}
