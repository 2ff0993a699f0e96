// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone"
)

// processUsage is the usage of one process during a measurement.
type processUsage struct {
	cpuTime time.Duration
	// peakResident is the highest resident memory in bytes.
	peakResident int64
}

// usageRecorder polls processes until stop is called.
type usageRecorder struct {
	processes []standalone.Process
	// initialCPU is the CPU time of each process before the measurement.
	initialCPU map[string]time.Duration
	usage      map[string]processUsage
	cancel     context.CancelFunc
	result     chan error
}

func recordUsage(ctx context.Context, processes []standalone.Process) *usageRecorder {
	ctx, cancel := context.WithCancel(ctx)
	r := &usageRecorder{processes: processes, initialCPU: map[string]time.Duration{}, usage: map[string]processUsage{}, cancel: cancel, result: make(chan error, 1)}
	if err := r.poll(); err != nil {
		r.result <- err
		return r
	}
	go func() { r.result <- r.run(ctx) }()
	return r
}

func (r *usageRecorder) run(ctx context.Context) error {
	ticker := time.NewTicker(500 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return r.poll()
		case <-ticker.C:
		}
		if err := r.poll(); err != nil {
			return err
		}
	}
}

func (r *usageRecorder) poll() error {
	for _, process := range r.processes {
		cpuTime, resident, err := readProcess(process.PID)
		if err != nil {
			return fmt.Errorf("%s has ended or restarted: %w", process.Name, err)
		}
		if _, known := r.initialCPU[process.Name]; !known {
			r.initialCPU[process.Name] = cpuTime
		}
		r.usage[process.Name] = processUsage{cpuTime: cpuTime - r.initialCPU[process.Name], peakResident: max(r.usage[process.Name].peakResident, resident)}
	}
	return nil
}

// stop returns the usage by process name. It returns an error if a process has ended.
func (r *usageRecorder) stop() (map[string]processUsage, error) {
	r.cancel()
	if err := <-r.result; err != nil {
		return nil, err
	}
	return r.usage, nil
}

// readProcess returns the CPU time of a process since its start, and its resident memory in bytes.
func readProcess(pid int) (cpuTime time.Duration, resident int64, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	// Field 2 is the program's name in parentheses, which can contain any character. Fields 14 and 15 are the user and system
	// time in ticks of 10 ms, and field 24 is the resident memory in pages.
	_, rest, _ := strings.Cut(string(stat[strings.LastIndexByte(string(stat), ')')+1:]), " ")
	fields := strings.Fields(rest)
	if len(fields) < 22 {
		return 0, 0, fmt.Errorf("read /proc/%d/stat: %q has too few fields", pid, stat)
	}
	var numbers [3]int64
	for i, field := range []string{fields[11], fields[12], fields[21]} {
		if numbers[i], err = strconv.ParseInt(field, 10, 64); err != nil {
			return 0, 0, fmt.Errorf("read /proc/%d/stat: %w", pid, err)
		}
	}
	return time.Duration(numbers[0]+numbers[1]) * time.Second / 100, numbers[2] * int64(os.Getpagesize()), nil
}
