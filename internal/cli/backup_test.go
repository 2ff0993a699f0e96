// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestBackupLines(t *testing.T) {
	now := time.Date(2026, 12, 2, 2, 0, 0, 0, time.UTC)
	schedule := &backups.Schedule{Folder: "/mnt/backups", Every: backups.Duration(24 * time.Hour), Keep: 14, Series: "a"}
	made := backups.Result{Last: "/mnt/backups/slipway-a-20261201T020000Z.age", LastAt: now.Add(-24 * time.Hour), LastSize: 3 << 20, Kept: 14}
	failed := made
	failed.Problem, failed.ProblemAt = "write backup:\nno space left on device", now.Add(-5*time.Minute)
	for name, test := range map[string]struct {
		state backups.State
		want  []string
	}{
		"none": {backups.State{}, []string{"no schedule; set one with: slipway backup schedule FOLDER"}},
		"new": {backups.State{Settings: backups.Settings{Schedule: schedule}}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "no backup yet",
		}},
		"made": {backups.State{Settings: backups.Settings{Schedule: schedule}, Result: made}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "last backup 24h ago: slipway-a-20261201T020000Z.age (3.0 MiB), 14 kept",
		}},
		"failed": {backups.State{Settings: backups.Settings{Schedule: schedule}, Result: failed}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "last backup 24h ago: slipway-a-20261201T020000Z.age (3.0 MiB), 14 kept",
			"problem: the backup 5m ago failed: write backup: no space left on device",
		}},
	} {
		if diff := cmp.Diff(test.want, backupLines(test.state, "", now)); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}

func TestFormatInterval(t *testing.T) {
	for d, want := range map[time.Duration]string{24 * time.Hour: "24h", 90 * time.Minute: "1h30m", 10 * time.Minute: "10m", 90 * time.Second: "1m30s", time.Minute: "1m"} {
		if got := formatInterval(backups.Duration(d)); got != want {
			t.Errorf("%s: got %s, want %s", d, got, want)
		}
	}
}

func TestCompareMachines(t *testing.T) {
	object := func(name, uid string) infrav1.DockerMachine {
		var m infrav1.DockerMachine
		m.Namespace, m.Name, m.UID, m.Spec.ProviderID = "default", name, types.UID(uid), "docker:////"+name
		return m
	}
	made := func(name, uid string) containers.Machine {
		return containers.Machine{Key: types.NamespacedName{Namespace: "default", Name: name}, Container: containers.Container{Exists: true, Name: "c-" + name, OwnerUID: uid}}
	}
	// A copy of clusterctl move is younger than its container.
	copied, older := object("a", "3"), made("a", "1")
	copied.Spec.ProviderID, copied.CreationTimestamp.Time, older.Created = "docker:////c-a", time.Unix(2, 0), time.Unix(1, 0)
	younger := older
	younger.Created = time.Unix(3, 0)
	unborn := object("unborn", "9")
	unborn.Spec.ProviderID = ""
	for name, test := range map[string]struct {
		objects []infrav1.DockerMachine
		there   []containers.Machine
		want    backupDifference
	}{
		"the same":                     {[]infrav1.DockerMachine{object("a", "1"), unborn}, []containers.Machine{made("a", "1")}, backupDifference{}},
		"replaced after the backup":    {[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{made("b", "2")}, backupDifference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-b"}}},
		"replaced under the same name": {[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{made("a", "2")}, backupDifference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-a"}}},
		"moved by clusterctl":          {[]infrav1.DockerMachine{copied}, []containers.Machine{older}, backupDifference{}},
		"moved, then replaced": {
			[]infrav1.DockerMachine{copied}, []containers.Machine{younger},
			backupDifference{machinesWithoutContainer: []string{"a"}, unknownContainers: []string{"c-a"}},
		},
		"only the volume is left": {
			[]infrav1.DockerMachine{object("a", "1")}, []containers.Machine{{Key: types.NamespacedName{Namespace: "default", Name: "a"}}},
			backupDifference{machinesWithoutContainer: []string{"a"}},
		},
	} {
		got := compareMachines(test.objects, test.there)
		if diff := cmp.Diff(test.want, got, cmp.AllowUnexported(backupDifference{})); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}
