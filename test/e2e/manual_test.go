// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/manual"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/testhosts"
)

// follow runs the commands of a page in a folder. replace has pairs of a text in the page and its value in the test.
func (m *managementCluster) follow(page, folder string, replace ...string) {
	m.t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, page))
	m.must(err)
	manual.Reader{
		Folder:  folder,
		Env:     append(commandEnv(m.home), "PATH="+filepath.Dir(slipwayPath)+":"+binariesDir+":"+os.Getenv("PATH")),
		Replace: append(replace, "/home/you/.slipway", m.home, "/home/you", folder),
	}.Follow(m.t, string(text))
}

func TestTutorial(t *testing.T) {
	skipUnlessLongEnabled(t)
	newManagementCluster(t).follow("docs/start/tutorial.md", t.TempDir())
}

// TestProductionPath follows the page. TestSoak tests its promise that the cluster outlasts a server.
func TestProductionPath(t *testing.T) {
	skipUnlessLongEnabled(t)
	folder, storage := t.TempDir(), t.TempDir()
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}, {Name: "server-3"}}
	pool := newHostPool(t, hosts...)
	pool.mustSlipway("down") // the page starts it with its own flags
	pool.must(os.Symlink(filepath.Join(repoRoot, "deploy/monitoring/alerts.yaml"), filepath.Join(folder, "alerts.yaml")))
	replace := []string{
		"--key ~/.ssh/fleet", "--jump=none " + strings.Join(pool.network.AddFlags(), " "),
		"admin@", testhosts.User + "@",
		"10.0.0.100", pool.network.VirtualIP(),
		"10.0.0.200-10.0.0.220", pool.network.SecondVirtualIP(),
		"/mnt/safe", storage,
		"127.0.0.1:8080", fmt.Sprint("127.0.0.1:", ports.Free(t)),
		"127.0.0.1:9090", fmt.Sprint("127.0.0.1:", ports.Free(t)),
	}
	for i, host := range hosts {
		replace = append(replace, fmt.Sprint("10.0.0.1", i+1), host.Address)
	}
	pool.follow("docs/start/production.md", folder, replace...)

	w := pool.waitForCluster(keyOf("prod"), 3, 0)
	w.expectVersions(t, true, talkTo, talkTo, talkTo)
	w.expectVoters(t, 3)
}
