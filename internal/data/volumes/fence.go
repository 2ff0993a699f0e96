// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"errors"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// isSilence is true for an error, which may be nil, that does not prove a running machine.
func isSilence(err error) bool {
	_, reported := errors.AsType[agentError](err)
	return err != nil && !reported && !errors.Is(err, access.ErrNoAgent)
}

// findOld reports for each old folder whether the source lacks it. It gives up soon, because the source may be dead.
func (j *job) findOld(ctx context.Context) ([]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	missing, err := j.missing(ctx, j.Record.Source.Machine, j.oldFolders())
	j.result.Silent = isSilence(err)
	return missing, err
}

func (j *job) fence(ctx context.Context) error {
	if _, err := j.findOld(ctx); err != nil {
		return err
	}
	_, err := j.runOn(ctx, j.Record.Source.Machine, session{VolumeJob: protocol.VolumeJob{Verb: "fence", Folders: j.oldFolders(), Grace: j.Grace}})
	return err
}
