// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func TestRecordKeepsTheClaimsOfItsPlan(t *testing.T) {
	saved, snapshot := time.Unix(1000, 0), Snapshot{Cluster: &clusterv1.Cluster{}}
	for name, list := range map[string][]volumes.Volume{
		"lost":   {{Name: "1", Claim: "shop/lost"}, {Name: "2", Claim: "shop/copy", Copy: true}},
		"target": {{Name: "3", Claim: "shop/kept", Switched: saved.Add(-time.Hour)}},
		"worker": {{Name: "4", Claim: "shop/moved", Switched: saved.Add(time.Hour)}, {Name: "5", Claim: "shop/foreign", Foreign: true}},
	} {
		machine := &clusterv1.Machine{}
		machine.Name, machine.Annotations = name, map[string]string{volumes.RecordAnnotation: volumes.Encode(name, list)}
		snapshot.Machines = append(snapshot.Machines, machine)
	}
	s := newState(snapshot)
	s.last = &restore.Record{ID: 1, Step: restore.Fencing, Before: &restore.Claims{Lost: []string{"shop/earlier"}}}
	proposal := restore.Proposal{Snapshot: &restore.Snapshot{Time: saved}, Lost: []string{"lost"}, Survivors: []string{"target"}, Target: "target"}
	text, _ := json.Marshal(begin(s, proposal, "1").Actions)
	got := strings.ReplaceAll(string(text), `\`, "")
	if !strings.Contains(got, `"before":{"lost":["shop/earlier","shop/lost"],"kept":["shop/kept","shop/moved"],"moved":["shop/moved"]}`) {
		t.Errorf("got %s", got)
	}
}
