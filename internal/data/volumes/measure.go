// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"fmt"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (j *job) measure(ctx context.Context, machine string, folders ...string) (protocol.VolumeReport, error) {
	report, err := j.runOn(ctx, machine, session{VolumeJob: protocol.VolumeJob{Verb: "measure", Folders: folders}})
	if err == nil && len(report.Sizes) != len(folders) {
		err = fmt.Errorf("Machine %s reports no sizes", machine)
	}
	return report, err
}

func (j *job) confirm(ctx context.Context, machine string, folders []string) error {
	_, err := j.runOn(ctx, machine, session{VolumeJob: protocol.VolumeJob{Verb: "confirm", Folders: folders}})
	return err
}

// prepare finds the problems of keys, stores and disks before anything changes.
func (j *job) prepare(ctx context.Context) error {
	if err := cmp.Or(j.findSizes(ctx), j.checkAdmission(ctx)); err != nil || j.Spec.Action == storagev1.Backup {
		return err
	}
	var needed int64
	for _, size := range j.result.Sizes {
		needed += size
	}
	var err error
	j.result.Machine, err = chooseTarget(j.Run.Machines, needed, func(machine string) (protocol.VolumeReport, error) { return j.measure(ctx, machine) })
	return err
}

// chooseTarget prefers a Machine on which the data can cause no eviction.
func chooseTarget(machines []string, needed int64, measure func(machine string) (protocol.VolumeReport, error)) (tight string, _ error) {
	var reasons []string
	for _, machine := range machines {
		disk, err := measure(machine)
		switch room := volumetasks.Room(disk.Free, disk.Capacity); {
		case err != nil:
			reasons = append(reasons, err.Error())
		case room < needed:
			reasons = append(reasons, fmt.Sprintf("Machine %s has room for %s", machine, volumes.Size(room)))
		case volumetasks.SafeRoom(disk.Free, disk.Capacity) >= needed:
			return machine, nil
		default:
			tight = cmp.Or(tight, machine)
		}
	}
	if tight != "" {
		return tight, nil
	}
	return "", fmt.Errorf("the data needs %s in %s, but %s; free space, or add a Machine", volumes.Size(needed), protocol.VolumeFolder,
		plan.JoinFirst(reasons, 3, "; "))
}

func (j *job) findSizes(ctx context.Context) error {
	if j.Spec.Action == storagev1.Restore {
		return cmp.Or(j.findBackups(ctx), j.checkMissing(ctx))
	}
	if j.Spec.Action == storagev1.Backup {
		s, _, err := j.openRepositories(ctx)
		if err == nil {
			_, err = s.repositories[0].dir.Sizes(ctx, "keys/")
		}
		if err != nil {
			return err
		}
	}
	report, err := j.measure(ctx, j.Record.Source.Machine, j.oldFolders()...)
	j.result.Sizes, j.result.Silent = report.Sizes, isSilence(err)
	return err
}
