// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// The store is real. Only restic's snapshots are made up, which no code here decrypts.
func TestApplicationStartsBeforeItsRestore(t *testing.T) {
	w, hours := newWorld(t), 0
	j := &job{Operator: w.operator, Run: volumetasks.Run{Owner: plan.Ref{Namespace: demo.Namespace}, Record: w.record}}
	j.Spec.ClusterName, j.Spec.Claim = demo.Name, "shop/data"
	save := func(volume string) string {
		hours++
		id, content := madeUpSnapshot(hours)
		w.write(repositoryFolder+drafts+id, content)
		j.Record.Saved, j.Record.Volumes[0].Backup, j.Record.Volumes[0].Old.Name = time.Unix(int64(hours)*3600, 0), id, volume
		s, _, err := j.openRepositories(t.Context())
		w.must(err)
		_, err = j.list(t.Context(), s)
		w.must(err)
		return id
	}
	expect := func(restored, finding string) {
		t.Helper()
		b, _, err := j.findBackup(t.Context(), "shop/data", "")
		j.Unsettled = []volumes.Volume{{Name: "second", Claim: "shop/data"}, {Name: "other", Claim: "shop/unsaved"}}
		found := j.findEarlier(t.Context())
		if err != nil || b.ID != restored || len(found) != 2 || found["second"].Backup != fmt.Sprintf("%.8s", finding) || found["other"].Backup != "" {
			t.Errorf("a restore takes %.8s (%v), want %.8s; the survey finds %v", b.ID, err, restored, found)
		}
	}
	good := save("first")
	expect(good, good)
	empty := save("second")
	if expect(good, good); !strings.Contains(fmt.Sprint(j.result.Figures), "provisional") {
		t.Errorf("the summary has %q", j.result.Figures)
	}
	if b, _, err := j.findBackup(t.Context(), "shop/data", empty[:8]); err != nil || b.ID != empty {
		t.Errorf("--from finds %q: %v", b.ID, err)
	}
	j.Accepted = true
	expect(save("second"), "")
}

func madeUpSnapshot(number int) (id, content string) {
	content = fmt.Sprint("snapshot ", number)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(content))), content
}
