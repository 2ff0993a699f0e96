// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// find reads no folder, and creates none. It follows links, as the kubelet does. A disk with errors proves no loss, so it fails the job.
func (s *session) find(context.Context) error {
	for _, folder := range s.Folders {
		info, err := os.Stat(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			return err
		}
		s.result.Missing = append(s.result.Missing, err != nil || !info.IsDir())
	}
	return nil
}
