// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// damaged returns control planes of which the first has a corrupt database. test/repairs follows whole repairs on etcd itself.
func damaged(count int) Snapshot {
	s, members := Snapshot{Now: time.Unix(1e9, 0), Cluster: &clusterv1.Cluster{}}, make([]etcd.Member, count)
	for i := range count {
		name := fmt.Sprint("m", i)
		members[i] = etcd.Member{ID: uint64(i + 1), Name: name, PeerURLs: []string{name}}
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
			Name: name, Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}, Annotations: map[string]string{},
		}}
		machine.Status.NodeRef.Name = name
		for _, conditionType := range append([]string{clusterv1.InfrastructureReadyCondition, clusterv1.NodeReadyCondition}, componentConditions...) {
			machine.Status.Conditions = append(machine.Status.Conditions, conditions.True(conditionType, "", ""))
		}
		own := healing.Member{Name: name, PeerURL: name, Room: 1 << 30, ID: members[i].ID, Members: members}
		s.Machines = append(s.Machines, Machine{Machine: machine, Checked: true, Report: &healing.Report{Etcd: own}})
	}
	corrupt(s.Machines[0])
	return s
}

func corrupt(m Machine) {
	m.Report.Etcd.Err, m.Report.Etcd.Damage = "no answer", "its database is corrupt"
}

func TestFirstAction(t *testing.T) {
	annotate := func(i int, key, text string) func(Snapshot) {
		return func(s Snapshot) { s.Machines[i].Annotations[key] = text }
	}
	removing := func(member int, then func(Snapshot)) func(Snapshot) {
		return func(s Snapshot) {
			s.Machines[0].Annotations[healing.RecordAnnotation] = fmt.Sprintf(`{"id":1,"step":"Removing","rebuild":true,"member":"%d"}`, member)
			then(s)
		}
	}
	nothing, silent := func(Snapshot) {}, func(s Snapshot) { s.Machines[1].Report = nil }
	const begins, maintenance = "removing its etcd member", `{"step":"%s","maintenance":true}`
	for name, c := range map[string]struct {
		count  int
		change func(Snapshot)
		want   string
	}{
		"split off": {3, func(s Snapshot) {
			s.Machines[0].Report.Etcd = healing.Member{PeerURL: "m0", Room: 1 << 30, ID: 7, ClusterID: 7, Members: []etcd.Member{{ID: 7}}}
		}, "a cluster of its own; " + begins},
		"of three":          {3, nothing, begins},
		"single":            {1, nothing, "no healthy majority"},
		"of two":            {2, nothing, "no healthy majority"},
		"two of five":       {5, func(s Snapshot) { corrupt(s.Machines[1]) }, begins},
		"silent of three":   {3, silent, "no healthy majority"},
		"silent of five":    {5, silent, "m1 (2) has to be healthy first"},
		"no evidence":       {3, func(s Snapshot) { s.Machines[0].Report.Etcd.Damage = "" }, "NoStepDue"},
		"joining":           {3, func(s Snapshot) { s.Machines[0].Status.Conditions[0].Status = "False" }, "NoStepDue"},
		"repairs off":       {3, func(s Snapshot) { s.Machines[0].Checked = false }, "needs a request"},
		"no room":           {3, func(s Snapshot) { s.Machines[0].Report.Etcd.Room = 1 << 27 }, "free 1 GiB"},
		"full disk":         {3, func(s Snapshot) { s.Machines[0].Report.FullDisk = "/var" }, healing.DiskFullReason},
		"own maintenance":   {3, annotate(0, hostcare.RecordAnnotation, fmt.Sprintf(maintenance, "Away")), "NoStepDue"},
		"other may stop":    {3, annotate(1, hostcare.RecordAnnotation, fmt.Sprintf(maintenance, "Away")), "no healthy majority"},
		"other has to wait": {3, annotate(1, hostcare.RecordAnnotation, fmt.Sprintf(maintenance, "HandingOver")), begins},
		"update":            {5, annotate(1, inplace.RecordAnnotation, `{"id":"1","change":"1","step":"Updating"}`), "an update in place is in progress"},
		"unreadable":        {3, annotate(0, healing.RecordAnnotation, "{"), "is invalid; run: slipway repair machine"},
		"removal":           {3, removing(1, nothing), "member remove 1 on"},
		"majority lost":     {3, removing(1, silent), "not repaired: the other members are no healthy majority"},
		"old backup":        {3, removing(9, nothing), "copying etcd's data"},
		"restore": {3, removing(1, func(s Snapshot) {
			s.Cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: `{"id":1,"step":"Fencing"}`}
		}), "not repaired: a restore"},
	} {
		s := damaged(c.count)
		c.change(s)
		if got := strings.Join(strings.Fields(plan.Print(Plan(s), s.Now)), " "); !strings.Contains(got, c.want) {
			t.Errorf("%s: the plan lacks %q: %s", name, c.want, got)
		}
	}
}

