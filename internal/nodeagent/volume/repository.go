// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

func (s *session) check(ctx context.Context) error {
	if s.ReadAll {
		return s.inRepositories(ctx, "check", "--no-lock", "--read-data")
	}
	return s.inRepositories(ctx, "check", "--no-lock", "--read-data-subset=2%")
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
		return cmp.Or(s.restic(ctx, 0, data, "restore", "--no-lock", "--sparse", "--verify", "--target=/",
			"--exclude-xattr=security.selinux", "--exclude-xattr=trusted.SGI_ACL_*", s.Snapshot), unix.Syncfs(int(folder.Fd())))
	})
}
