// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// history is the store of the claims shop/data and shop/wal, which are saved together, and whose retention keeps two backups.
type history struct {
	list  []Backup
	hours int
	// restored is the name of a volume that has got a backup.
	restored   string
	restoredAt time.Time
	// empty applies to the claim data.
	empty bool
}

func (h *history) save(data, wal string, accepted bool) {
	h.hours++
	record := Record{Saved: time.Unix(int64(h.hours)*3600, 0)}
	for _, pair := range [][2]string{{"data", data}, {"wal", wal}} {
		v := Volume{Backup: fmt.Sprint(pair[0], h.hours), Bytes: 40 << 20} // an empty database is not small
		v.Old.Name, v.Old.Spec.ClaimRef = pair[1], &corev1.ObjectReference{Namespace: "shop", Name: pair[0]}
		if pair[1] == h.restored {
			v.Old.Annotations = map[string]string{
				volumes.RestoredAnnotation: "1 " + h.restoredAt.Format(time.RFC3339), volumes.SwitchedAnnotation: "2100-01-01T00:00:00Z",
			}
		}
		if v.Files = new(int64(900)); h.empty && pair[0] == "data" {
			v.Files = new(int64(0))
		}
		record.Volumes = append(record.Volumes, v)
	}
	for _, saved := range BackupsOf(record, h.list, accepted) {
		h.list = slices.Insert(h.list, 0, saved)
		own := slices.DeleteFunc(slices.Clone(h.list), func(b Backup) bool { return b.Claim != saved.Claim })
		expired := Expired(own, saved, etcdv1.Retention{Newest: 2})
		h.list = slices.DeleteFunc(h.list, func(b Backup) bool { return slices.Contains(expired, b.ID) })
	}
}

func (h *history) expect(t *testing.T, want string) {
	t.Helper()
	data, _ := Default(h.list, "shop/data")
	wal, _ := Default(h.list, "shop/wal")
	_, isNew := LastGood(h.list, volumes.Volume{Name: "second", Claim: "shop/data", Restored: h.restored == "second", RestoredAt: h.restoredAt})
	if got := fmt.Sprintf("%s %s of %d, new: %t", data.ID, wal.ID, len(h.list), isNew); got != want || IsDoubtful(h.list, data) {
		t.Errorf("got %s, want %s; doubtful: %t", got, want, IsDoubtful(h.list, data))
	}
}

func TestNewVolumeDisplacesNoGoodBackup(t *testing.T) {
	for _, decision := range []string{"accept", "restore"} {
		h := &history{}
		h.save("first", "log", false)
		for range 5 {
			h.save("second", "log", false)
		}
		h.expect(t, "data1 wal1 of 6, new: true")
		if decision == "restore" {
			h.restored = "second"
			h.expect(t, "data1 wal1 of 6, new: false")
		}
		h.save("second", "log", decision == "accept")
		h.expect(t, "data7 wal7 of 5, new: false")
		for range 3 { // the decision outlasts its backup
			h.save("second", "log", false)
		}
		h.expect(t, "data10 wal10 of 5, new: false")
		if h.save("third", "log", false); !h.list[0].Provisional {
			t.Errorf("the decision to %s also covers a later volume", decision)
		}
	}
}

func TestEmptiedVolumeDisplacesNoGoodBackup(t *testing.T) {
	for _, decision := range []string{"accept", "restore"} {
		h := &history{restored: "second", empty: true}
		h.save("second", "log", false) // before its first use
		h.empty = false
		h.save("second", "log", false)
		h.expect(t, "data2 wal2 of 4, new: false")
		for i := range 5 { // the application writes again
			h.empty = i == 0
			h.save("second", "log", false)
			if got := EarlierOf(h.list, volumes.Volume{Name: "second", Claim: "shop/data"}); got.Backup != "data2" || !got.Emptied || !got.Together {
				t.Errorf("the note is %+v", got)
			}
		}
		h.expect(t, "data2 wal2 of 8, new: true")
		if decision == "restore" {
			h.restoredAt = h.list[0].Time.Add(time.Minute)
			h.expect(t, "data2 wal2 of 8, new: false")
		}
		for i := range 3 { // the decision outlasts its backup
			h.save("second", "log", decision == "accept" && i == 0)
		}
		h.expect(t, "data10 wal10 of 4, new: false")
		h.empty = true
		if h.save("second", "log", false); h.list[0].Provisional != (decision == "restore") {
			t.Errorf("after the decision to %s, the next empty backup is %+v", decision, h.list[0])
		}
	}
}

func TestBackupsOfEarlierVersionsRaiseNoFinding(t *testing.T) {
	list := []Backup{{ID: "2", Claim: "shop/data", Volume: "second"}, {ID: "1", Claim: "shop/data", Volume: "first"}}
	if _, isNew := LastGood(list, volumes.Volume{Name: "second", Claim: "shop/data"}); isNew || !IsDoubtful(list, list[0]) {
		t.Errorf("new: %t, doubtful: %t", isNew, IsDoubtful(list, list[0]))
	}
}

func TestReplacedDataHasItsOwnRetention(t *testing.T) {
	at := func(id string, hours time.Duration) Backup {
		return Backup{ID: id, Time: time.Unix(0, 0).Add(hours * time.Hour), Provisional: id == "replaced", Replaced: id == "replaced"}
	}
	for hours, want := range map[time.Duration][]string{30: nil, 60: {"replaced"}} {
		list := []Backup{at("next", hours), at("replaced", 2), at("good", 1)}
		if got := Expired(list, list[0], etcdv1.Retention{Newest: 1, Daily: 2}); !slices.Equal(got, want) {
			t.Errorf("after %d hours, %q expire", hours, got)
		}
	}
	list := []Backup{at("next", 3), at("replaced", 2)}
	if got := Expired(list, list[0], etcdv1.Retention{Newest: 1, Daily: 1}); got != nil {
		t.Errorf("the next backup displaces %q", got)
	}
}
