// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testimages"
)

// notesManifest has a Pod without a controller, with two claims.
const notesManifest = `
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: notes}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: index}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: notes, labels: {app: notes}}, spec: {
  tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}],
  containers: [{name: notes, image: "slipway.dev/busybox:v1", volumeMounts: [{name: notes, mountPath: /notes}, {name: index, mountPath: /index}],
    command: [sh, -c, "trap 'while [ -e /notes/busy ]; do sleep 0.1; done; echo stop | tee -a /notes/log /index/log; exit' TERM; sleep 9999 & wait"]}],
  volumes: [{name: notes, persistentVolumeClaim: {claimName: notes}}, {name: index, persistentVolumeClaim: {claimName: index}}]}}`

func (m *managementCluster) applyVolumePolicy(spec string) {
	m.t.Helper()
	m.mustSlipway("apply", "--yes", "-f",
		testimages.File(m.t, "{apiVersion: storage.slipway.dev/v1alpha1, kind: VolumePolicy, metadata: {name: volumes}, spec: {"+spec+"}}"))
}

func (w *workloadCluster) volume(t *testing.T, arguments ...string) string {
	t.Helper()
	summary := w.management.mustSlipway(slices.Concat([]string{"volume"}, arguments, []string{"--cluster", w.key.Name})...)
	logf(t, "%s", summary)
	return summary
}

// placeOf returns the Node and the folder of a claim.
func (w *workloadCluster) placeOf(t *testing.T, name string) (node, folder string) {
	t.Helper()
	claim, volume := &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}
	w.management.must(w.api.Get(t.Context(), keyOf(name), claim))
	w.management.must(w.api.Get(t.Context(), client.ObjectKey{Name: claim.Spec.VolumeName}, volume))
	return volumes.HostOf(volume), volumes.FolderOf(volume)
}

// expectFolders waits until the cluster has as many PersistentVolumes and folders as claims.
func (w *workloadCluster) expectFolders(t *testing.T, claims int) {
	t.Helper()
	eventually(t, 4*time.Minute, "no copy is left", func() string {
		all := w.kubectl("", "get", "persistentvolumes", "-o", "name").stdout
		for _, node := range w.nodes(t) {
			folders, _ := w.exec(t, node.Name, "ls --hide=lost+found /var/lib/slipway-volumes 2>/dev/null || true")
			all += " " + folders
		}
		if len(strings.Fields(all)) != 2*claims {
			time.Sleep(time.Second)
			return "there are: " + all
		}
		return ""
	})
}

func (w *workloadCluster) startNotes(t *testing.T, manifest string) {
	w.mustKubectl(t, manifest, "apply", "-f", "-")
	w.mustKubectl(t, "", "wait", "--for=condition=Ready", "pod/notes", "--timeout=4m")
}

// testVolumes moves, saves and restores the volumes of a Pod.
func (w *workloadCluster) testVolumes(t *testing.T) {
	m, folder := w.management, t.TempDir()
	m.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	m.applyVolumePolicy(`backups: {store: {folder: "` + folder + `"}, claims: [{match: "*/*", skip: true, consistency: Commands,
  commands: {before: [sh, -c, "echo before >>/notes/log"], after: [sh, -c, "echo after >>/notes/log"]}}]}`)
	defer m.mustKubectl("", "delete", "volumepolicy", "volumes")
	w.startNotes(t, notesManifest)
	source, _ := w.placeOf(t, "notes")
	m.expectRefusal(m.slipway("volume", "move", "notes", "--to", source), "has the volume already")
	w.volume(t, "move", "notes")
	w.volume(t, "backup", "notes")
	m.expectRefusal(m.slipway("volume", "restore", "notes"), "has data", "--overwrite")
	w.volume(t, "restore", "copy", "--from-claim", "notes")
	expectParts(t, w.volume(t, "drill"), "default/notes has passed", "1 changed", "Skipped default/index")
	m.expectOutput("volume backups "+w.key.Name, "default/notes", "Commands")
	for claim, want := range map[string]string{"notes": "stop before after", "index": "stop", "copy": "stop before"} {
		node, folder := w.placeOf(t, claim)
		if got, err := w.exec(t, node, "cat "+folder+"/log"); strings.Join(strings.Fields(got), " ") != want || claim != "copy" && node == source {
			t.Errorf("%s on %s has %q (%v); want %q, and not on %s", claim, node, got, err, want, source)
		}
	}
	w.expectFolders(t, 3)

	m.applyVolumePolicy(`backups: {store: {folder: "` + folder + `"}, claims: [{match: default/copy, skip: true}, {match: "*/*", consistency: Freeze}]}`)
	_, id, _ := strings.Cut(w.volume(t, "backup", "notes"), "default/notes as ") // the schedule may add a later one
	m.applyVolumePolicy(`backups: {store: {folder: "` + folder + `"}, claims: [{match: "*/*", skip: true}]}`)
	w.mustKubectl(t, "", "delete", "pod/notes", "pvc/notes", "pvc/index", "--timeout=2m")
	expectParts(t, w.volume(t, "restore", "notes", "--from", id[:8]), "default/index", "default/notes") // they were saved together
	w.expectFolders(t, 3)
}

