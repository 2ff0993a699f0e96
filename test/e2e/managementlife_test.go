// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testhosts"
)

// earlierCommit is the version of Slipway that is updated, and earlierPageVersion the Kubernetes in its path to production.
const earlierCommit, earlierPageVersion = "9484a477", "v1.36.8"

// installation is a version of Slipway.
type installation struct{ program, checkout string }

func (i installation) nodeSources() string { return filepath.Join(i.checkout, "internal/nodeimage") }

// managementLife is the site of docs/start/production.md with a database.
type managementLife struct {
	hostCluster
	earlier, today installation
	// folder is the administrator's working directory, and safe the page's /mnt/safe.
	folder, safe string
	// metrics is the address in the flags of slipway up, and cache the folder of its bundles.
	metrics, cache string
	file           *clusterFile
	shop           shop
}

// TestManagementLife updates Slipway and then loses its machine, while the cluster on hosts serves an application.
func TestManagementLife(t *testing.T) {
	long.Case(t)
	skipUnlessEnabled(t)
	l := &managementLife{earlier: buildCommit(t, earlierCommit), today: installation{slipwayPath, repoRoot}, folder: t.TempDir(), safe: t.TempDir()}
	l.metrics = fmt.Sprint("127.0.0.1:", ports.Free(t))
	// The earlier program has to build its own bundle from its own sources, or the hosts would get today's agents.
	l.cache = cacheWithoutBundles(t)
	t.Setenv("SLIPWAY_CACHE", l.cache)
	slipwayPath = filepath.Join(t.TempDir(), "slipway")
	t.Cleanup(func() { slipwayPath = l.today.program })
	programs.WriteScript(t, slipwayPath, fmt.Sprintf(`SLIPWAY_SOURCE=%s exec %s "$@"`, shell.Quote(l.earlier.checkout), shell.Quote(l.earlier.program)))

	l.install(t)
	expectSame := l.w.markMachines(t)
	l.stage("update", l.testUpdate)
	l.stage("change after the update", l.testChangeInPlace)
	l.stage("loss", l.testLoss)
	l.waitForCluster(l.w.key, 3, 0).expectVoters(t, 3)
	expectSame(t)
}

// buildCommit builds a commit of this repository. Go's build cache keeps the linked program for later runs.
func buildCommit(t *testing.T, commit string) installation {
	built := installation{program: filepath.Join(t.TempDir(), "slipway"), checkout: t.TempDir()}
	unpack := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", `git -C "$0" archive "$1" | tar -x -C "$2"`, repoRoot, commit, built.checkout)
	if output, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack commit %s, for which a shallow clone needs git fetch --unshallow: %v\n%s", commit, err, output)
	}
	if err := programs.Build(built.program, filepath.Join(built.checkout, "cmd/slipway"), "-ldflags=-s -w -X main.version="+commit, "."); err != nil {
		t.Fatal(err)
	}
	return built
}

// section returns the text of a page from one heading up to another.
func (l *managementLife) section(of installation, page, from, until string) string {
	l.t.Helper()
	text, err := os.ReadFile(filepath.Join(of.checkout, page))
	l.must(err)
	_, rest, _ := strings.Cut(string(text), "\n## "+from)
	section, _, found := strings.Cut(rest, "\n## "+until)
	if !found {
		l.t.Fatalf("%s lacks the heading %q or %q", page, from, until)
	}
	return section
}

// enter runs commands in the administrator's folder.
func (l *managementLife) enter(commands ...string) {
	l.t.Helper()
	l.followText("```console\n"+strings.Join(commands, "\n")+"\n```", l.folder, "/mnt/safe", l.safe)
}

