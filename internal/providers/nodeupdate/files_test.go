// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// No link is possible between two file systems, such as those of /opt and /var.
func TestPutProgramWithoutLink(t *testing.T) {
	n := newTestNode(t)
	program := strings.Repeat("program", 1<<20)
	n.write("/staged", program)
	n.write("/bin/kubelet", "old")
	if os.Chmod(n.root+"/staged", 0o751) != nil || os.Chtimes(n.root+"/staged", time.Time{}, time.Unix(7, 0)) != nil {
		t.Fatal("cannot set the mode and time of the program")
	}
	put := func(limit string) ([]byte, error) {
		text := "set -e; ln() { false; }; trap '' XFSZ; ulimit -f " + limit + "\n"
		for _, name := range []string{"state", "files"} {
			part, _ := scripts.ReadFile("scripts/" + name + ".sh") // embedded
			text += string(part)
		}
		command := exec.CommandContext(t.Context(), "sh", "-c", text+`put "$root/staged" /bin/kubelet`)
		command.Env = append(os.Environ(), "SLIPWAY_ROOT="+n.root)
		return command.CombinedOutput()
	}
	if output, err := put("100"); err == nil || n.read("/bin/kubelet") != "old" {
		t.Fatalf("a copy that was cut off must fail and leave the old program: %v: %s", err, output)
	}
	if output, err := put("unlimited"); err != nil || n.read("/bin/kubelet") != program {
		t.Fatalf("the program is not in place: %v: %s", err, output)
	}
	if info, err := os.Stat(n.root + "/bin/kubelet"); err != nil || info.Mode() != 0o751 || info.ModTime().Unix() != 7 {
		t.Errorf("the copy has lost the mode or the time: %+v, %v", info, err)
	}
}
