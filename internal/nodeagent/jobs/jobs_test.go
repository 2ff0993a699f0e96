// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

const volume = "/var/lib/kubelet/pods/1/volumes/disk"

func (h *testHost) record(request string) string {
	h.t.Helper()
	var output strings.Builder
	h.must(h.Record(strings.NewReader(request), &output))
	return strings.TrimSpace(output.String())
}

// bootstrap changes the host as a bootstrap and a running node do.
func (h *testHost) bootstrap() {
	h.record(`{"paths": ["/etc/hosts", "/etc/resolv.conf", "/srv/a/b", "/etc/kubernetes/kubelet.conf.d/10-slipway.conf"], "users": ["admin", "new"]}`)
	h.write(map[string]string{
		"/etc/hosts": "new\n", "/etc/resolv.conf": "new\n", "/srv/a/b": "", "/etc/default/kubelet": "", "/etc/cni/net.d/10-new.conflist": "",
		"/etc/passwd": h.tree.Text("/etc/passwd") + newAccount, "/etc/passwd-": "", "/home/new/.ssh/authorized_keys": "",
		apiServerManifest: "", "/var/lib/etcd/member/db": "", "/var/lib/cloud/sem/x": "", "/run/netns/cni-1": "", "/run/xtables.lock": "",
		"/var/log/slipway-audit/audit.log": "", shutdownDelayFile: "",
		"/etc/containerd/slipway-registries/active": "password", "/etc/containerd/conf.d/slipway-registries.toml": "password",
		volume + "/data": "precious", "/proc/sys/kernel/panic": "10\n",
		"/proc/self/mountinfo": h.tree.Text("/proc/self/mountinfo") + mountLine(volume) + mountLine("/run/netns/cni-1"),
	})
	h.must(os.MkdirAll(h.tree.At("/etc/ssl/certs"), 0o755))
	h.active[kubeletUnit] = true
	h.addProcess(20, binFolder+"/containerd-shim-runc-v2", "/machine/system.slice/containerd.service", "host")
	h.addProcess(21, "/pause", "/machine/kubepods.slice/a.scope", "pod")
}

func (h *testHost) ran(prefix string) bool {
	return slices.ContainsFunc(h.commands, func(c string) bool { return strings.HasPrefix(c, prefix) })
}

func TestInstall(t *testing.T) {
	h := newTestHost(t)
	h.write(map[string]string{"/sys/fs/selinux/enforce": "1"})
	h.must(h.Install())
	state := h.state()
	for path, want := range map[string]string{
		"active units":                           "map[containerd.service:true slipway-endpoint.service:true]",
		"/opt":                                   "drwxr-xr-x",
		"/usr/local/bin/kubectl":                 binFolder + "/kubectl",
		"/opt/cni/bin/ptp":                       "-rwxr-xr-x opt/slipway-host/cni/ptp",
		programFolder + "/snapshots/1/fs/server": "-rwxr-xr-x opt/slipway-host/bin/kubelet",
		wantsFolder + "/" + kubeletUnit:          unitFolder + "/" + kubeletUnit,
		"/etc/containerd/config.toml":            `sandbox = "opt/slipway-host/pause-image"`,
		"/proc/sys/net/ipv4/ip_forward":          "1",
	} {
		if !strings.Contains(state[path], want) {
			t.Errorf("%s is %q; want %q in it", path, state[path], want)
		}
	}
	if !h.isDone("install") || h.tree.Exists(uploadFolder+"/"+h.archive) || !h.ran("restorecon") || !h.ran("modprobe") {
		t.Errorf("want the marker, no upload, restorecon and modprobe; ran %q", h.commands)
	}
	if text := state["/etc/kubernetes/kubelet.conf.d/10-slipway.conf"]; strings.Contains(text, "failCgroupV1") {
		t.Errorf("cgroup v1 is allowed: %s", text)
	}
}