func TestRebuildWaitsForOtherOperation(t *testing.T) {
	for checked, want := range map[bool]plan.OutcomeKind{true: plan.Waiting, false: plan.Blocked} {
		s := damaged(5)
		s.Machines[0].Checked = checked // without a health check, the repair needs a request afterwards
		s.Machines[1].Annotations = map[string]string{inplace.RecordAnnotation: `{"id":"1","change":"1","step":"Updating"}`}
		if got := newState(s).withoutStep().Outcome; got.Kind != want || got.Awaited.Name != s.Machines[0].Name {
			t.Errorf("the outcome is %s, want %s", got, want)
		}
	}
}

func TestRebuildContinuesAfterItsOwnRemoval(t *testing.T) {
	const begins, asks = "removing its etcd member", "a user may have removed it on purpose"
	for _, c := range []struct {
		failedIn healing.Step
		offFor   time.Duration
		byUser   bool
		want     string
	}{
		{healing.Removing, time.Hour, false, begins}, {healing.Removing, limitPeriod, false, asks}, {healing.Joining, time.Hour, false, asks},
		{healing.Removing, time.Hour, true, asks},
	} {
		s := damaged(3)
		remove := func() {
			for _, m := range s.Machines {
				m.Report.Etcd.Members = m.Report.Etcd.Members[1:]
			}
		}
		if !c.byUser {
			remove()
		}
		m := s.Machines[0]
		m.Annotations[healing.RecordAnnotation] = records.Encode(healing.Record{ID: 1, Rebuild: true, Member: 1}.At(c.failedIn, s.Now))
		operations := newState(s).fail(m, "the machine does not answer")[0].(plan.Patch).Operations
		if c.byUser {
			remove()
		}
		m.Annotations[healing.RecordAnnotation], s.Now = operations[len(operations)-1].Value.(string), s.Now.Add(c.offFor)
		if got := strings.Join(strings.Fields(plan.Print(Plan(s), s.Now)), " "); !strings.Contains(got, c.want) {
			t.Errorf("%s after a failure in %s, the plan lacks %q: %s", c.offFor, c.failedIn, c.want, got)
		}
	}
}

func TestOneRequestRenewsAllControlPlanes(t *testing.T) {
	s := damaged(3)
	expect := func(want string) {
		t.Helper()
		if got := strings.Join(strings.Fields(plan.Print(Plan(s), s.Now)), " "); !strings.Contains(got, want) {
			t.Errorf("the plan lacks %q: %s", want, got)
		}
	}
	record := func(i int, step healing.Step) {
		next := healing.Record{ByUser: i == 0, ID: s.Now.Unix() + int64(i), Renews: true}
		s.Machines[i].Annotations[healing.RecordAnnotation] = records.Encode(next.At(step, s.Now))
	}
	for _, m := range s.Machines {
		m.Report.Expiry, m.Report.Etcd.Err, m.Report.Etcd.Damage = s.Now.Add(-time.Hour), "no answer", ""
	}
	expect("its certificates have expired, the first at 2001-09-09T00:46:40Z; the repair needs a request")
	record(0, healing.Starting)
	expect("renew on Machine m0")
	record(0, healing.Verifying)
	s.Machines[0].Report.Expiry, s.Machines[0].Report.Etcd.Err = s.Now.AddDate(1, 0, 0), "no answer"
	s.Machines[1].Status.Conditions = append(s.Machines[1].Status.Conditions, conditions.False(healing.Condition, healing.ExpiredReason, ""))
	if next := newState(s).next(s.Machines[1]); !strings.Contains(fmt.Sprint(next), "Machine m1") {
		t.Errorf("the second Machine gets %v", next)
	}
	record(1, healing.Failed)
	if next := newState(s).next(s.Machines[1]); next != nil {
		t.Errorf("a renewal that has failed is repeated: %v", next)
	}
	if s.Machines[2].Report.AuthorityExpiry = s.Now.Add(-time.Second); newState(s).findingOf(s.Machines[2]).refusal == "" {
		t.Error("an expired authority would sign")
	}
}
