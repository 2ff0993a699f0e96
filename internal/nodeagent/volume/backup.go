// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

// backup has a lock of its own, or the command after an abandoned job could undo the one before this job.
func (s *session) backup(ctx context.Context) error {
	held, err := lock(ctx, s.jailOf(0)+"-job")
	if err != nil {
		return err
	}
	defer func() { _ = errors.Join(os.Remove(held.Name()), held.Close()) }()
	if s.Freeze != nil {
		return s.saveFrozen(ctx)
	}
	if s.Stopped {
		return s.saveAll(ctx)
	}
	settled, err := treecopy.Settle(s.Folders[0])
	if err == nil {
		err = s.saveAll(ctx)
	}
	for _, folder := range s.Folders {
		if err == nil {
			err = treecopy.TouchUnsettled(folder, settled)
		}
	}
	return err
}

func (s *session) saveAll(ctx context.Context) error {
	err := s.inContainer("before", s.Before)
	for i := 0; err == nil && i < len(s.Folders); i++ {
		err = s.save(ctx, i, s.Folders[i])
	}
	return errors.Join(err, s.inContainer("after", s.After))
}

func (s *session) save(ctx context.Context, i int, data string, flags ...string) error {
	err := s.request(ctx, http.MethodHead, fmt.Sprint(protocol.RepositoryPath, i, "/config"), nil, func(r *http.Response) error {
		if r.StatusCode == http.StatusNotFound {
			return s.restic(ctx, i, "", "init")
		}
		return nil
	})
	if err != nil {
		return err
	}
	// With one name for all machines, restic finds the last backup after a move.
	args := append([]string{"backup", "--no-scan", "--host=slipway", "--tag=" + s.Tag, mountPoint}, flags...)
	if err = s.restic(ctx, i, data, args...); err == nil && len(s.result.Snapshots) != i+1 {
		return errors.New("restic has reported no backup")
	}
	return err
}
