// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"strings"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func (s *state) status(outcome plan.Outcome) storagev1.VolumeTaskStatus {
	status, last := storagev1.VolumeTaskStatus{Step: string(s.record.Step), Blocked: outcome.Kind == plan.Blocked, Message: outcome.Message}, s.Task.Status
	switch {
	case s.record.Step == volumetasks.Succeeded:
		status.Message = s.summary()
	case s.record.Step == volumetasks.Failed:
		status.Message = s.record.Problem
	case s.LastFailure != nil:
		status.Blocked, status.Message = s.LastFailure.Count >= maxRefusals, records.Short(s.LastFailure.Message)
	case status.Step == last.Step && (status.Message == "" || last.Blocked && s.Job.Running && s.Job.Err != ""): // a repeated check ends no alert
		return last
	}
	return status
}

func (s *state) summary() string {
	r := s.record
	var claims []string
	for _, v := range r.Volumes {
		claims = append(claims, strings.TrimSuffix(fmt.Sprintf("%s as %.8s", v.Claim(), v.Backup), " as "))
	}
	subject := fmt.Sprintf("%s (%s)", plan.JoinFirst(claims, 10, ", "), volumes.Size(r.Bytes()))
	text := map[storagev1.Action]string{
		storagev1.Move:    fmt.Sprintf("Moved %s to Machine %s", subject, r.Target.Machine),
		storagev1.Backup:  fmt.Sprintf("Saved and verified %s with the consistency %s", subject, r.Consistency),
		storagev1.Restore: fmt.Sprintf("Restored %s on Machine %s from backup %.8s of %s", subject, r.Target.Machine, r.From.ID, r.From.Time.Format(time.RFC3339)),
	}[s.spec.Action] + ": " + strings.Join(r.Figures, ", ")
	if r.Problem != "" {
		text += "; but " + r.Problem
	}
	return text
}
