// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testcharts"
	"github.com/slipway-project/slipway/test/testimages"
)

const journalTemplate = `{{ range list "data" "log" }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ . }}, labels: {app: journal}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: journal}
spec:
  selector: {matchLabels: {app: journal}}
  template:
    metadata: {labels: {app: journal}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      containers:
      - {name: journal, image: "slipway.dev/busybox:v1", command: [sleep, "9999"], volumeMounts: [{name: data, mountPath: /data}, {name: log, mountPath: /log}]}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: log, persistentVolumeClaim: {claimName: log}}]
`

// journal is a chart with two claims in the namespace shop.
type journal struct {
	*workloadCluster
	proxy string
}

// TestVolumeRestores brings an application back after the loss of its namespace, of its data, and of its folders.
func TestVolumeRestores(t *testing.T) {
	long.Case(t)
	m, folder, repository := startManagementCluster(t), t.TempDir(), testcharts.Serve(t, testcharts.Options{})
	repository.Add(testcharts.Chart{"Chart.yaml": testcharts.Sample("1.0.0")["Chart.yaml"], "templates/journal.yaml": journalTemplate})
	m.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", version, "--worker-machine-count", "0", "--addons", "storage", "--wait=9m")
	l := journal{m.waitForCluster(keyOf("demo"), 1, 0), testimages.File(t, fmt.Sprintf(`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy,
  metadata: {name: journal}, spec: {clusterSelector: {}, repoURL: %q, chartName: sample, releaseName: journal, namespace: shop}}`, repository.URL))}
	m.mustSlipway("apply", "-f", l.proxy, "--yes", "--wait=4m")
	l.write(t, "saved")
	m.applyVolumePolicy(`backups: {store: {folder: "` + folder + `"}, claims: [{match: "*/*", consistency: Freeze}]}`)
	m.mustKubectl("", "wait", "cluster/demo", "--for=condition=VolumeBackupsCurrent", "--timeout=4m")
	l.volume(t, "backup", "shop/data", "--freeze")
	m.expectOutput("volume backups demo", "SAVED WITH", "Freeze")
	m.step("drill", func(t *testing.T) {
		expectParts(t, l.volume(t, "drill"), "shop/data has passed", "shop/log has passed", "1 equal")
		expectParts(t, l.volume(t, "prune"), "shop/data", "shop/log", "kept")
	})
	m.stage("namespace", l.testNamespace)
	m.stage("early start", l.testEarlyStart)
	m.stage("emptied", l.testEmptied)
	m.step("folders", l.testFolders)
	m.stage("one claim", l.testOneClaim)
	m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

func (l journal) in(t *testing.T, script string) (output string) {
	t.Helper()
	eventually(t, 3*time.Minute, "a Pod of the chart runs "+script, func() string {
		got := l.kubectl("", "exec", "-n", "shop", "deployment/journal", "--", "sh", "-c", script)
		if output = strings.Join(strings.Fields(got.stdout), " "); got.exitCode != 0 {
			time.Sleep(time.Second)
			return got.String()
		}
		return ""
	})
	return output
}

func (l journal) write(t *testing.T, word string) {
	l.in(t, "echo "+word+" | tee /data/rows /log/rows")
}

func (l journal) expect(t *testing.T, want string) {
	t.Helper()
	if got := l.in(t, "cat /data/rows /log/rows"); got != want {
		t.Errorf("the claims have %q; want %q", got, want)
	}
}

func (l journal) locate(t *testing.T, name string) (node, folder string) {
	claim, volume := &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}
	l.management.must(l.api.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, claim))
	l.management.must(l.api.Get(t.Context(), client.ObjectKey{Name: claim.Spec.VolumeName}, volume))
	return volumes.HostOf(volume), volumes.FolderOf(volume)
}

func (l journal) testNamespace(t *testing.T) {
	m := l.management
	m.mustKubectl("", "delete", "helmchartproxy", "journal", "--timeout=2m")
	l.mustKubectl(t, "", "delete", "namespace", "shop", "--timeout=3m")
	expectParts(t, l.volume(t, "restore", "--missing"), "No claim with a backup")
	m.expectRefusal(m.slipway("volume", "restore", "shop/*"), "pass --yes")
	expectParts(t, l.volume(t, "restore", "shop/*", "--yes"), "no claim", "Restored shop/data", "shop/log")
	expectParts(t, l.kubectl("", "get", "-n", "shop", "pvc/log", "-o", "yaml").stdout, "meta.helm.sh/release-name: journal", "managed-by: Helm", "app: journal")
	m.mustSlipway("apply", "-f", l.proxy, "--yes", "--wait=4m")
	l.expect(t, "saved saved")
	expectParts(t, l.volume(t, "restore", "shop/*", "--yes"), "Skipped shop/data", "shop/log", "the data is there")
}

