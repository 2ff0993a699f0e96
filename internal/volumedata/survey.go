// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// missing reports for each folder whether a Machine lacks it.
func (j *job) missing(ctx context.Context, machine string, folders []string) ([]bool, error) {
	if len(folders) == 0 {
		return nil, nil
	}
	report, err := j.runOn(ctx, machine, session{VolumeJob: protocol.VolumeJob{Verb: "find", Folders: folders}})
	if err == nil && len(report.Missing) != len(folders) {
		return nil, fmt.Errorf("Machine %s reports no folders", machine)
	}
	return report.Missing, err
}

// survey leaves out the Machines that do not answer.
func (j *job) survey(ctx context.Context) error {
	workload, err := j.Workloads.Reader(ctx, j.cluster())
	all := &corev1.PersistentVolumeList{}
	if err == nil {
		err = workload.List(ctx, all)
	}
	if err != nil {
		return err
	}
	j.result.Usage = map[string]volumes.Usage{}
	for _, name := range j.Run.Machines {
		err = errors.Join(err, j.surveyMachine(ctx, workload, name, all.Items))
	}
	return err
}

func (j *job) surveyMachine(ctx context.Context, workload client.Reader, name string, all []corev1.PersistentVolume) error {
	machine, err := j.machine(ctx, name)
	if err != nil {
		return err
	}
	var claims, folders []string
	host, pods := volumes.RecordOf(machine).Host, &corev1.PodList{}
	for i := range all {
		if volume, _ := volumes.From(&all[i]); volume.InUse() && volumes.HostOf(&all[i]) == host {
			claims, folders = append(claims, volume.Claim), append(folders, volumes.FolderOf(&all[i]))
		}
	}
	report, err := j.measure(ctx, name, folders...)
	if err := cmp.Or(err, workload.List(ctx, pods, client.MatchingFields{"spec.nodeName": machine.Status.NodeRef.Name})); err != nil {
		return err
	}
	for i, claim := range claims {
		var names []string
		for _, pod := range pods.Items {
			if pod.Namespace == path.Dir(claim) && slices.Contains(volumes.ClaimNames(&pod), path.Base(claim)) &&
				pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed {
				names = append(names, pod.Name)
			}
		}
		j.result.Usage[claim] = volumes.Usage{Bytes: report.Sizes[i], Pods: plan.JoinFirst(names, 3, ", ")}
	}
	return nil
}
