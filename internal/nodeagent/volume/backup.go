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
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const commandTimeout = time.Hour

func (s *session) backup(ctx context.Context) (err error) {
	if len(s.After) > 0 {
		defer func() { err = errors.Join(err, s.inContainer(context.WithoutCancel(ctx), "after", s.After)) }()
	}
	if len(s.Before) > 0 {
		if err := s.inContainer(ctx, "before", s.Before); err != nil {
			return err
		}
	}
	if !s.Last {
		if s.result.Settled, err = treecopy.Settle(s.Folders[0]); err != nil {
			return err
		}
	}
	for i, folder := range s.Folders {
		if !s.Settled.IsZero() {
			if err := treecopy.TouchUnsettled(folder, s.Settled); err != nil {
				return err
			}
		}
		if err := s.save(ctx, i); err != nil {
			return err
		}
	}
	return nil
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

// inContainer quotes no output, which may have the application's data.
func (s *session) inContainer(ctx context.Context, name string, argv []string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	err := exec.CommandContext(ctx, node.LookPath(undo.Tree{}, node.SearchPath, "crictl"), append([]string{"exec", s.Container}, argv...)...).Run()
	if err != nil {
		return fmt.Errorf("the command %s the backup has failed (%w); see its output with kubectl exec, and correct the VolumePolicy", name, cmp.Or(ctx.Err(), err))
	}
	return nil
}

func (s *session) check(ctx context.Context) error {
	if s.ReadAll {
		return s.inRepositories(ctx, "check", "--read-data")
	}
	return s.inRepositories(ctx, "check", "--read-data-subset=2%")
}

func (s *session) prune(ctx context.Context) error { return s.inRepositories(ctx, "prune") }

func (s *session) inRepositories(ctx context.Context, args ...string) error {
	for i := range s.Folders {
		if err := s.restic(ctx, i, "", args...); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) restore(ctx context.Context) error {
	return s.fill(ctx, func(work string) error {
		data := filepath.Join(work, treecopy.Data)
		if err := cmp.Or(os.RemoveAll(data), os.Mkdir(data, 0o700)); err != nil {
			return err
		}
		folder, err := os.Open(data)
		if err != nil {
			return err
		}
		defer folder.Close()
		return cmp.Or(s.restic(ctx, 0, data, "restore", "--no-lock", "--sparse", "--verify", "--target=/", s.Snapshot), unix.Syncfs(int(folder.Fd())))
	})
}
