// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
)

func TestReset(t *testing.T) {
	t.Parallel()
	u := newTestUser(t)
	u.binaries = programs.Binaries(t) // with fsync, because the test reads the files of a crash
	service, socket := u.startService()
	_ = socket.SetReadDeadline(time.Now().Add(eventually.Limit))
	if _, _, err := socket.ReadFrom(make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	u.expect(0, "create cluster tryout --provider memory")
	u.expect(1, "reset", "default/tryout", "pass --yes")
	createClusterWithoutHosts(u)
	testResetAfterCrash(u)

	u.environment = append(u.environment, "KUBECONFIG="+filepath.Join(u.folder, "elsewhere"))
	u.expect(0, "reset --dry-run --yes", "would refuse")
	refusal := u.expect(1, "reset --yes", "would orphan Cluster default/metal (HostCluster)")
	advice := regexp.MustCompile(`export (.*)\n.*slipway (delete .*)`).FindStringSubmatch(refusal)
	if advice == nil {
		t.Fatalf("no advice in:\n%s", refusal)
	}
	u.environment = append(u.environment, advice[1])
	u.expect(0, advice[2])

	u.expect(0, "reset --yes", "Removed the management cluster", "sudo systemctl disable --now slipway@alice")
	if err := service.Wait(); err != nil {
		t.Errorf("systemd would restart the service: %v", err)
	}
	if left, err := os.ReadDir(filepath.Join(u.folder, "home")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the data directory still has %v: %v", left, err)
	}
	u.expect(0, "reset", "Nothing to remove")
}

// createClusterWithoutHosts writes the object itself, because slipway create requires Hosts.
func createClusterWithoutHosts(u *testUser) {
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(u.folder, "home", "kubeconfig"))
	if err != nil {
		u.Fatal(err)
	}
	cluster := &clusterv1.Cluster{}
	cluster.Namespace, cluster.Name = "default", "metal"
	cluster.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.slipway.dev", Kind: "HostCluster", Name: "metal"}
	if err := newTestClient(u.T, config).Create(u.Context(), cluster); err != nil {
		u.Fatal(err)
	}
}

// testResetAfterCrash uses a copy of etcd's files as a kill leaves them, in a directory of a version that recorded no id.
func testResetAfterCrash(u *testUser) {
	state, old := u.state(), u.TempDir()
	etcd := state.Processes[1].PID
	if err := syscall.Kill(etcd, syscall.SIGSTOP); err != nil {
		u.Fatal(err)
	}
	eventually.True(u, "etcd is suspended", func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", etcd))
		return strings.Contains(string(stat), "(etcd) T")
	})
	if err := errors.Join(
		exec.Command("cp", "-r", "--sparse=always", filepath.Join(state.Home, "etcd"), filepath.Join(state.Home, "encryption.yaml"), old).Run(),
		syscall.Kill(etcd, syscall.SIGCONT), os.WriteFile(filepath.Join(old, "settings.json"), []byte(`{"etcdPort": 1}`), 0o600),
	); err != nil {
		u.Fatal(err)
	}
	contents, err := standalone.ReadContents(old)
	if err != nil {
		u.Fatal(err)
	}
	if id, err := contents.StoredID(u.Context()); err != nil || id != state.ManagementClusterID {
		u.Errorf("the id in etcd is %q, want %s: %v", id, state.ManagementClusterID, err)
	}
	u.expect(1, "reset --yes --home "+old, "would orphan Cluster default/metal", "slipway up --detach --home "+old)
	if text := u.expect(0, "reset --yes --orphan --home "+old, "Removed the management cluster"); strings.Contains(text, "no id") {
		u.Errorf("the containers would stay:\n%s", text)
	}
}
