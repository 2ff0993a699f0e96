// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/charts/runner"
)

// limitProcess needs no privileges.
func limitProcess(limits runner.Limits) error {
	// If the machine runs out of memory, the kernel should select this process. Some sandboxes refuse the write.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	sizes, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return err
	}
	var pages uint64
	if _, err := fmt.Sscan(string(sizes), &pages); err != nil {
		return err
	}
	for kind, value := range map[int]uint64{
		// This stops one huge allocation, which watchMemory would see too late. The factor allows for fragmentation and threads.
		unix.RLIMIT_AS:    pages*uint64(os.Getpagesize()) + 2*uint64(limits.Memory),
		unix.RLIMIT_CPU:   uint64(limits.CPU / time.Second),
		unix.RLIMIT_FSIZE: 0,
		unix.RLIMIT_CORE:  0,
	} {
		var current unix.Rlimit
		if err := unix.Getrlimit(kind, &current); err != nil {
			return err
		}
		value = min(value, current.Max)
		if err := unix.Setrlimit(kind, &unix.Rlimit{Cur: value, Max: value}); err != nil {
			return err
		}
	}
	return nil
}