// shop is the application of the soak, whose client writes all the time.
type shop struct {
	*workloadCluster
	client *soakClient
}

const shopClaim = "data-db-0"

func startShop(t *testing.T, w *workloadCluster) shop {
	m := w.management
	m.must(soakImage.Ensure(t.Context(), repoRoot))
	m.mustSlipway("image", "load", soakImage.String(), "--cluster", w.key.Name)
	for _, name := range []string{"db.yaml", "web.yaml"} {
		var text strings.Builder
		values := map[string]any{"Values": map[string]any{"image": soakImage, "databaseNode": "none", "revision": "r1"}}
		m.must(template.Must(template.ParseFiles("testdata/soak/templates/"+name)).Execute(&text, values))
		w.mustKubectl(t, text.String(), "apply", "-f", "-")
	}
	w.mustKubectl(t, "", "rollout", "status", "statefulset/db", "--timeout=4m")
	s := shop{w, startSoakClient(t, w.kubectl("", "get", "service", "web", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}").stdout)}
	s.expectRows(t)
	return s
}

func (s shop) expectRows(t *testing.T) {
	t.Helper()
	began := time.Now()
	eventually(t, 5*time.Minute, "the application writes", func() string { return s.client.problem(began) })
	eventually(t, reportTimeout, "every acknowledged row exists", s.client.missingRows)
}

// TestVolumeRollouts takes PostgreSQL on containers through an upgrade by replacement and a rotation, and restores it in another cluster.
func TestVolumeRollouts(t *testing.T) {
	long.Case(t)
	m, folder := startManagementCluster(t), t.TempDir()
	m.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", talkFrom, "--worker-machine-count", "1", "--wait=9m")
	s := startShop(t, m.waitForCluster(keyOf("demo"), 1, 1))
	m.expectRefusal(m.slipway("rotate", "authorities", "demo", "--dry-run"), shopClaim, "moveWithRollouts")
	m.applyVolumePolicy(`moveWithRollouts: true, allowOutage: true, backups: {store: {folder: "` + folder + `"}, claims: [{match: "*/*", consistency: Stop}]}`)
	m.mustKubectl("", "wait", "cluster/demo", "--for=condition=VolumeBackupsCurrent", "--timeout=5m")
	for _, line := range []string{"upgrade cluster demo --to " + talkTo, "rotate authorities demo"} {
		m.stage(strings.Fields(line)[0], func(t *testing.T) {
			before, _ := s.placeOf(t, shopClaim)
			began, got := time.Now(), m.slipway(strings.Fields(line+" --wait=20m")...)
			if logf(t, "%s\n%s", got, m.kubectl("", "get", "volumetasks").stdout); got.exitCode != 0 || !strings.Contains(got.stderr, " MiB; stops db-0") {
				t.Fatal("the command has failed, or has not named the bytes and the Pod")
			}
			s.workloadCluster = m.waitForCluster(s.key, 1, 1)
			if after, _ := s.placeOf(t, shopClaim); after == before {
				t.Errorf("the volume is still on %s", before)
			}
			s.expectRows(t)
			s.expectFolders(t, 1)
			outage, failed := s.client.figures(began)
			logf(t, "%d of %d writes have failed, for at most %s", failed, len(s.client.since(began)), outage)
		})
	}
	m.stage("other cluster", func(t *testing.T) {
		m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
		m.mustSlipway("create", "cluster", "next", "--kubernetes-version", talkTo, "--worker-machine-count", "0", "--wait=9m")
		next := m.waitForCluster(keyOf("next"), 1, 0)
		next.volume(t, "restore", shopClaim, "--from-cluster", "demo")
		node, folder := next.placeOf(t, shopClaim)
		if got, err := next.exec(t, node, "stat -c '%u %a' "+folder+"/15/PG_VERSION"); strings.TrimSpace(got) != "65534 600" {
			t.Errorf("the restored file has %q: %v", got, err)
		}
		m.mustSlipway("delete", "cluster", "next", "--wait=5m")
	})
}
