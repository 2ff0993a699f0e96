// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// The simulation's kind transfers takes tasks through their steps. These cases have the objects that it lacks.
const base = `
now: "2027-01-01T00:00:00Z"
task: {metadata: {namespace: team, name: t, uid: t, creationTimestamp: "2027-01-01T00:00:00Z"}, spec: {clusterName: demo, claim: shop/data, action: Move}}
cluster: {metadata: {namespace: team, name: demo}}
machines:
- {metadata: {name: a}, spec: {providerID: a, infrastructureRef: {kind: HostMachine}}, status: {nodeRef: {name: a}}}
- {metadata: {name: b}, spec: {providerID: b, infrastructureRef: {kind: HostMachine}}, status: {nodeRef: {name: b}}}
workload:
  value:
    nodes:
    - {metadata: {name: a}, status: {conditions: [&ready {type: Ready, status: "True"}]}}
    - {metadata: {name: b, labels: {zone: b}}, status: {conditions: [*ready], allocatable: {cpu: 2}}}
    claims: [{metadata: {namespace: shop, name: data, uid: c}, spec: {volumeName: pvc-1}}]
    volumes:
    - metadata: {name: pvc-1, uid: v, annotations: {pv.kubernetes.io/provisioned-by: slipway.dev/local-path}}
      spec:
        claimRef: {namespace: shop, name: data, uid: c}
        local: {path: /var/lib/slipway-volumes/pvc-old}
        nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a]}]}]}}
    budgets: [{metadata: {name: db}, spec: {selector: {}}, status: {disruptionsAllowed: 1, expectedPods: 2, currentHealthy: 2, desiredHealthy: 1}}]
    pods:
    - metadata: {namespace: shop, name: db-0, uid: p}
      spec: {nodeName: a, containers: [{}], volumes: [{persistentVolumeClaim: {claimName: data}}]}
      status: {conditions: [*ready]}
    - &other {metadata: {namespace: shop, name: db-1}, spec: {nodeName: b, containers: [{ports: [{hostPort: 80}], resources: {requests: {cpu: 1}}}]}}
    residents: {b: [*other]}
`

const (
	nodeA      = "    - {metadata: {name: a},"
	stopBackup = "Backup, backup: {stop: true}}}\npolicy: {spec: {backups: {store: {}}}}"
)

func snapshotWith(t *testing.T, changes ...string) (s Snapshot) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(strings.NewReplacer(changes...).Replace(base)), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func expectPlan(t *testing.T, s Snapshot, want string) {
	t.Helper()
	planned := Plan(s)
	actions, _ := json.Marshal(planned.Actions)
	if got := fmt.Sprintf("%s %s %+v %s", planned.Outcome.Kind, planned.Outcome.Message, planned.Actions, actions); !strings.Contains(got, want) ||
		len(plan.Validate(planned)) > 0 {
		t.Errorf("want %q, got %s %q", want, got, plan.Validate(planned))
	}
}

func TestChecks(t *testing.T) {
	const pod, allowed = "containers: [{}]", "disruptionsAllowed: 1, expectedPods: 2, currentHealthy: 2"
	const absent = "absent: [{kind: Secret, name: login}]\n    residents:"
	const term = "{requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {}}]}"
	const notReady = "{zone: b}}, spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule}]}"
	readySince := func(at string) string {
		return `[{type: Ready, status: "True", lastTransitionTime: "` + at + `"}], allocatable`
	}
	for _, test := range [][]string{
		{"Acting checking the size"},
		{"Acting checking the size", pod, "affinity: {podAffinity: " + term + "}"},
		{"b does not match", pod, "affinity: {podAntiAffinity: " + term + "}"},
		{"b does not match", pod, "nodeSelector: {zone: a}"},
		{"b has too little cpu for Pod db-0", pod, "containers: [{resources: {requests: {cpu: 1001m}}}]"},
		{"b has no free port 80", pod, "containers: [{ports: [{hostPort: 80}]}]"},
		{"b has the taint gpu", "{zone: b}}", "{zone: b}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}"},
		{"Waiting waiting until Kubernetes opens Node b", "{zone: b}}", notReady, "[*ready], allocatable", readySince("2026-12-31T23:59:55Z")},
		{"Blocked no Machine can take the volume (b has the taint", "{zone: b}}", notReady, "[*ready], allocatable", readySince("2026-12-31T23:58:00Z")},
		{"b is cordoned", "{zone: b}}", "{zone: b}}, spec: {unschedulable: true}"},
		{`no Machine or Node "c"`, "Move", "Move, toMachine: c"},
		{"Waiting waiting until PodDisruptionBudget db", allowed, "expectedPods: 2, currentHealthy: 1", "Move", "Move, allowOutage: true"},
		{"Blocked PodDisruptionBudget db never", allowed, "expectedPods: 1, currentHealthy: 1"},
		{"Acting checking the size", allowed, "expectedPods: 1, currentHealthy: 1", "Move", "Move, allowOutage: true"},
		{"has no volume of the StorageClass", "slipway.dev/local-path", "other"},
		{"is deleted when its Pod stops", "uid: c}, spec", "uid: c, ownerReferences: [{kind: Pod, controller: true}]}, spec"},
		{"does not exist", "shop/data", "shop/date"},
		{"has data", "Move", "Restore"},
		{"no VolumePolicy with backups", "Move", "Backup"},
		{"Nodes b and a both claim the label", "{zone: b}", "{kubernetes.io/hostname: a}"},
		{"Waiting waiting for the end of Job dump", "uid: p}", "uid: p, ownerReferences: [{kind: Job, name: dump, controller: true}]}"},
		{"Job dump still uses the claim", "uid: p}", "uid: p, ownerReferences: [{kind: Job, name: dump, controller: true}]}",
			`now: "2027-01-01T00`, `now: "2027-01-01T02`},
		{"its Secret login does not exist", pod, "containers: [{envFrom: [{secretRef: {name: login}}]}]", "residents:", absent},
		{"Acting checking the size", pod, "containers: [{envFrom: [{secretRef: {name: login, optional: true}}]}]", "residents:", absent},
		{"exceeds the pods of ResourceQuota q", "residents:", "quotas: [{metadata: {name: q}, status: {hard: {pods: 1}, used: {pods: 2}}}]\n    residents:"},
		{"Acting checking the size", "residents:", "quotas: [{metadata: {name: q}, status: {hard: {pods: 2}, used: {pods: 2}}}]\n    residents:"},
		{"its template has a nodeName", "uid: p}",
			"uid: p, ownerReferences: [{kind: ReplicaSet, controller: true}], managedFields: [{fieldsV1: {'f:ownerReferences': {}, 'f:nodeName': {}}}]}"},
		{"Node a is cordoned; correct that, or choose the consistency Freeze", "Move}}", stopBackup, nodeA, nodeA + " spec: {unschedulable: true},"},
		{"Node a has the taint gpu", "Move}}", stopBackup, nodeA, nodeA + " spec: {taints: [{key: gpu, effect: NoSchedule}]},"},
		{"Acting checking the size", "Move}}", strings.Replace(stopBackup, "stop", "freeze", 1), nodeA, nodeA + " spec: {unschedulable: true},"},
		{"was removed", "Move}", "Restore}, status: {step: Succeeded}"},
	} {
		expectPlan(t, snapshotWith(t, test[1:]...), test[0])
	}
}

