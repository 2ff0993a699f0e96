// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/eventually"
)

// ignoreSignalVariable makes the test binary a process that does not end after a signal.
const ignoreSignalVariable = "SLIPWAY_TEST_NEVER_ENDING"

// One interrupt, even if signaled twice, allows a graceful stop. A later Ctrl-C ends the process at once, a later
// SIGTERM does not.
func TestSecondInterruptEndsProcess(t *testing.T) {
	if os.Getenv(ignoreSignalVariable) != "" {
		ctx, stop := signalContext(t.Context())
		defer stop()
		fmt.Println("runs")
		<-ctx.Done()
		fmt.Println("stops")
		time.Sleep(eventually.Limit)
		return
	}
	t.Parallel()
	if signal.Ignored(os.Interrupt) { // as in the background of a script; the process would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		command := exec.Command(os.Args[0], "-test.run=^TestSecondInterruptEndsProcess$")
		command.Env = append(os.Environ(), ignoreSignalVariable+"=1")
		output, err := command.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := command.Start(); err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(output)
		waitForLine(t, lines, "runs")
		sendSignal(t, command, signal)
		sendSignal(t, command, signal)
		waitForLine(t, lines, "stops")
		time.Sleep(2 * repeatedSignalWindow)
		sendSignal(t, command, syscall.SIGTERM)
		// On a busy machine the window of the process may end later than the sleep here.
		go func() {
			for command.Process.Signal(syscall.SIGINT) == nil {
				time.Sleep(100 * time.Millisecond)
			}
		}()
		_ = command.Wait()
		status, _ := command.ProcessState.Sys().(syscall.WaitStatus)
		if !status.Signaled() || status.Signal() != syscall.SIGINT {
			t.Errorf("Ctrl-C after %s: %s", signal, command.ProcessState)
		}
	}
}

func waitForLine(t *testing.T, lines *bufio.Scanner, want string) {
	t.Helper()
	for lines.Scan() {
		if lines.Text() == want {
			return
		}
	}
	t.Fatalf("the process ended before it printed %q: %v", want, lines.Err())
}

func sendSignal(t *testing.T, command *exec.Cmd, signal syscall.Signal) {
	t.Helper()
	if err := command.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}
