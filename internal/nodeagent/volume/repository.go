// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

func (s *session) check(ctx context.Context) error {
	for i := range s.Folders {
		args := []string{"check", "--no-lock"}
		if s.ReadAll {
			args = append(args, "--read-data")
		} else if i < len(s.Samples) && s.Samples[i] > 0 {
			args = append(args, fmt.Sprintf("--read-data-subset=%.9f%%", s.Samples[i]))
		}
		if err := s.restic(ctx, i, "", args...); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) prune(ctx context.Context) error {
	args := []string{"prune"}
	if s.MaxRepack != nil {
		args = append(args, fmt.Sprint("--max-repack-size=", *s.MaxRepack))
	}
	for i := range s.Folders {
		if err := s.restic(ctx, i, "", args...); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) restore(ctx context.Context) error {
	return s.fill(ctx, func(work string) error { return s.unpack(ctx, work) })
}

// unpack restores the snapshot into the folder treecopy.Data of a partial folder.
func (s *session) unpack(ctx context.Context, work string) error {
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
}
