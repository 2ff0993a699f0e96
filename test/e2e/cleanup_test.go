// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	dockerclient "github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// engineResources are the names of a management cluster's resources in the container engine.
type engineResources struct{ containers, volumes, networks []string }

// String is empty if there are none.
func (r engineResources) String() string {
	var parts []string
	for kind, names := range map[string][]string{"containers": r.containers, "volumes": r.volumes, "networks": r.networks} {
		if len(names) > 0 {
			parts = append(parts, kind+" "+strings.Join(names, ", "))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, "; ")
}

// nameSet is a set of names. After Ctrl-C the cleanup uses it at the same time as the test.
type nameSet struct {
	mu    sync.Mutex
	names map[string]bool
}

func (s *nameSet) add(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]bool{}
	}
	s.names[name] = true
}

func (s *nameSet) has(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.names[name]
}

// listResources selects by label, and adds the unlabeled volumes that labeled containers were seen to use.
func (m *managementCluster) listResources(ctx context.Context) (engineResources, error) {
	var found engineResources
	labeled := dockerclient.Filters{}.Add("label", containers.LabelManagementCluster+"="+m.id)
	list, err := m.engine.ContainerList(ctx, dockerclient.ContainerListOptions{All: true, Filters: labeled})
	if err != nil {
		return found, fmt.Errorf("list containers: %w", err)
	}
	for _, item := range list.Items {
		found.containers = append(found.containers, strings.TrimPrefix(item.Names[0], "/"))
		for _, mount := range item.Mounts {
			if mount.Name != "" {
				m.volumes.add(mount.Name)
			}
		}
	}
	volumes, err := m.engine.VolumeList(ctx, dockerclient.VolumeListOptions{})
	if err != nil {
		return found, fmt.Errorf("list volumes: %w", err)
	}
	for _, item := range volumes.Items {
		if item.Labels[containers.LabelManagementCluster] == m.id || item.Labels[containers.LabelMovedFrom] == m.id || m.volumes.has(item.Name) {
			found.volumes = append(found.volumes, item.Name)
		}
	}
	networks, err := m.engine.NetworkList(ctx, dockerclient.NetworkListOptions{Filters: labeled})
	if err != nil {
		return found, fmt.Errorf("list networks: %w", err)
	}
	for _, item := range networks.Items {
		found.networks = append(found.networks, item.Name)
	}
	return found, nil
}

// recordVolumes records the volumes of all containers. Call it before a deletion, so that leftover volumes are found.
func (m *managementCluster) recordVolumes() engineResources {
	m.t.Helper()
	found, err := m.listResources(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	return found
}

// cleanUp removes the management cluster at the end of a test. Leftovers of a successful test are an error.
func (m *managementCluster) cleanUp() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*deletionTimeout)
	defer cancel()
	if m.t.Failed() {
		m.logDiagnostics()
	}
	if m.process != nil {
		_ = m.process.Process.Signal(syscall.SIGTERM)
		select {
		case <-m.exited:
		case <-time.After(reportTimeout):
			m.t.Error("slipway up did not end after SIGTERM")
		}
	}
	if m.id != "" && !m.t.Failed() {
		found, err := m.listResources(ctx)
		if text := found.String(); text != "" || err != nil {
			m.t.Errorf("left in the container engine: %s %v", text, err)
		}
	}
	if err := m.removeResources(); err != nil {
		m.t.Errorf("clean up: %v", err)
	}
	if found, err := m.listResources(ctx); m.id != "" && (found.String() != "" || err != nil) {
		m.t.Errorf("left by slipway reset: %s %v", found, err)
	}
	managementClusters.Delete(m)
}

// removeResources stops the management cluster, and removes its data and its resources in the container engine.
func (m *managementCluster) removeResources() error {
	ctx, cancel := context.WithTimeout(context.Background(), deletionTimeout)
	defer cancel()
	// A failed test can end during a move, in which a reset keeps the containers.
	movedFrom := dockerclient.Filters{}.Add("label", containers.LabelMovedFrom+"="+m.id)
	markers, err := m.engine.VolumeList(ctx, dockerclient.VolumeListOptions{Filters: movedFrom})
	errs := []error{err}
	for _, marker := range markers.Items {
		_, err := m.engine.VolumeRemove(ctx, marker.Name, dockerclient.VolumeRemoveOptions{Force: true})
		errs = append(errs, err)
	}
	reset := exec.CommandContext(ctx, slipwayPath, "reset", "--yes", "--orphan")
	reset.Env = commandEnv(m.leftovers)
	if output, err := reset.CombinedOutput(); err != nil {
		return errors.Join(append(errs, fmt.Errorf("slipway reset: %w\n%s", err, output))...)
	}
	return errors.Join(append(errs, os.RemoveAll(m.leftovers), os.RemoveAll(m.home), os.RemoveAll(m.foregroundLog()))...)
}

// homesFolder has an entry for each management cluster that runs. make clean resets those of killed tests.
func homesFolder(t *testing.T) string {
	t.Helper()
	folder := envOr("SLIPWAY_E2E_HOMES", filepath.Join(repoRoot, ".cache", "homes"))
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	return folder
}

// newHome is no temporary folder, because containers outlast a restart of the machine.
func newHome(t *testing.T) string {
	t.Helper()
	home, err := os.MkdirTemp(homesFolder(t), "")
	if err != nil {
		t.Fatal(err)
	}
	return home
}

// recordID writes a data directory for containers that have none: hosts, and the machines of controllers that run as Pods.
func recordID(t *testing.T, id string) (entry string) {
	t.Helper()
	entry = filepath.Join(homesFolder(t), id)
	settings := fmt.Appendf(nil, `{"managementClusterID": %q}`, id)
	if err := errors.Join(os.Mkdir(entry, 0o700), os.WriteFile(filepath.Join(entry, "settings.json"), settings, 0o600)); err != nil {
		t.Fatal(err)
	}
	return entry
}