// install follows the earlier version's own manual, up to the backups of volumes.
func (l *managementLife) install(t *testing.T) {
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}, {Name: "server-3"}}
	l.hostPool = newHostPool(t, hosts...)
	l.mustSlipway("down") // the page starts it with its own flags
	replace := []string{
		"--key ~/.ssh/fleet", "--jump=none " + strings.Join(l.network.AddFlags(), " "),
		"10.0.0.100", l.network.VirtualIP(),
		"10.0.0.200-10.0.0.220", l.network.SecondVirtualIP(),
		"/mnt/safe", l.safe,
		"127.0.0.1:8080", l.metrics,
		earlierPageVersion, version,
	}
	for i, host := range hosts {
		replace = append(replace, fmt.Sprint("10.0.0.1", i+1), host.Address)
	}
	l.followText(l.section(l.earlier, "docs/start/production.md", "1. ", "7. "), l.folder, replace...)
	text, err := os.ReadFile(filepath.Join(l.folder, "prod.yaml"))
	l.must(err)
	l.file = &clusterFile{management: l.managementCluster, text: string(text)}
	l.w = l.waitForCluster(keyOf("prod"), 3, 0)
	l.shop = startShop(t, l.w)

	expectParts(t, l.mustSlipway("version"), earlierCommit)
	l.expectRunning(l.earlier)
	l.expectInstalledBy(l.earlier)
}

// expectRunning checks the program of the controllers, and waits until they have sent their agent to all hosts.
func (l *managementLife) expectRunning(want installation) {
	l.t.Helper()
	running, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", l.state().PID))
	l.must(err)
	program, err := filepath.EvalSymlinks(want.program)
	l.must(err)
	if running != program {
		l.t.Fatalf("the management cluster runs %s; want %s", running, program)
	}
	agent, err := parts.HostAgentPart(want.nodeSources()).Inputs()
	l.must(err)
	for _, host := range l.hosts {
		eventually(l.t, hostTimeout, fmt.Sprintf("%s has the agent %.12s", host.Name, agent), func() string {
			if output, err := host.Run(l.t.Context(), fmt.Sprintf("ls %[1]s*; test %[1]s -ef %[1]s.%.12[2]s", protocol.Program, agent)); err != nil {
				return fmt.Sprint(output, err)
			}
			return ""
		})
	}
}

// expectInstalledBy checks that the hosts are installed from a bundle of these sources.
func (l *managementLife) expectInstalledBy(want installation) {
	l.t.Helper()
	bundle, err := bundles.Find(l.cache, version, runtime.GOARCH)
	l.must(err)
	if other, err := nodeimage.HostAgentOutdated(buildenv.Options{Version: version, SourceDir: want.nodeSources()}, runtime.GOARCH); other || err != nil {
		l.t.Fatalf("the bundle has an agent of other sources: %v", err)
	}
	for _, host := range l.hosts {
		expectParts(l.t, l.on(host, "sha256sum /opt/slipway-host/slipway-host"), bundle.Agent.SHA256)
	}
}

// testUpdate follows the guide. A link takes the place of the package.
func (l *managementLife) testUpdate(t *testing.T) {
	expectUndisturbed := l.shop.watch(t)
	l.followText(l.section(l.today, "docs/guides/update-slipway.md", "Install the new version", "After the update"), l.folder,
		"```sh", "```console",
		"sudo apt install ./slipway_VERSION_amd64.deb", fmt.Sprintf("ln -sf %s %s", shell.Quote(l.today.program), shell.Quote(slipwayPath)),
		"slipway up --detach", "slipway up --detach --metrics-bind-address "+l.metrics)
	l.expectRunning(l.today)
	l.w.testSettled(t)
	l.enter("slipway host check", "slipway why cluster prod", "slipway restore --check before-update.age --key slipway.key")
	expectParts(t, l.file.apply("--wait=2m"), "Nothing to apply")
	expectUndisturbed(t)
}

func (l *managementLife) testChangeInPlace(t *testing.T) {
	l.file.addVariable("kubeletFlags", "{max-pods: 100}")
	logf(t, "%s", l.file.apply("--wait=9m"))
	l.w.awaitUpdated(t, "grep -qas max-pods=100 /proc/$(systemctl show -P MainPID kubelet)/cmdline")
	l.shop.expectRows(t)
}

