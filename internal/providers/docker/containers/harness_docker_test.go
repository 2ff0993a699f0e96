// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Tests in files named _docker_test.go need a container engine and run only if SLIPWAY_TEST_DOCKER is set. They build
// their image from this machine's statically linked busybox and leave only that image behind.
const (
	dockerVariable = "SLIPWAY_TEST_DOCKER"
	testImage      = "localhost/slipway-test:3" // change the tag with the content, because an existing image is reused
)

// newTestClient returns a client for a new management cluster and deletes all its objects at the end of the test.
func newTestClient(t *testing.T) *Client {
	t.Helper()
	c := connectTestClient(t)
	importTestImage(t, c)
	return c
}

// connectTestClient is newTestClient for tests without containers.
func connectTestClient(t *testing.T) *Client {
	t.Helper()
	if os.Getenv(dockerVariable) == "" {
		t.Skipf("needs a container engine: set %s=1", dockerVariable)
	}
	c, err := New(t.Context(), Options{ManagementID: fmt.Sprintf("test-%d", time.Now().UnixNano())})
	if err != nil {
		t.Fatal(err)
	}
	c.isolated = c.engine.Name != enginePodman
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		c.removeAll(ctx, t)
		_ = c.Close()
	})
	return c
}

func (c *Client) removeAll(ctx context.Context, t *testing.T) {
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil {
		t.Errorf("clean up: %v", err)
		return
	}
	for _, item := range list.Items {
		if err := c.remove(ctx, item.ID); err != nil {
			t.Errorf("clean up: %v", err)
		}
	}
	volumes, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: c.ownLabel()})
	if err != nil {
		t.Errorf("clean up: %v", err)
		return
	}
	for _, item := range volumes.Items {
		if err := c.removeVolume(ctx, item.Name); err != nil {
			t.Errorf("clean up: %v", err)
		}
	}
	networks, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil {
		t.Errorf("clean up: %v", err)
		return
	}
	for _, item := range networks.Items {
		if err := c.removeNetwork(ctx, item.ID); err != nil {
			t.Errorf("clean up: %v", err)
		}
	}
}

// importTestImage builds an image with busybox, an init that waits, and a fake HAProxy that counts reloads and
// rejects configurations with the word "broken".
func importTestImage(t *testing.T, c *Client) {
	t.Helper()
	if image, err := c.Image(t.Context(), testImage); err != nil {
		t.Fatal(err)
	} else if image.Exists {
		return
	}
	binary, err := exec.LookPath("busybox")
	if err != nil {
		t.Fatal("needs a static busybox (Debian: apt-get install busybox-static)")
	}
	content, err := os.ReadFile(binary)
	if err != nil {
		t.Fatal(err)
	}
	const haproxy = `#!/bin/sh
if [ "$1" = -c ]; then
  grep -q broken "$3" && { echo "parsing [$3:1]: unknown keyword 'broken'" >&2; exit 1; }
  exit 0
fi
trap 'echo reloaded >> /reloads' HUP
trap 'exit 0' TERM
while :; do sleep 0.1; done
`
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	add := func(header tar.Header, content []byte) {
		header.Size = int64(len(content))
		if err := errors.Join(writer.WriteHeader(&header), write(writer, content)); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{"bin", "sbin", "etc", "tmp", "run", "var", "proc", "sys", "lib"} {
		add(tar.Header{Name: dir + "/", Typeflag: tar.TypeDir, Mode: 0o755}, nil)
	}
	add(tar.Header{Name: "bin/busybox", Typeflag: tar.TypeReg, Mode: 0o755}, content)
	for _, name := range []string{"sh", "cat", "echo", "grep", "sleep", "mount", "awk", "mkdir", "mv", "rm", "chmod", "chown", "dirname", "readlink", "stat", "id", "hostname", "ip", "nc", "ping", "find"} {
		add(tar.Header{Name: "bin/" + name, Typeflag: tar.TypeSymlink, Linkname: "busybox"}, nil)
	}
	add(tar.Header{Name: "sbin/init", Typeflag: tar.TypeReg, Mode: 0o755}, []byte("#!/bin/sh\ntrap 'exit 3' TERM\necho Reached target multi-user.target\necho booted\nwhile :; do sleep 0.1; done\n"))
	add(tar.Header{Name: "bin/haproxy", Typeflag: tar.TypeReg, Mode: 0o755}, []byte(haproxy))
	add(tar.Header{Name: "bin/start", Typeflag: tar.TypeReg, Mode: 0o755}, []byte("#!/bin/sh\n[ -e /usr/local/etc/haproxy/haproxy.cfg ] && exec haproxy\nexec /sbin/init\n"))
	add(tar.Header{Name: "etc/passwd", Typeflag: tar.TypeReg, Mode: 0o644}, []byte("root:x:0:0::/:/bin/sh\n"))
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	result, err := c.api.ImageImport(t.Context(), client.ImageImportSource{Source: &archive, SourceName: "-"}, testImage, client.ImageImportOptions{
		Changes: []string{`ENTRYPOINT ["/bin/start"]`},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer result.Close()
	if _, err := io.Copy(io.Discard, result); err != nil {
		t.Fatal(err)
	}
}

// foreignContainerConfig returns the configuration of another management cluster's container. Its label helps to find
// leftovers of killed tests.
func (c *Client) foreignContainerConfig() *container.Config {
	return &container.Config{Image: testImage, Labels: map[string]string{LabelManagementCluster: c.managementID + "-other"}}
}

func testSpec(name string) MachineSpec {
	return MachineSpec{
		Key: Key{Namespace: "default", Name: name}, Cluster: Key{Namespace: "default", Name: "demo"},
		OwnerUID: "uid-" + name, Role: RoleWorker, Image: testImage, FailureDomain: "fd1",
	}
}

func mustCreateMachine(t *testing.T, c *Client, spec MachineSpec) Machine {
	t.Helper()
	machine, err := c.CreateMachine(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	return machine
}

// pause pauses a container. On busy hosts with cgroup v1, runc may fail to freeze all processes in time, so pause
// retries.
func pause(t *testing.T, c *Client, id string) {
	t.Helper()
	for tries := 1; ; tries++ {
		_, err := c.api.ContainerPause(t.Context(), id, client.ContainerPauseOptions{})
		if err == nil {
			return
		}
		if tries == 20 || !strings.Contains(err.Error(), "unable to freeze") {
			t.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}
