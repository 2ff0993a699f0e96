// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestMissingFoldersLeadToTheBackups(t *testing.T) {
	const missing, saved = "Cluster/demo VolumesAvailable False FolderMissing", "Cluster/demo VolumeBackupsCurrent True VolumesSaved"
	for _, other := range []string{saved, "Cluster/demo RollingOut True RollingOut", "Machine/a NodeReady Unknown NodeReadyUnknown"} {
		v := threeHosts(t, missing, saved, other)
		if why := v.why(); why.Ready || !strings.Contains(fmt.Sprint(why.Commands), "{slipway volume restore --missing --cluster demo lose-data}") {
			t.Errorf("with %s: %+v", other, why)
		}
	}
	v := threeHosts(t, missing)
	tree, _ := v.fleet.newTree(v.fleet.objects.ofCluster(v.key), v.key.Name)
	if problems := diagnosis.Problems(tree); len(problems) > 0 {
		t.Errorf("a restore of etcd or a rollout would wait for %v", problems)
	}
}

func TestShortStopOfPodsAlertsNobody(t *testing.T) {
	v := threeHosts(t, "Cluster/demo VolumesAvailable False PodsStopped")
	v.fleet.Now = time.Now
	v.edit("Cluster/demo", func(object *unstructured.Unstructured) {
		list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		list[len(list)-1].(map[string]any)["lastTransitionTime"] = time.Now().UTC().Format(time.RFC3339)
		_ = unstructured.SetNestedSlice(object.Object, list, "status", "conditions")
	})
	why, page := v.why(), v.fleet.Summaries()[v.key.String()]
	if why.Ready || !why.InProgress(time.Now()) || page.State != Changing || len(v.levels(v.collector())) > 0 {
		t.Errorf("why: %+v\npage: %+v\nlevels: %v", why, page, v.levels(v.collector()))
	}
}

func TestClaimsOfDeadHostReturnTogether(t *testing.T) {
	record := volumes.Encode("a", []volumes.Volume{{Name: "1", Claim: "shop/data"}, {Name: "2", Claim: "shop/logs"}, {Name: "3", Claim: "shop/wal"}})
	why := threeHosts(t, "Machine/a NodeReady Unknown NodeReadyUnknown", "Machine/a @"+volumes.RecordAnnotation+" "+record,
		"Machine/a @"+volumes.NotesAnnotation+` {"claims":{"shop/data":{"backup":"d","saved":"2026-11-26T03:00:00.5Z"},`+
			`"shop/logs":{"backup":"l","saved":"2026-11-26T03:00:09Z"},"shop/wal":{"backup":"w","saved":"2026-11-26T03:00:00.5Z"}}}`).why()
	if got := fmt.Sprint(why.Commands); strings.Count(got, "volume restore") != 2 ||
		!strings.Contains(got, "restore shop/data --cluster demo --from d --overwrite --together") || !strings.Contains(got, "--from l --overwrite lose") {
		t.Errorf("got %s", got)
	}
}

func TestHostThatAnswersKeepsItsData(t *testing.T) {
	record := volumes.Encode("a", []volumes.Volume{{Name: "1", Claim: "shop/data"}})
	for disk, want := range map[volumes.Disk]string{
		volumes.DiskReadable:  "[slipway volume move shop/data --cluster demo cure slipway volume backup shop/data --cluster demo cure]",
		volumes.DiskUnchecked: "[]",
		volumes.DiskSilent:    "[slipway volume restore shop/data --cluster demo --from d --overwrite lose-data]",
	} {
		why := threeHosts(t, "Machine/a NodeReady Unknown NodeReadyUnknown", "Cluster/demo VolumeBackupsCurrent True VolumesSaved",
			"Machine/b NodeReady True NodeReady", "Machine/a @"+volumes.RecordAnnotation+" "+record,
			"Machine/a @"+volumes.NotesAnnotation+` {"disk":"`+string(disk)+`","claims":{"shop/data":{"backup":"d","saved":"2026-11-26T03:00:00Z"}}}`).why()
		var got []string
		for _, command := range why.Commands {
			if strings.HasPrefix(command.Command, "slipway volume ") {
				got = append(got, command.Command+" "+string(command.Effect))
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %+v", disk, why.Commands)
		}
	}
}

func TestMovePrecedesARepairThatHasFailed(t *testing.T) {
	failed := records.Encode(healing.Record{ID: 1, Step: healing.Failed, Since: time.Now().AddDate(1, 0, 0)})
	why := threeHosts(t, "Machine/a NodeReady Unknown NodeReadyUnknown", "Machine/b NodeReady True NodeReady", "Machine/a @"+healing.RecordAnnotation+" "+failed,
		"Machine/a @"+volumes.RecordAnnotation+" "+volumes.Encode("a", []volumes.Volume{{Name: "1", Claim: "shop/data"}}),
		"Machine/a @"+volumes.NotesAnnotation+` {"disk":"Readable"}`).why()
	if why.Commands[0].Command != "slipway volume move shop/data --cluster demo" {
		t.Errorf("got %+v", why.Commands)
	}
}

func TestNewVolumeLeadsToBothDecisions(t *testing.T) {
	const earlier = `{"earlier":{"backup":"5e0c7a31","saved":"2026-11-26T03:00:00.5Z","together":true}}`
	for _, other := range []string{"Cluster/demo VolumeBackupsCurrent True VolumesSaved", "Machine/b NodeReady Unknown NodeReadyUnknown"} {
		v := threeHosts(t, "Cluster/demo VolumesAvailable False NewVolume", other,
			"Machine/a @"+volumes.NotesAnnotation+` {"claims":{"shop/data":`+earlier+`,"shop/logs":{},"shop/wal":`+earlier+`}}`)
		why := v.why()
		got := fmt.Sprint(why.Commands)
		if why.Ready || strings.Count(got, "volume restore") != 1 || strings.Contains(got, "shop/logs") ||
			!strings.Contains(got, "{slipway volume restore shop/data --cluster demo --from 5e0c7a31 --overwrite --together lose-data}") ||
			!strings.Contains(got, "{slipway volume backup shop/wal --cluster demo --accept-new-volume manual}") {
			t.Errorf("with %s: got %s", other, got)
		}
	}
}
