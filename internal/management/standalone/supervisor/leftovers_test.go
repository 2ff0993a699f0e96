// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"os/exec"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
)

func TestIsClusterChild(t *testing.T) {
	home := datadir.Dir("/data")
	cases := []struct {
		arguments []string
		dir       string
		want      bool
	}{
		{[]string{"etcd", "--name=slipway", "--data-dir=etcd"}, "/data", true},
		{[]string{"/opt/etcd", "--data-dir=etcd"}, "/data", true},
		{[]string{"etcd", "--data-dir=etcd"}, "/other", false},
		{[]string{"etcd", "--data-dir=other"}, "/data", false},
		{[]string{"vim", "--data-dir=etcd"}, "/data", false},
		{nil, "/data", false},
	}
	for _, c := range cases {
		if got := isClusterChild(home, c.arguments, c.dir); got != c.want {
			t.Errorf("%v in %s: %v", c.arguments, c.dir, got)
		}
	}
}

// A process is a leftover if its name, its argument and its working directory match.
func TestStopLeftovers(t *testing.T) {
	home, other := homes.New(t), homes.New(t)
	waits := map[datadir.Dir]chan error{}
	for _, dir := range []datadir.Dir{home, other} {
		// The shell passes the identifying argument to the script as $1.
		command := exec.Command("/bin/sh", "-c", "read forever", IdentifyingArguments[EtcdName])
		command.Args = []string{EtcdName, "-c", "read forever", IdentifyingArguments[EtcdName]}
		command.Dir = string(dir)
		stdin, err := command.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := command.Start(); err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		waits[dir] = ended
		go func() { ended <- command.Wait() }()
		t.Cleanup(func() { _ = stdin.Close() })
		// The arguments become readable shortly after Start returns.
		eventually.True(t, "the arguments are readable", func() bool {
			return isClusterChild(dir, process.CommandLine(command.Process.Pid), process.WorkingDirectory(command.Process.Pid))
		})
	}
	found, err := StopLeftovers(home, 10*time.Second)
	if err != nil || len(found) != 1 || found[0].Name != EtcdName {
		t.Fatalf("found %v, %v", found, err)
	}
	if err := <-waits[home]; err == nil {
		t.Error("the leftover was not killed")
	}
	if left, _ := FindLeftovers(home); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
	if left, _ := FindLeftovers(other); len(left) != 1 {
		t.Errorf("leftovers of the other data directory: %v", left)
	}
}
