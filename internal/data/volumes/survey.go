// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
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

// searchTimeout keeps a machine that hangs from hiding the answers of the others.
const searchTimeout = 30 * time.Second

// survey leaves out the Machines that do not answer. It walks through the volumes of one Machine at a time.
func (j *job) survey(ctx context.Context) error {
	workload, err := j.Workloads.Reader(ctx, j.cluster())
	all := &corev1.PersistentVolumeList{}
	if err == nil {
		err = workload.List(ctx, all)
	}
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(16)
	if j.Spec.Action == storagev1.Move {
		group.SetLimit(1)
	}
	found := make([]map[string]volumes.Usage, len(j.Run.Machines))
	for i, name := range j.Run.Machines {
		found[i] = map[string]volumes.Usage{}
		group.Go(func() error { return j.surveyMachine(ctx, workload, name, all.Items, found[i]) })
	}
	j.result.Earlier = j.findEarlier(ctx)
	err, j.result.Usage = group.Wait(), map[string]volumes.Usage{}
	for _, usage := range found {
		maps.Copy(j.result.Usage, usage)
	}
	return err
}

// storeTimeout keeps a store that fails from delaying the report of missing folders. The backups report that failure.
const storeTimeout = 10 * time.Second

// findEarlier leaves the volumes whose backups it cannot read to the next survey.
func (j *job) findEarlier(ctx context.Context) map[string]volumes.Earlier {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	found := map[string]volumes.Earlier{}
	for _, volume := range j.Unsettled {
		_, list, err := Find(ctx, j.Objects, j.cluster(), volume.Claim)
		if err != nil {
			continue
		}
		found[volume.Name] = volumetasks.EarlierOf(list, volume)
	}
	return found
}

func (j *job) surveyMachine(ctx context.Context, workload client.Reader, name string, all []corev1.PersistentVolume, found map[string]volumes.Usage) error {
	machine, err := j.machine(ctx, name)
	if err != nil {
		return err
	}
	var own, present []*corev1.PersistentVolume
	host := volumes.RecordOf(machine).Host
	for i := range all {
		// The agent refuses a job with any other folder.
		if volume, _ := volumes.From(&all[i]); volume.InUse() && volumes.HostOf(&all[i]) == host && volumetasks.IsOwnFolder(volumes.FolderOf(&all[i])) {
			own = append(own, &all[i])
		}
	}
	search, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	missing, err := j.missing(search, name, foldersOf(own))
	if err != nil {
		return err
	}
	for i, volume := range own {
		if j.Spec.Action != storagev1.Move {
			found[volume.Name] = volumes.Usage{Missing: missing[i]}
		} else if !missing[i] {
			present = append(present, volume)
		}
	}
	if len(present) == 0 {
		return nil
	}
	pods := &corev1.PodList{}
	report, err := j.measure(ctx, name, foldersOf(present)...)
	if err := cmp.Or(err, workload.List(ctx, pods, client.MatchingFields{"spec.nodeName": machine.Status.NodeRef.Name})); err != nil {
		return err
	}
	for i, volume := range present {
		found[volume.Name] = volumes.Usage{Bytes: report.Sizes[i], Pods: usersOf(volume.Spec.ClaimRef, pods.Items)}
	}
	return nil
}

func foldersOf(list []*corev1.PersistentVolume) (folders []string) {
	for _, volume := range list {
		folders = append(folders, volumes.FolderOf(volume))
	}
	return folders
}

func usersOf(claim *corev1.ObjectReference, pods []corev1.Pod) string {
	var names []string
	for _, pod := range pods {
		ended := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		if pod.Namespace == claim.Namespace && slices.Contains(volumes.ClaimNames(&pod), claim.Name) && !ended {
			names = append(names, pod.Name)
		}
	}
	return plan.JoinFirst(names, 3, ", ")
}