// testLoss shortens the schedules first, so that they are due on the new machine without anybody's request.
func (l *managementLife) testLoss(t *testing.T) {
	const note, name = "written without a management cluster", "api.example.com"
	l.enter(`sed -i 's/schedule: .*/schedule: {every: 2m}/' snapshots.yaml volumes.yaml`, "slipway apply -f snapshots.yaml -f volumes.yaml --yes",
		"slipway backup /mnt/safe/backups/last.age")
	expectUndisturbed := l.shop.watch(t)
	l.loseMachine(t)
	l.w.mustKubectl(t, "", "exec", "notes-0", "--", "sh", "-c", "echo "+note+" >>/data/notes")
	l.shop.expectRows(t)

	restored := time.Now()
	report := l.mustSlipway("restore", filepath.Join(l.safe, "backups/last.age"), "--key", filepath.Join(l.folder, "slipway.key"))
	logf(t, "%s", report)
	expectParts(t, report, "slipway image build --hosts", "--metrics-bind-address "+l.metrics)
	for _, printed := range regexp.MustCompile(`(?m)^(?:  |Next: )(slipway .*)$`).FindAllStringSubmatch(report, -1) {
		l.enter(printed[1])
	}
	l.enter("slipway status")
	l.waitForCluster(l.w.key, 3, 0) // its client has the kubeconfig of the lost machine

	l.file.addVariable("certNames", "["+name+"]")
	logf(t, "%s", l.file.apply("--wait=9m"))
	for _, host := range l.hosts {
		l.w.mustKubectl(t, "", "get", "--raw=/version", "--server=https://"+host.Address+":6443", "--tls-server-name="+name)
	}
	l.enter("slipway snapshot verify prod --key slipway.key --from " + l.awaitSnapshot(restored))
	l.awaitVolumeBackup("default/"+shopClaim, restored)
	l.w.volume(t, "restore", "default/copy", "--from-claim", "default/data-notes-0", "--from", l.awaitVolumeBackup("default/data-notes-0", restored))
	node, folder := l.w.placeOf(t, "copy")
	expectParts(t, l.w.mustExec(t, node, "cat "+folder+"/notes"), note)
	expectUndisturbed(t)
}

// loseMachine leaves only the administrator's folder and /mnt/safe. Later commands have another data directory, and no bundles.
func (l *managementLife) loseMachine(t *testing.T) {
	l.must(syscall.Kill(l.state().PID, syscall.SIGKILL))
	l.mustSlipway("down") // etcd and the API server would have ended with the machine
	l.must(os.RemoveAll(l.home))
	l.must(os.Remove(l.foregroundLog()))
	l.home = newHome(t)
	l.leftovers = l.home
	l.must(os.RemoveAll(filepath.Join(l.cache, bundles.Folder)))
}

// awaitSnapshot returns the name of a snapshot that the schedule has saved since a time.
func (l *managementLife) awaitSnapshot(since time.Time) string {
	return awaitListed(l.managementCluster, "snapshot list prod", func(info snapshots.Info) bool {
		return info.Time.After(since) && info.Reason == snapshots.OnSchedule
	}).Name
}

// awaitVolumeBackup returns the ID of a claim's backup since a time.
func (l *managementLife) awaitVolumeBackup(claim string, since time.Time) string {
	return awaitListed(l.managementCluster, "volume backups prod", func(backup volumetasks.Backup) bool {
		return backup.Time.After(since) && backup.Claim == claim
	}).ID[:8]
}

// awaitListed repeats a command until it lists a matching entry.
func awaitListed[T any](m *managementCluster, command string, matches func(T) bool) (entry T) {
	m.t.Helper()
	eventually(m.t, creationTimeout, command+" has a new entry", func() string {
		var list []T
		output := m.mustSlipway(strings.Fields(command + " -o json")...)
		m.must(json.Unmarshal([]byte(output), &list))
		at := slices.IndexFunc(list, matches)
		if at < 0 {
			return output
		}
		entry = list[at]
		return ""
	})
	return entry
}
