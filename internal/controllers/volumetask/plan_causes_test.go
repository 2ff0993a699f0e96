// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func TestPodThatDoesNotStartNamesItsCause(t *testing.T) {
	const unready = "conditions: [{type: Ready, status: 'False', message: 'containers with unready status: [db]'}], "
	const load = "if it was loaded by hand, run `slipway image load shop:1 --cluster demo -n team`"
	for status, want := range map[string]string{
		unready + "containerStatuses: [{image: 'shop:1', state: {waiting: {reason: ErrImagePull}}}]":                  load,
		unready + "initContainerStatuses: [{image: 'shop:1', state: {waiting: {reason: ErrImageNeverPull}}}]":         load,
		"containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 3}}}]": "keeps ending with the code 3",
		unready + "containerStatuses: [{name: db, state: {waiting: {reason: AnyOther, message: no room}}}]":           "container db: AnyOther: no room",
		unready + "containerStatuses: [{state: {waiting: {reason: ContainerCreating}}}]":                              "its ServiceAccount db does not exist",
		"conditions: [{type: PodScheduled, status: 'False', message: too little memory}]":                             "Pod db-0 (too little memory)",
	} {
		s := overwriting(t, volumetasks.Starting, newCopy)
		record, live := volumetasks.RecordOf(s.Task), &s.Workload.Value
		record.Pods, record.Stopped, s.Now = 1, s.Now, s.Now.Add(usualStart+1)
		s.Task.Annotations[volumetasks.RecordAnnotation] = records.Encode(record)
		pod := &live.Pods[0]
		pod.Spec.NodeName, pod.Spec.ServiceAccountName, pod.Status = "b", "db", corev1.PodStatus{}
		if err := yaml.Unmarshal([]byte("{"+status+"}"), &pod.Status); err != nil {
			t.Fatal(err)
		}
		if len(pod.Status.ContainerStatuses) > 0 {
			live.Absent = []Need{{accountKind.Kind, "db"}}
		}
		expectPlan(t, s, want)
	}
}
