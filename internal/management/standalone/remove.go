// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

// Remove stops the management cluster and deletes its files, and the directory if it has no others. In between it calls stopped, while
// no other process can start the cluster; an error of that function keeps all files. It can be repeated after a crash at any point.
func Remove(ctx context.Context, home string, stopped func() error) error {
	if _, err := Down(ctx, home); err != nil {
		return err
	}
	contents, err := ReadContents(home)
	if err != nil || !contents.Exists() {
		return err
	}
	d := datadir.Dir(contents.Home)
	lock, err := datadir.AcquireLock(ctx, d, datadir.LockTimeout)
	if errors.Is(err, datadir.ErrLocked) {
		return fmt.Errorf("a start, backup, restore or reset is using %s, so nothing was removed: repeat the command afterwards", d)
	}
	if err != nil {
		return err
	}
	defer lock.Release()
	if _, err := supervisor.StopLeftovers(d, 10*time.Second); err != nil {
		return err
	}
	if err := stopped(); err != nil {
		return err
	}
	if err := d.RemoveFiles(contents.ID, os.RemoveAll); err != nil {
		return fmt.Errorf("remove the data: %w", err)
	}
	if home == "" {
		home, _ = datadir.DefaultHome() // ReadContents has found it
	}
	// This fails for a directory with other files, a mount point, and a link, whose target the next start needs.
	_ = syscall.Rmdir(filepath.Clean(home))
	return nil
}
