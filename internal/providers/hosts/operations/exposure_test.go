// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"testing"
)

func TestListenersLeaveOutLoopback(t *testing.T) {
	h := newHost(t)
	sockets := func(addresses ...string) (text string) {
		for i, address := range addresses {
			text += fmt.Sprintf("   %d: %s 00000000:0000 0A 00000000:00000000\n", i, address)
		}
		return text + "   9: 0500000A:C350 0900000A:0016 01 00000000:00000000\n"
	}
	h.write(h.root+"/proc/net/tcp", sockets("00000000:0016", "3500007F:0035", "0500007F:1538", "0500000A:1538", "0500000A:006F"))
	h.write(h.root+"/proc/net/tcp6",
		sockets("00000000000000000000000000000000:192B", "00000000000000000000000001000000:0019", "0000000000000000FFFF00000100007F:1F90"))
	h.write(h.control+"/bin/ss", `#!/bin/sh
cat <<END
State  Recv-Q Send-Q Local Address:Port Peer Address:PortProcess
LISTEN 0      128          0.0.0.0:22        0.0.0.0:*    users:(("sshd",pid=7,fd=3),("systemd",pid=1,fd=9))
LISTEN 0      4096   127.0.0.53%lo:53        0.0.0.0:*    users:(("systemd-resolve",pid=8,fd=3))
LISTEN 0      128         10.0.0.5:5432      0.0.0.0:*    users:(("postgres",pid=9,fd=3))
LISTEN 0      128        127.0.0.5:5432      0.0.0.0:*    users:(("pgbouncer",pid=10,fd=3))
LISTEN 0      64          10.0.0.5:111       0.0.0.0:*
LISTEN 0      4096               *:6443            *:*    users:(("kube-apiserver",pid=11,fd=3))
END`)
	if got := fmt.Sprint(listenersOf(must(read(t.Context(), h, listenersScript)))); got != "map[22:sshd 111: 5432:postgres 6443:kube-apiserver]" {
		t.Errorf("got %s", got)
	}
}
