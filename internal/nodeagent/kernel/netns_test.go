// SPDX-License-Identifier: Apache-2.0

package kernel

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// TestNetnsSysctls uses the real kernel, in a namespace of its own.
func TestNetnsSysctls(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("needs root; set SLIPWAY_TEST_NETNS=1")
	}
	runtime.LockOSThread() // the thread ends with the test
	tree := undo.Tree{Root: t.TempDir()}
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	if err := tree.Link("/proc/sys/net", "/proc/sys/net"); err != nil {
		t.Fatal(err)
	}
	state := func() string {
		return fmt.Sprint(strings.Fields(tree.Text("/proc/sys/net/core/somaxconn") + tree.Text("/proc/sys/net/ipv4/ip_local_port_range") +
			tree.Text("/proc/sys/net/ipv4/ip_local_reserved_ports")))
	}
	before := state()
	const good = "net.core.somaxconn = 77\nnet.ipv4.ip_local_port_range = 2000 3000\nnet.ipv4.ip_local_reserved_ports = 2500\n"
	for _, step := range []struct{ sysctls, refusal, want string }{
		{good, "<nil>", "[77 2000 3000 2500]"},
		{good + "net.ipv4.tcp_keepalive_time = soon", "refuses the value of the sysctl net.ipv4.tcp_keepalive_time (invalid argument)", "[77 2000 3000 2500]"},
		{"net.ipv4.route.flush = 1", "cannot be read", "[77 2000 3000 2500]"},
		{"", "<nil>", before},
	} {
		if err := change(&node.Node{Tree: tree}, "", step.sysctls); !strings.Contains(fmt.Sprint(err), step.refusal) || state() != step.want {
			t.Errorf("%+v gives %s, %v", step, state(), err)
		}
	}
}
