// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

const (
	drillSuffix = "-drill" + protocol.PartialSuffix
	// unseenWrites is how long a file can be written through a mapping after the last change of its status.
	unseenWrites = time.Minute
)

// drill restores a backup beside its volume, compares the two, and removes the copy.
func (s *session) drill(ctx context.Context) (err error) {
	began := time.Now()
	work, err := lock(ctx, s.Folders[0]+drillSuffix)
	if err != nil {
		return err
	}
	defer work.Close()
	defer func() { err = cmp.Or(err, removeAll(work.Name())) }()
	if err := s.unpack(ctx, work.Name()); err != nil {
		return err
	}
	s.result.Drill.Took = time.Since(began)
	found, err := treecopy.Compare(ctx, s.Folders[0], filepath.Join(work.Name(), treecopy.Data), began.Add(-s.Age-unseenWrites))
	s.result.Drill.Files, s.result.Drill.Equal, s.result.Drill.New = found.Files, found.Equal, found.New
	if err == nil && found.Wrong > 0 {
		return fmt.Errorf("%w: %.200q, of %d in all", errFailsDrill, found.FirstWrong, found.Wrong)
	}
	return err
}

// removeDrills frees the space of drills whose agent was killed. The next job tries again after a failure.
func (s *session) removeDrills() {
	left, _ := filepath.Glob(filepath.Join(s.root, protocol.VolumeFolder, protocol.VolumePrefix+"*"+drillSuffix))
	for _, path := range left {
		if held := tryLock(path); held != nil {
			_ = errors.Join(removeAll(path), held.Close())
		}
	}
}