// testEarlyStart installs the application before its restore, and then follows why.
func (l journal) testEarlyStart(t *testing.T) {
	m := l.management
	m.mustKubectl("", "delete", "helmchartproxy", "journal", "--timeout=2m")
	l.mustKubectl(t, "", "delete", "namespace", "shop", "--timeout=3m")
	m.mustSlipway("apply", "-f", l.proxy, "--yes")
	l.write(t, "empty")
	l.followRemedy(t, "has a new volume", func() { m.expectRefusal(m.slipway("volume", "restore", "shop/*", "--yes"), "is new", "--overwrite") })
}

// testEmptied takes the remedy after the application has written again.
func (l journal) testEmptied(t *testing.T) {
	l.volume(t, "backup", "shop/data")
	l.in(t, "rm /data/rows; mkdir /data/folder")
	expectParts(t, l.volume(t, "backup", "shop/data"), "provisional")
	l.write(t, "empty")
	l.followRemedy(t, "shop/data was emptied", func() {
		expectParts(t, l.volume(t, "restore", "shop/*", "--yes"), "Skipped shop/data", "shop/data was emptied", "--overwrite")
	})
}

func (l journal) followRemedy(t *testing.T, finding string, tryPattern func()) {
	m := l.management
	var remedy string
	eventually(t, reportTimeout, "why names the volume", func() string {
		got := m.slipway("why", "cluster/demo")
		remedy = regexp.MustCompile(`volume restore shop/\w+ .*--together`).FindString(got.stdout)
		if remedy == "" || !containsAll(strings.Join(strings.Fields(got.stdout), " "), []string{finding, "--accept-new-volume"}) {
			return got.String()
		}
		return ""
	})
	expectParts(t, l.volume(t, "backup", "shop/data"), "provisional")
	tryPattern()
	logf(t, "%s", m.mustSlipway(strings.Fields(remedy)...))
	l.expect(t, "saved saved")
	eventually(t, reportTimeout, "the finding ends", func() string {
		if got := m.slipway("why", "cluster/demo"); strings.Contains(got.stdout, "--accept-new-volume") {
			return got.String()
		}
		return ""
	})
}

func (l journal) testFolders(t *testing.T) {
	m := l.management
	l.volume(t, "backup", "shop/data")
	for _, claim := range []string{"data", "log"} {
		node, folder := l.locate(t, claim)
		_, err := l.exec(t, node, "rm -r "+folder)
		m.must(err)
	}
	l.mustKubectl(t, "", "delete", "-n", "shop", "pods", "--all")
	eventually(t, 4*time.Minute, "the list shows the missing folders", func() string {
		if list := m.mustSlipway("volume", "list", "demo"); strings.Count(list, "(folder missing)") != 2 {
			time.Sleep(2 * time.Second)
			return list
		}
		return ""
	})
	expectParts(t, l.volume(t, "restore", "--missing", "--yes"), "no folder", "Restored shop/data", "shop/log")
	l.expect(t, "saved saved")
}

func (l journal) testOneClaim(t *testing.T) {
	m := l.management
	node, old := l.locate(t, "data")
	id := strings.Fields(regexp.MustCompile(`shop/data +\w+ .* Freeze +pvc-`).FindString(m.mustSlipway("volume", "backups", "demo")))[1]
	l.write(t, "later")
	got := m.slipway("volume", "restore", "shop/data", "--from", id, "--overwrite")
	warning, _, _ := strings.Cut(got.stderr, "\n")
	_, advice, _ := strings.Cut(warning, "To restore all, run: slipway ")
	if logf(t, "%s", got); got.exitCode != 0 || !strings.Contains(warning, "saved together with log") {
		t.Fatal("the restore has failed, or its first line is no warning")
	}
	l.expect(t, "saved later")
	if rows, err := l.exec(t, node, "cat "+old+"/rows"); strings.TrimSpace(rows) != "later" {
		t.Errorf("the old data is %q: %v", rows, err)
	}
	logf(t, "%s", m.mustSlipway(strings.Fields(advice)...))
	l.expect(t, "saved saved")
}
