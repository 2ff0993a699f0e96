// SPDX-License-Identifier: Apache-2.0

package runner

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// Limits bound the child processes.
type Limits struct {
	// Memory, in bytes, and CPU apply to each process.
	Memory int64
	CPU    time.Duration
	// Preparation is the time until a process has rendered its chart.
	Preparation time.Duration
	// Preparing is the number of processes that parse or render.
	Preparing int
	// Releases is the number of processes that change a release. It is higher, because waiting needs little memory, and
	// charts that wait for Pods must not block the chart of the Pod network.
	Releases int
}

// LimitsFor returns the limits in a container with this much memory; 0 means unlimited. Children get about half of it,
// because Kubernetes ends the whole container when one of its processes exceeds the limit.
func LimitsFor(available int64) Limits {
	limits := Limits{Memory: 512 << 20, CPU: 2 * time.Minute, Preparation: 5 * time.Minute, Preparing: 4, Releases: 64}
	if quarter := available / 4; quarter > 0 {
		const waitingProcess = 32 << 20
		limits.Memory = min(limits.Memory, max(quarter, 128<<20))
		limits.Preparing = int(min(int64(limits.Preparing), max(quarter/limits.Memory, 1)))
		limits.Releases = int(min(int64(limits.Releases), max(quarter/waitingProcess, 3)))
	}
	return limits
}

func containerMemory() int64 {
	for _, file := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		if text, err := os.ReadFile(file); err == nil {
			limit, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64) // "max" gives 0
			return limit
		}
	}
	return 0
}
