// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/test/programs"
)

// asProcess is the first argument that makes the test binary a process which tests can kill. The second is its task: run
// or broken. The third is the data directory to run.
const asProcess = "as-process"

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == asProcess {
		os.Exit(runProcess(os.Args[2]))
	}
	os.Exit(m.Run())
}

func runProcess(task string) int {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	if task == "broken" {
		fmt.Println("Error: broken on purpose")
		return 3
	}
	m, err := Start(ctx, Options{Home: os.Args[3], BinariesDir: os.Getenv(programs.BinariesVariable)})
	if err != nil {
		fmt.Println("Error:", err)
		return 1
	}
	if err := m.Report("controllers", true, "none"); err != nil {
		fmt.Println("Error:", err)
		return 1
	}
	if err := m.MarkReady(); err != nil {
		fmt.Println("Error:", err)
		return 1
	}
	<-ctx.Done()
	if err := m.Stop(context.Background()); err != nil {
		fmt.Println("Error:", err)
		return 1
	}
	return 0
}