// After a restore of either cluster, the record and the volume are from different times. No step may then remove or stop anything.
func TestRecordsFromAnotherTime(t *testing.T) {
	for _, test := range []struct {
		step       volumetasks.Step
		moved      bool
		next, want string
	}{
		{volumetasks.Stopping, true, "Reverting", "has changed meanwhile"},
		{volumetasks.Finishing, false, "Reverting", "has changed meanwhile"},
		{volumetasks.Cleaning, false, "Failed", "the unused copy stays"},
		{volumetasks.Reverting, true, "Failed", "the unused copy stays"},
	} {
		s := snapshotWith(t)
		record := newState(s).record
		record.Step, record.Stopped, record.Target = test.step, s.Now, volumetasks.Place{Machine: "b", Node: "b", Host: "b"}
		if live := &s.Workload.Value.Volumes[0]; test.moved {
			live.UID, live.Spec.Local.Path = "next", record.Volumes[0].Folder
		}
		s.Task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
		actions := Plan(s).Actions
		if got, _ := json.Marshal(actions); len(actions) != 1 || !strings.HasSuffix(actions[0].GetReason(), test.next) || !strings.Contains(string(got), test.want) {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

// In all cases both Nodes are ready, as they are for a while after a power cut.
func TestOnlyAConfirmedCopyReplacesTheOther(t *testing.T) {
	for _, test := range []struct {
		step    volumetasks.Step
		live    side
		confirm volumetasks.Verb
		then    string
	}{
		{volumetasks.Starting, newCopy, volumetasks.ConfirmOld, "Reverting"},
		{volumetasks.Reverting, oldCopy, volumetasks.ConfirmOld, "removing the new copy"},
		{volumetasks.Cleaning, newCopy, volumetasks.ConfirmNew, "removing the old copy"},
	} {
		s := snapshotWith(t, "Move", "Move, revert: true")
		before := newState(s)
		record, live := &before.record, &s.Workload.Value
		record.Step, record.Switched, record.Target = test.step, true, volumetasks.Place{Machine: "b", Node: "b", Host: "b"}
		record.Since, live.Pods, live.Volumes[0] = s.Now.Add(-2*startTimeout), nil, *before.manifest(record.Volumes[0], test.live)
		for _, of := range []side{oldCopy, newCopy} {
			keeper := before.manifest(record.Volumes[0], of)
			keeper.Name, keeper.UID, keeper.Spec.PersistentVolumeReclaimPolicy = before.keeperName(record.Volumes[0], of), "k", "Retain"
			if of != test.live {
				live.Volumes = append(live.Volumes, *keeper)
			}
		}
		s.Task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(*record)}
		expectPlan(t, s, string(test.confirm))
		s.Job = volumetasks.Job{Verb: test.confirm, Inputs: string(test.step), Ended: s.Now}
		expectPlan(t, s, test.then)
		s.Job.Err = "no answer"
		if got, _ := json.Marshal(Plan(s).Actions); !strings.Contains(string(got), "no answer; the unused copy stays") {
			t.Errorf("%s: %s", test.step, got)
		}
	}
}
