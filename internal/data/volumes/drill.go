// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (j *job) drill(ctx context.Context) error {
	s, _, err := j.openRepositories(ctx)
	if err != nil {
		return err
	}
	found, err := s.repositories[0].catalog(ctx, s.Password)
	backups := volumetasks.WithoutReplaced(found.backups)
	if err != nil {
		return err
	} else if len(backups) == 0 {
		return fmt.Errorf("the claim %s has no backup; make one with: %s", j.Spec.Claim, j.command("backup"))
	}
	backup, machine := backups[0], j.Record.Source.Machine
	disk, err := j.measure(ctx, machine) // it also removes the copy of a killed drill
	if err != nil {
		return err
	} else if room := volumetasks.SafeRoom(disk.Free, disk.Capacity); room < backup.Bytes {
		return fmt.Errorf("the drill needs %s in %s, but Machine %s has room for %s; free space there", volumes.Size(backup.Bytes), protocol.VolumeFolder,
			machine, volumes.Size(room))
	}
	s.Verb, s.Snapshot, s.Age = "drill", backup.ID, time.Since(backup.Time)
	s.onReport = func(report protocol.VolumeReport) { j.progress(report.Done) }
	report, err := j.runOn(ctx, machine, s)
	switch {
	case reasonOf(err) == protocol.FailsDrill:
		return fmt.Errorf("%w; check the disk of the volume, and then save it again with: %s --verify-all", err, j.command("backup"))
	case err != nil:
		_, _ = j.measure(ctx, machine) // if that fails too, the next survey removes the copy
		return err
	}
	d := report.Drill
	j.result.Figures = []string{
		fmt.Sprintf("backup %.8s is %s old", backup.ID, duration.HumanDuration(s.Age)),
		fmt.Sprintf("%s with %s restored and verified in %s", counted(d.Files, "file"), volumes.Size(backup.Bytes), d.Took.Round(100*time.Millisecond)),
		fmt.Sprintf("%d equal to the volume's", d.Equal), fmt.Sprintf("%d changed and %d added since", d.Files-d.Equal, d.New),
	}
	return nil
}

func counted(count int64, noun string) string {
	if count != 1 {
		noun += "s"
	}
	return fmt.Sprint(count, " ", noun)
}

func (j *job) command(verb string) string {
	return volumetasks.Command(verb, j.Owner.Namespace, j.Spec.ClusterName, j.Spec.Claim)
}
