// SPDX-License-Identifier: Apache-2.0

// Package install tests the Debian package in an empty Debian, with the container engine of this machine: from the
// installation to a cluster, with official releases from a mirror, without a network, and with existing images. Then
// it does the same with the program from go install. Another test builds an image in a root without any other program.
package install

import (
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

const (
	// packageVariable contains the path of the .deb.
	packageVariable = "SLIPWAY_TEST_INSTALL"
	// binariesVariable contains a folder with compiled binaries, of which the mirror's archives are made. With "official" there is no mirror.
	binariesVariable = "SLIPWAY_TEST_INSTALL_BINARIES"
)

func TestInstalledPackage(t *testing.T) {
	deb := os.Getenv(packageVariable)
	if deb == "" {
		t.Skipf("creates containers: set %s to the path of the .deb, and %s", packageVariable, binariesVariable)
	}
	mounts := append(goMounts(t), filepath.Dir(deb)+":/packages:ro")
	mirror := newMirror(t)
	if mirror != nil {
		mounts = append(mounts, mirror.ChecksumsFile()+":/checksums.txt:ro")
	}
	m := newMachine(t, mounts...)
	stopMirror := m.useMirror(mirror)
	putImagesAside(t)
	m.root("apt-get update --quiet --quiet")
	m.root("apt-get install --quiet --quiet --yes --no-install-recommends ca-certificates /packages/" + filepath.Base(deb))
	m.user("slipway version")

	m.createCluster("with downloaded releases")
	m.user("du --summarize --block-size=1MB ~/.cache/slipway/*")
	m.removeCluster()

	// Without a name server and a mirror, only the cache and the package are left.
	stopMirror()
	m.environment = m.environment[:1]
	m.root("cp /etc/resolv.conf /root/ && echo nameserver 127.0.0.1 >/etc/resolv.conf")
	removeImages(t)
	m.createCluster("without a network")
	m.removeCluster()
	m.createCluster("with existing images")
	m.removeCluster()

	m.root("apt-get purge --quiet --quiet --yes slipway")
	if left := m.root("find / -xdev -path /proc -prune -o -path /go -prune -o -path '*slipway*' -not -path '/home/*' -not -path '/packages*' -print"); left != "" {
		t.Errorf("the package left files behind:\n%s", left)
	}

	m.root("cat /root/resolv.conf >/etc/resolv.conf")
	m.useMirror(mirror)
	removeImages(t)
	m.goInstall()
	m.createCluster("from go install")
	m.removeCluster()
}

// newMirror returns nil for the official hosts.
func newMirror(t *testing.T) *mirrortest.Mirror {
	t.Helper()
	if os.Getenv(binariesVariable) == "official" {
		return nil
	}
	mirror, err := mirrortest.New(t.TempDir())
	if err == nil {
		err = mirror.AddBuilt(os.Getenv(binariesVariable))
	}
	if err != nil {
		t.Fatal(err)
	}
	return mirror
}

func (m *machine) useMirror(mirror *mirrortest.Mirror) (stop func()) {
	m.environment = []string{"SLIPWAY_DOCKER_ISOLATED=true"}
	if mirror == nil {
		return func() {}
	}
	server := httptest.NewServer(mirrortest.Serve(mirror.Dir(), mirrortest.Faults{}))
	m.t.Cleanup(server.Close)
	m.environment = append(m.environment, "SLIPWAY_MIRROR="+server.URL, "SLIPWAY_CHECKSUMS=/checksums.txt")
	return server.Close
}

// createCluster creates a management cluster and a cluster, and measures the time.
func (m *machine) createCluster(how string) {
	m.t.Helper()
	began := time.Now()
	m.user("slipway up --detach")
	started := time.Since(began)
	id := m.managementID()
	m.t.Cleanup(func() { removeResources(m.t, id) })
	m.user("slipway create cluster one --worker-machine-count 2 --wait")
	took := time.Since(began)
	m.t.Logf("A cluster %s: %s, of which slipway up took %s", how, took.Round(time.Second), started.Round(time.Second))
	if nodes := m.user("slipway get kubeconfig one >one && $(slipway image binaries)/kubectl --kubeconfig one get nodes"); strings.Count(nodes, " Ready ") != 3 {
		m.t.Error("want three Ready nodes")
	}
}

// removeCluster removes the cluster, the management cluster and its data as a user does.
func (m *machine) removeCluster() {
	m.t.Helper()
	m.user("slipway delete cluster one --wait")
	id := m.managementID()
	if left := list(m.t, "container", "label=slipway.dev/management-cluster="+id); len(left) > 0 {
		m.t.Errorf("the deleted cluster left %d containers behind", len(left))
	}
	m.user("slipway reset --yes && test ! -e ~/.slipway")
}

func (m *machine) managementID() string {
	m.t.Helper()
	var status struct {
		ManagementCluster struct {
			ManagementClusterID string `json:"managementClusterID"`
		} `json:"managementCluster"`
	}
	text := m.user("slipway status --output json")
	if err := json.Unmarshal([]byte(text), &status); err != nil || status.ManagementCluster.ManagementClusterID == "" {
		m.t.Fatalf("slipway status reports no id of the management cluster: %v", err)
	}
	return status.ManagementCluster.ManagementClusterID
}

// removeResources removes the containers, volumes and networks of a management cluster.
func removeResources(t *testing.T, id string) {
	t.Helper()
	for _, one := range []struct{ kind, filter string }{
		{"container", "label=slipway.dev/management-cluster=" + id},
		{"volume", "label=slipway.dev/management-cluster=" + id},
		{"volume", "label=slipway.dev/owner-of=" + id},
		{"network", "label=slipway.dev/management-cluster=" + id},
	} {
		for _, name := range list(t, one.kind, one.filter) {
			arguments := []string{one.kind, "rm", "--force", name}
			if one.kind == "network" {
				arguments = []string{"network", "rm", name}
			}
			if output, err := docker(arguments...); err != nil {
				t.Errorf("remove %s %s: %v\n%s", one.kind, name, err, output)
			}
		}
	}
}

// list returns the ids of resources of the container engine.
func list(t *testing.T, kind, filter string) []string {
	t.Helper()
	arguments := []string{kind, "ls", "--quiet", "--filter", filter}
	if kind == "container" {
		arguments = append(arguments, "--all")
	}
	output, err := docker(arguments...)
	if err != nil {
		t.Errorf("list the engine's resources: %v\n%s", err, output)
	}
	return strings.Fields(output)
}
