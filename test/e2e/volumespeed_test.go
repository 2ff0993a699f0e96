// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// volumeShapes fill the current folder, and change a hundredth of it. The changes of the large file are scattered like a database's.
var volumeShapes = []struct{ name, fill, change string }{
	{
		"2GiB", `head -c 2G /dev/urandom >large`,
		`perl -e 'open F, "+<large"; open R, "</dev/urandom"; for (1..2622) { read R, $page, 8192; seek F, 8192 * int rand 262144, 0; print F $page }'`,
	},
	{
		"100000-files", `for n in $(seq 100); do mkdir $n; head -c 4000K /dev/urandom | split -b 4K -a 3 -d - $n/; done`,
		`for file in */?00; do echo changed >>$file; done`,
	},
}

// TestVolumeSpeed takes turns with rsync between two hosts. docs/development/benchmarks.md has the method.
func TestVolumeSpeed(t *testing.T) {
	long.Benchmark(t, "bench-volumes")
	a, b := &testhosts.Host{Name: "a"}, &testhosts.Host{Name: "b"}
	p := newHostPool(t, a, b)
	p.add(nil, a, b)
	p.mustSlipway(append([]string{"create", "cluster", "demo", "--kubernetes-version", version, "--wait=9m"}, p.flagsWithoutEndpoint(1)...)...)
	c := hostCluster{p, p.waitForCluster(keyOf("demo"), 1, 1)}
	key, err := os.ReadFile(p.network.KeyFile)
	p.must(err)
	for _, host := range p.hosts {
		p.on(host, "umask 077; echo '"+string(key)+"' >/root/key")
	}
	// A second claim would add its passes.
	c.w.startNotes(t, strings.Replace(notesManifest, "persistentVolumeClaim: {claimName: index}", "emptyDir: {}", 1))
	for _, shape := range volumeShapes {
		p.stage(shape.name, func(t *testing.T) {
			node, folder := c.w.placeOf(t, "notes")
			p.on(p.hosts[node], "cd "+folder+"; rm -rf ./*; "+shape.fill+"; sync -f .")
			figures := map[string][]float64{}
			for range 3 {
				for name, value := range c.measureMove(t, shape.change) {
					figures[name] = append(figures[name], value)
				}
			}
			for _, name := range slices.Sorted(maps.Keys(figures)) {
				t.Logf("%-18s median %6.2f of %.2f", name, slices.Sorted(slices.Values(figures[name]))[1], figures[name])
			}
			if slices.Max(figures["agent MiB"]) >= 256 {
				t.Error("the agent takes too much memory")
			}
		})
	}
}

// measureMove gives both programs two passes with a change between them. The times leave the change out.
func (c hostCluster) measureMove(t *testing.T, change string) map[string]float64 {
	node, folder := c.w.placeOf(t, "notes")
	source, target, figures := c.hosts[node], c.hosts[map[string]string{"a": "b", "b": "a"}[node]], map[string]float64{}
	timed := func(script string) float64 {
		began := time.Now()
		c.on(source, "cd "+folder+"; "+script)
		return time.Since(began).Seconds()
	}
	const ssh = "ssh -i /root/key -o StrictHostKeyChecking=no -o LogLevel=error"
	rsync := fmt.Sprintf(
		"rsync -aHAXS --inplace --delete --numeric-ids -e '%[1]s' --rsync-path='sudo rsync' ./ %[2]s:/var/lib/rsync; %[1]s %[2]s sync -f /var/lib",
		ssh, target.Login())
	figures["rsync first s"] = timed(rsync)
	timed(change)
	figures["rsync last s"] = timed(rsync)
	c.on(target, "rm -rf /var/lib/rsync; sync -f /var/lib")

	// The Pod does not end before the change, which the test makes when the Pod is asked to.
	timed("touch busy")
	began, ended := time.Now(), make(chan result, 1)
	go func() { ended <- c.slipway("volume", "move", "notes") }()
	changing, pod := 0.0, &corev1.Pod{}
	for ; len(ended) == 0; time.Sleep(200 * time.Millisecond) {
		figures["agent MiB"] = max(figures["agent MiB"], peakOfAgents())
		if changing == 0 && c.w.api.Get(t.Context(), keyOf("notes"), pod) == nil && pod.DeletionTimestamp != nil {
			changing = timed(change + "; rm busy")
		}
	}
	got := <-ended
	logf(t, "%s%s", got.stderr, got.stdout)
	figures["command s"] = time.Since(began).Seconds() - changing - 30 // for which the Pod must stay ready
	for _, found := range regexp.MustCompile(`(first pass|last pass|Pods ready) [^,]*(?:in|after) (\w[\w.]*s)`).FindAllStringSubmatch(got.stdout, -1) {
		took, err := time.ParseDuration(found[2])
		c.must(err)
		figures[found[1]+" s"] = took.Seconds()
	}
	if got.exitCode != 0 || figures["agent MiB"] == 0 {
		t.Fatalf("no move was measured: %s", got)
	}
	restart, rsyncTook := figures["Pods ready s"]-changing-figures["last pass s"], figures["rsync first s"]+figures["rsync last s"]
	figures["command / rsync"] = figures["command s"] / rsyncTook
	figures["no restart s"], figures["no restart / rsync"] = figures["command s"]-restart, (figures["command s"]-restart)/rsyncTook
	figures["last / first"] = figures["last pass s"] / figures["first pass s"]
	return figures
}

// peakOfAgents returns the highest resident memory of a running agent in MiB. The hosts are containers on this machine.
func peakOfAgents() (peak float64) {
	all, _ := filepath.Glob("/proc/[0-9]*/comm")
	for _, file := range all {
		if name, _ := os.ReadFile(file); bytes.HasPrefix(name, []byte("slipway-host.")) {
			status, _ := os.ReadFile(filepath.Dir(file) + "/status")
			_, line, _ := strings.Cut(string(status), "VmHWM:")
			var kib float64
			_, _ = fmt.Sscan(line, &kib) // the process may have ended
			peak = max(peak, kib/1024)
		}
	}
	return peak
}