func TestContainerLeavesTheKernelAlone(t *testing.T) {
	h := newTestHost(t)
	h.setArchive(nodeArchive, `"container": true, "allowCgroupV1": true`)
	h.must(h.Install())
	if !strings.Contains(h.tree.Text("/etc/containerd/config.toml"), "restrict_oom_score_adj = true") || h.active[endpointUnit] ||
		!strings.Contains(h.tree.Text("/etc/kubernetes/kubelet.conf.d/10-slipway.conf"), "failCgroupV1: false") {
		t.Error("the configuration does not follow the settings")
	}
	h.bootstrap()
	h.must(h.Clean())
	if h.ran("modprobe") || h.ran("unload") || h.tree.Text("/proc/sys/kernel/panic") != "10\n" {
		t.Errorf("changed the shared kernel; ran %q", h.commands)
	}
}

func TestCleanRemovesOnlyANewAppArmorProfile(t *testing.T) {
	const loaded = "ping (enforce)\n" + appArmorProfile + " (enforce)\n"
	for before, want := range map[string]string{"ping (enforce)\n": appArmorProfile, loaded: ""} {
		h := newTestHost(t)
		h.write(map[string]string{appArmorFolder + "/profiles": before})
		h.must(h.Install())
		h.write(map[string]string{appArmorFolder + "/profiles": loaded})
		h.must(h.Clean())
		if got := h.tree.Text(appArmorFolder + "/.remove"); got != want {
			t.Errorf("with the profiles %q, removed %q; want %q", before, got, want)
		}
	}
}

func TestInstallKilledAtEachStep(t *testing.T) {
	whole := newTestHost(t)
	before := whole.state()
	whole.must(whole.Install())
	for n := 1; ; n++ {
		again, cleaned := newTestHost(t), newTestHost(t)
		if !again.killedAt(n, again.Install) {
			t.Logf("%d steps", n)
			return
		}
		if !again.tree.Exists(uploadFolder + "/" + again.archive) { // the controllers send it again
			again.write(map[string]string{uploadFolder + "/" + again.archive: cleaned.tree.Text(uploadFolder + "/" + again.archive)})
		}
		again.must(again.Install())
		again.expectState(whole.state(), "a second install")
		again.must(again.Clean())
		again.expectState(before, "clean after a second install")
		cleaned.killedAt(n, cleaned.Install)
		cleaned.must(cleaned.Clean())
		cleaned.expectState(before, "clean after a killed install")
	}
}

func TestCleanKilledAtEachStep(t *testing.T) {
	for n, wasKilled := 1, true; wasKilled; n++ {
		h := newTestHost(t)
		before := h.state()
		h.must(h.Install())
		h.bootstrap()
		wasKilled = h.killedAt(n, h.Clean)
		h.must(h.Clean())
		h.expectState(before, "a second clean")
		if !h.isDone("clean") || h.isDone("install") || h.ran("userdel admin") || h.ran("unload overlay") || !h.ran("unload br_netfilter") {
			t.Fatalf("step %d: markers %q, commands %q", n, h.tree.Glob(doneFolder+"/*"), h.commands)
		}
	}
}

func TestCleanKeepsTheAdministratorsChanges(t *testing.T) {
	h := newTestHost(t)
	h.must(h.Install())
	h.bootstrap()
	h.record(`{"paths": ["/etc"]}`)
	added := map[string]string{"/srv/notes": "", "/etc/notes": "", "/usr/local/bin/tool": "", "/run/netns/blue": "", "/var/lib/cloud/data/new": ""}
	h.write(added)
	h.addProcess(30, "/pause", "/machine/docker/1/kubepods.slice/a.scope", "other")
	h.addProcess(31, binFolder+"/containerd", "/machine/docker/1/system.slice", "other")
	h.must(h.Clean())
	added["/proc/30"], added["/proc/31"], added["/etc/kubernetes/later"] = "", "", ""
	h.write(map[string]string{"/etc/kubernetes/later": ""})
	h.must(h.Clean())
	for path := range added {
		if !h.tree.Exists(path) {
			t.Errorf("%s is gone", path)
		}
	}
}

