// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"
)

// application appends numbered rows of random text to the file "rows" of its volume. The file "found" has the rows from before its
// start. It serves both at port 80 of the node.
const application = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: notes}
spec:
  selector: {matchLabels: {app: notes}}
  template:
    metadata: {labels: {app: notes}}
    spec:
      containers:
      - name: notes
        image: slipway.dev/busybox:v1
        workingDir: /data
        command:
        - sh
        - -ec
        - |
          trap 'exit 0' TERM
          touch rows; cp rows found; row=$(wc -l <rows)
          busybox httpd -p 8080
          while :; do row=$((row + 1)); echo "$row $RANDOM" >>rows; sleep 0.1; done
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: notes}
spec: {type: LoadBalancer, selector: {app: notes}, ports: [{port: 80, targetPort: 8080}]}`

// volumePolicy leaves the claims out of its schedule, so the test knows the time of the only backup.
const volumePolicy = `apiVersion: storage.slipway.dev/v1alpha1
kind: VolumePolicy
metadata: {name: volumes}
spec:
  backups:
    schedule: {every: 365d}
    store: {folder: %q}
    claims: [{match: "*/*", skip: true, consistency: Freeze}]`

const claim = "default/data-notes-0 --cluster prod"

func (s *server) startApplication() {
	s.write("notes.yaml", application)
	s.run(s.kubectl + " apply --validate=false -f notes.yaml")
	s.awaitStart()
}

// testFrozenBackup returns the rows from before and after the backup. The kernel's trace shows the pause, however short it is.
func (s *server) testFrozenBackup() (before, after string) {
	s.run("mkdir store && touch store/.slipway-snapshots")
	s.write("volumes.yaml", fmt.Sprintf(volumePolicy, s.folder+"/store"))
	s.run("slipway apply -f volumes.yaml --yes")
	identity := s.kubectl + " get pod notes-0 -o jsonpath='{.metadata.uid} {.status.containerStatuses[0].restartCount}'"
	pod := s.run(identity)
	s.machine.Run("echo 1 >/sys/kernel/tracing/events/cgroup/cgroup_notify_frozen/enable")

	before = s.awaitRowsAfter("")
	expect(s.t, s.run("slipway volume backup "+claim), "with the consistency Freeze", "writes paused for")
	after = s.awaitRowsAfter(s.awaitRowsAfter(before))

	// The hierarchy of cgroup v2 has the number 0.
	group := `root=0 .*pod` + strings.ReplaceAll(strings.Fields(pod)[0], "-", "_") + `\.slice`
	trace := s.machine.Run("grep cgroup_notify_frozen /sys/kernel/tracing/trace || true")
	if !regexp.MustCompile(group + ` val=1\n(.*\n)*.*` + group + ` val=0`).MatchString(trace) {
		s.t.Error("the kernel has not frozen and thawed the Pod's cgroup")
	}
	if s.run(identity) != pod {
		s.t.Error("the backup has restarted the application")
	}
	return before, after
}

// testRestore expects the rows of a moment between two others.
func (s *server) testRestore(before, after string) {
	expect(s.t, s.run("slipway volume restore "+claim+" --overwrite"), "Restored default/data-notes-0")
	found := s.awaitStart()
	s.t.Logf("%d rows before the backup, %d in it, %d after it", strings.Count(before, "\n"), strings.Count(found, "\n"), strings.Count(after, "\n"))
	if !continues(found, before) || !continues(after, found) {
		s.t.Errorf("the restored rows are\n%s\nThey must go beyond\n%s\nand be a start of\n%s", found, before, after)
	}
}

// awaitStart returns the rows that the application has found, when it has added one.
func (s *server) awaitStart() string {
	found := s.awaitFile("found", func(string) bool { return true })
	s.awaitRowsAfter(found)
	return found
}

// awaitRowsAfter returns all rows when the application has added one to these.
func (s *server) awaitRowsAfter(rows string) string {
	return s.awaitFile("rows", func(now string) bool { return continues(now, rows) })
}

func continues(later, earlier string) bool {
	return len(later) > len(earlier) && strings.HasPrefix(later, earlier)
}

// awaitFile asks the application's Service from outside, until it returns a file that fits.
func (s *server) awaitFile(name string, fits func(string) bool) string {
	s.t.Helper()
	node, _, _ := net.SplitHostPort(s.machine.Address)
	for began := time.Now(); ; time.Sleep(3 * time.Second) {
		text, err := download("http://" + node + "/" + name)
		if err == nil && fits(text) {
			s.t.Logf("the file %s has %d rows (%s)", name, strings.Count(text, "\n"), time.Since(began).Round(time.Second))
			return text
		}
		if time.Since(began) > patience {
			s.t.Fatalf("the application's file %s does not fit: %v\n%s", name, err, text)
		}
		s.meanwhile()
	}
}

// download uses no proxy.
func download(address string) (string, error) {
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(address)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the answer is %s", response.Status)
	}
	text, err := io.ReadAll(response.Body)
	return string(text), err
}
