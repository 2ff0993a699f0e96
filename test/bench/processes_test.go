// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone"
)

func TestRecordUsage(t *testing.T) {
	before, resident, err := readProcess(os.Getpid())
	if err != nil || resident < 1<<20 {
		t.Fatalf("this process has %d bytes of resident memory: %v", resident, err)
	}
	self := []standalone.Process{{Name: "self", PID: os.Getpid()}}
	recorder := recordUsage(t.Context(), self)
	for now := before; now < before+200*time.Millisecond; { // use CPU time
		if now, _, err = readProcess(os.Getpid()); err != nil {
			t.Fatal(err)
		}
	}
	usage, err := recorder.stop()
	if err != nil || usage["self"].peakResident < 1<<20 || usage["self"].cpuTime < 100*time.Millisecond || usage["self"].cpuTime > time.Minute {
		t.Errorf("usage %+v, %v", usage, err)
	}
	// Earlier CPU time does not count.
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if usage, err = recordUsage(ended, self).stop(); err != nil || usage["self"].cpuTime >= before+200*time.Millisecond {
		t.Errorf("usage %+v, %v", usage, err)
	}
}

// The usage would be wrong if a process was restarted.
func TestRecordUsageOfEndedProcess(t *testing.T) {
	ended := exec.Command("true")
	if err := ended.Run(); err != nil {
		t.Fatal(err)
	}
	if _, err := recordUsage(t.Context(), []standalone.Process{{Name: "etcd", PID: ended.Process.Pid}}).stop(); err == nil || !strings.Contains(err.Error(), "etcd has ended") {
		t.Errorf("got %v", err)
	}
}
