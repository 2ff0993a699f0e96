// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/data/store"
)

// noKubelet is a drop-in of the user, which no repair removes.
const noKubelet = "/run/systemd/system/kubelet.service.d/99-test.conf"

// testNoKubelet saves and moves PostgreSQL while it runs on a host without a kubelet. It then restores both that backup and the data that
// this restore has replaced.
func (s shop) testNoKubelet(t *testing.T, p *hostPool) {
	folder := t.TempDir()
	p.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	p.applyVolumePolicy(`allowOutage: true, backups: {store: {folder: "` + folder + `"}, claims: [{match: default/data-db-*, consistency: Stop}]}`)
	defer p.mustKubectl("", "delete", "volumepolicy", "volumes")
	p.mustKubectl("", "wait", "cluster/demo", "--for=condition=VolumeBackupsCurrent", "--timeout=5m")
	s.expectRows(t)

	source, _ := s.placeOf(t, shopClaim)
	host := p.hosts[source]
	postgres := func() string { return p.on(host, "grep -lsx postgres /proc/[0-9]*/comm || true") }
	startKubelet := func() { p.on(host, "rm -f "+noKubelet+"; systemctl daemon-reload; systemctl start kubelet") }
	p.on(host, "mkdir -p "+filepath.Dir(noKubelet)+`; printf '[Service]\nExecStartPre=/bin/false\n' >`+noKubelet)
	defer startKubelet()
	p.on(host, "systemctl daemon-reload; systemctl stop kubelet")
	s.mustKubectl(t, "", "wait", "pod/db-0", "--for=condition=Ready=false", "--timeout=3m")
	var why, move string
	eventually(t, 2*time.Minute, "why offers the move", func() string {
		why = p.slipway("why", "cluster/demo").stdout
		if move = regexp.MustCompile(`slipway volume move default/.*`).FindString(why); move == "" {
			time.Sleep(time.Second)
			return why
		}
		return ""
	})
	logf(t, "%s", why)
	if strings.Contains(why, "volume restore") {
		t.Error("why offers a restore over data that can be read")
	}

	began, saved := time.Now(), s.volume(t, "backup", shopClaim)
	expectParts(t, saved, "Freeze instead of Stop", "writes paused")
	if postgres() == "" {
		t.Error("the backup has ended the database")
	}
	logf(t, "%s", p.mustSlipway(strings.Fields(move)[1:]...))
	if target, _ := s.placeOf(t, shopClaim); target == source || postgres() != "" {
		t.Errorf("the volume is on %s, and %s still has the processes %q", target, source, postgres())
	}
	startKubelet()
	s.expectRows(t)
	s.expectFolders(t, 1)

	restore := func(summary, before string) string {
		_, id, found := strings.Cut(summary, before)
		if !found {
			t.Fatalf("%q names no backup", summary)
		}
		return s.volume(t, "restore", shopClaim, "--from", id[:8], "--overwrite")
	}
	earlier := &soakClient{addresses: []string{s.client.address()}, http: s.client.http, writes: s.client.since(time.Time{})}
	earlier.giveUp(began, time.Now())
	replaced := time.Now()
	restored := restore(saved, shopClaim+" as ")
	eventually(t, 3*time.Minute, "the rows from before the backup exist", earlier.missingRows)
	restore(restored, "is in backup ")
	s.client.giveUp(replaced, time.Now())
	s.expectRows(t)
	s.expectFolders(t, 1)
}