func TestCleanRemovesOnlyAppendedText(t *testing.T) {
	h := newTestHost(t)
	h.write(map[string]string{"/etc/fstab": "ours\nold\n"})
	h.must(h.Install())
	h.record(`{"paths": ["/etc/fstab"], "appended": {"/etc/fstab": "b3Vycwo="}}`)
	h.write(map[string]string{"/etc/fstab": "ours\nold\nours\nlater\n", "/var/lib/etcd/default/db": "of another etcd"})
	h.must(h.Clean())
	if got := h.tree.Text("/etc/fstab"); got != "ours\nold\nlater\n" || !h.tree.Exists("/var/lib/etcd/default/db") {
		t.Errorf("/etc/fstab is %q, and /var/lib/etcd has %q", got, h.tree.Glob("/var/lib/etcd/*"))
	}
}

func TestCleanDoesNotDeleteInAVolume(t *testing.T) {
	h := newTestHost(t)
	before := h.state()
	h.must(h.Install())
	h.bootstrap()
	h.busy = volume
	h.expectError(h.Clean(), "clean", volume, "reboot")
	if h.tree.Text(volume+"/data") != "precious" {
		t.Fatal("the volume's data is gone")
	}
	h.busy = ""
	h.must(h.Clean())
	if h.expectState(before, "the second clean"); h.tree.Exists(errorFile) {
		t.Error("the old error is still there")
	}
}

func TestWithoutInstallNothingIsStopped(t *testing.T) {
	h := newTestHost(t)
	h.addProcess(21, "/pause", "/machine/kubepods.slice/a.scope", "pod")
	h.must(h.Stop())
	h.must(h.Clean())
	if len(h.commands) > 0 || !h.isDone("stop") || !h.isDone("clean") {
		t.Errorf("ran %q; markers %q", h.commands, h.tree.Glob(doneFolder+"/*"))
	}
}

func TestStopKeepsData(t *testing.T) {
	h := newTestHost(t)
	h.must(h.Install())
	h.bootstrap()
	h.must(h.Stop())
	h.must(h.Install())
	if len(h.active) > 0 || len(h.tree.Glob(wantsFolder+"/*")) != 1 || len(h.tree.Glob("/proc/2?")) > 0 || !h.tree.Exists("/var/lib/etcd/member/db") {
		t.Errorf("active %v, enabled %q, processes %q", h.active, h.tree.Glob(wantsFolder+"/*"), h.tree.Glob("/proc/2?"))
	}
}

func TestArchiveStaysInItsFolders(t *testing.T) {
	const up = "opt/slipway-host/bin/up"
	for name, entries := range map[string][]tar.Header{
		"other folder":   {{Name: "etc/passwd"}},
		"the agent":      {{Name: "opt/slipway-host/slipway-host"}},
		"similar name":   {{Name: "var/lib/containerd2/x"}},
		"dots":           {{Name: "opt/slipway-host/bin/../../../etc/x"}},
		"absolute":       {{Name: "/opt/slipway-host/bin/x"}},
		"hard link":      {{Name: up, Typeflag: tar.TypeLink, Linkname: "etc/passwd"}},
		"through a link": {{Name: up, Typeflag: tar.TypeSymlink, Linkname: "../../../etc"}, {Name: up + "/x"}},
		"not a file":     {{Name: up, Typeflag: tar.TypeFifo}},
		"twice the name": {{Name: "opt/slipway-host/bin/kubectl"}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newTestHost(t)
			before := h.state()
			h.setArchive(slices.Concat(nodeArchive, entries), `"container": false`)
			h.expectError(h.Install(), "install", entries[len(entries)-1].Name)
			h.must(h.Clean())
			h.expectState(before, "clean")
		})
	}
}

