// SPDX-License-Identifier: Apache-2.0

package releases_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

const (
	fetchDirVariable = "SLIPWAY_TEST_FETCH_DIR"
	fetchURLVariable = "SLIPWAY_TEST_FETCH_URL"
)

// TestFetchProcess is the other process of TestFetchAfterKilledProcess.
func TestFetchProcess(t *testing.T) {
	dir := os.Getenv(fetchDirVariable)
	if dir == "" {
		t.Skip("another test starts this one in a process of its own")
	}
	client, err := releases.FromEnvironment(dir)
	if err != nil {
		t.Fatal(err)
	}
	client.Progress = func(_ string, done, _ int64) { fmt.Println("received", done) }
	if _, err := client.Fetch(t.Context(), releases.File{URL: os.Getenv(fetchURLVariable)}); err != nil {
		t.Fatal(err)
	}
}

// fetchProcess returns a command that downloads the file of a mirror into a directory.
func (s served) fetchProcess(dir string) *exec.Cmd {
	command := exec.Command(os.Args[0], "-test.run=^TestFetchProcess$")
	command.Env = append(os.Environ(), fetchDirVariable+"="+dir, fetchURLVariable+"="+s.file.URL,
		releases.MirrorEnvironment+"="+s.url, releases.ChecksumsEnvironment+"="+s.mirror.ChecksumsFile())
	return command
}

func TestFetchAfterKilledProcess(t *testing.T) {
	s := serve(t, mirrortest.Faults{StallAfter: programSize / 2})
	client := s.client(t)
	command := s.fetchProcess(client.Dir)
	output, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(output)
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "received") {
		t.Log(lines.Text())
	}
	if err := command.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = command.Wait()
	s.handler.SetFaults(mirrortest.Faults{})
	if _, err := client.Fetch(t.Context(), s.file); err != nil {
		t.Fatal(err)
	}
	if requests := s.handler.Requests(); !strings.Contains(requests[len(requests)-1], " bytes=") {
		t.Errorf("got requests %q, want the last one to continue the download", requests)
	}
}
