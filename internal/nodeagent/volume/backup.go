// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const commandTimeout = time.Hour

// backup has a lock of its own, or the command after an abandoned job could undo the one before this job.
func (s *session) backup(ctx context.Context) error {
	held, err := lock(ctx, s.jailOf(0)+"-job")
	if err != nil {
		return err
	}
	defer func() { _ = errors.Join(os.Remove(held.Name()), held.Close()) }()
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
		err = s.save(ctx, i)
	}
	return errors.Join(err, s.inContainer("after", s.After))
}

func (s *session) save(ctx context.Context, i int) error {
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
	if err = s.restic(ctx, i, s.Folders[i], "backup", "--no-scan", "--host=slipway", "--tag="+s.Tag, mountPoint); err == nil && len(s.result.Snapshots) != i+1 {
		return errors.New("restic has reported no backup")
	}
	return err
}

// inContainer quotes no output, which may have the application's data. The end of the job interrupts no command.
func (s *session) inContainer(name string, argv []string) error {
	if len(argv) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	err := exec.CommandContext(ctx, node.LookPath(undo.Tree{}, node.SearchPath, "crictl"), append([]string{"exec", s.Container}, argv...)...).Run()
	if err != nil {
		return fmt.Errorf("the command %s the backup has failed (%w); see its output with kubectl exec, and correct the VolumePolicy", name, cmp.Or(ctx.Err(), err))
	}
	return nil
}