func TestInstallRefusesBeforeAnyChange(t *testing.T) {
	for words, spoil := range map[string]func(*testHost){
		"is damaged and was deleted": func(h *testHost) { h.write(map[string]string{uploadFolder + "/" + h.archive: "half"}) },
		"uploaded again":             func(h *testHost) { h.must(os.Remove(h.tree.At(uploadFolder + "/" + h.archive))) },
		"Free disk space":            func(h *testHost) { h.free = 100 },
		"of another containerd":      func(h *testHost) { h.write(map[string]string{storeFolder + "/meta.db": ""}) },
		"free IPv4 address":          func(h *testHost) { h.setArchive(nodeArchive, `"endpoint": {"address": "2001:db8::1", "port": 6443}`) },
		"settings.json":              func(h *testHost) { h.write(map[string]string{settingsFile: "{"}) },
	} {
		h := newTestHost(t)
		spoil(h)
		before := h.state()
		h.expectError(h.Install(), "install", words)
		if h.expectState(before, words); h.tree.Text(uploadFolder+"/"+h.archive) == "half" {
			t.Error("the damaged upload is still there")
		}
	}
}

func TestImportKilledAtEachStep(t *testing.T) {
	for n, wasKilled := 1, true; wasKilled; n++ {
		h := newTestHost(t)
		h.must(h.Install())
		sum := h.upload([]byte("images"))
		job := func() error { return h.Import(sum, "v1.37.3") }
		wasKilled = h.killedAt(n, job)
		h.must(job())
		if h.input != "images" || !h.isDone("images-v1.37.3") || h.tree.Exists(uploadFolder+"/"+sum) {
			t.Fatalf("step %d: ctr read %q; markers %q", n, h.input, h.tree.Glob(doneFolder+"/*"))
		}
		h.expectError(h.Import(sum, "/../../claim"), "none", "version")
	}
}

func TestRecordReportsAccountsOfBeforeTheClaim(t *testing.T) {
	h := newTestHost(t)
	h.must(h.Install())
	h.bootstrap()
	if got := h.record(`{"users": ["new", "admin", "ldap"]}`); got != `{"existingUsers":["admin","ldap"]}` {
		t.Errorf("printed %s", got)
	}
	if got := h.record(`{}`); got != `{"existingUsers":[]}` {
		t.Errorf("printed %s", got)
	}
	for _, request := range []string{`{"paths": ["etc/x"]}`, `{"paths": ["/x/.."]}`, `{"users": ["-r"]}`, `{"users": ["../etc"]}`, ``} {
		if h.Record(strings.NewReader(request), io.Discard) == nil {
			t.Errorf("accepted %s", request)
		}
	}
}

func TestHandoverWithoutEndpoint(t *testing.T) {
	h := newTestHost(t)
	h.setArchive(nodeArchive, `"container": false`)
	h.must(h.Install())
	h.bootstrap()
	h.addProcess(40, "kube-apiserver", "/machine/kubepods.slice/b.scope", "host")
	h.addProcess(41, "kube-apiserver", "/machine/kubepods.slice/c.scope", "pod")
	h.addProcess(42, "kube-apiserver", "/machine/system.slice/slipway@ann.service", "host")
	h.killedAt(2, h.Handover)
	h.must(h.Handover())
	if !h.ran("kill 15 40") || h.ran("kill 9") || !h.tree.Exists("/proc/41") || !h.tree.Exists("/proc/42") ||
		h.tree.Exists(apiServerManifest) || !h.isDone("handover") {
		t.Errorf("ran %q; manifests %q", h.commands, h.tree.Glob("/etc/kubernetes/manifests/*"))
	}
}

// Only its checksum shows that this upload is wrong.
func TestOtherArchiveNeverGetsItsPlace(t *testing.T) {
	for n, wasKilled := 1, true; wasKilled; n++ {
		h := newTestHost(t)
		before, other := h.state(), h.tree.Text(uploadFolder+"/"+h.archive)
		h.setArchive(nodeArchive[1:], `"container": false`)
		h.write(map[string]string{uploadFolder + "/" + h.archive: other})
		wasKilled = h.killedAt(n, func() error {
			h.expectError(h.Install(), "install", "is damaged and was deleted")
			h.expectState(before, "the refusal")
			return nil
		})
		if h.tree.Exists(binFolder) || h.tree.Exists(storeFolder+"/snapshots") {
			t.Fatalf("step %d: files are installed without the check", n)
		}
		h.must(h.Clean())
		h.expectState(before, "clean")
	}
}
