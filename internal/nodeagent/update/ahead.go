// SPDX-License-Identifier: Apache-2.0

package update

import (
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// sourceFile identifies the programs that have come ahead. It exists only if they are complete and on the disk.
const sourceFile = attempt + "/source"

// beginAhead makes room for the programs of a later update. It never touches the files of another attempt.
func (u *update) beginAhead(mebibytes int64) {
	if u.Has(dirty) || u.Has(idFile) && u.Get(idFile) != protocol.Ahead {
		u.Failf("the machine has the files of another update")
	}
	if u.OK() {
		u.removeUnusedImages()
	}
	u.Remove(idFile, attempt)
	var disk unix.Statfs_t
	u.Fail(unix.Statfs(u.Tree.At(folder), &disk))
	if free := u.freeMiB(folder); !canSpare(mebibytes, free, int64(disk.Blocks)*disk.Bsize>>20) {
		u.Failf("the disk has only %d MiB free, so the machine gets its binaries when its update begins", free)
	}
	u.Store(idFile, protocol.Ahead)
}

// canSpare is strict, because many machines take the space at once and for long, and containers share a disk. By default the kubelet
// evicts Pods below 15 % and 10 % of free space.
func canSpare(needed, free, size int64) bool {
	crosses := func(percent int64) bool { return free >= size*percent/100 && free-needed < size*percent/100 }
	return free/3 >= needed && !crosses(15) && !crosses(10)
}

// finishAhead does the slow parts of a preparation. Its Work is a guess, and may be empty.
func (u *update) finishAhead(source string) {
	if u.Get(idFile) != protocol.Ahead {
		u.Failf("another process has prepared an update meanwhile")
		return
	}
	u.stageImages()
	u.importHarmless()
	if u.OK() && u.Programs {
		u.tryAhead()
	}
	u.SyncFileSystem(attempt)
	u.Store(sourceFile, source)
}
