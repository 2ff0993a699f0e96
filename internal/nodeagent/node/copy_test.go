// SPDX-License-Identifier: Apache-2.0

package node

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// No link is possible between two file systems, such as /opt and /var. A file that is no program takes the same way.
func TestPut(t *testing.T) {
	n, content := &Node{Tree: undo.Tree{Root: t.TempDir()}}, strings.Repeat("program", 1<<20)
	n.Store("/staged", content)
	n.Fail(errors.Join(n.Tree.Link("/bin/kubelet", "old"), os.Chmod(n.Tree.At("/staged"), 0o640), os.Chtimes(n.Tree.At("/staged"), time.Time{}, time.Unix(7, 0))))
	n.Copy("/bin/kubelet", "/saved")
	var limit syscall.Rlimit
	n.Fail(syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	n.Fail(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 1 << 20, Max: limit.Max}))
	full := n.Aside()
	full.Put("/staged", "/bin/kubelet")
	full.Store("/done", "")
	if n.Fail(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)); full.OK() || !n.Same("/saved", "/bin/kubelet") || n.Has("/done") {
		t.Errorf("a copy that was cut off must fail, leave the old file, and stop the next step: %v", full.Err)
	}
	n.Put("/staged", "/bin/kubelet")
	if info, err := os.Lstat(n.Tree.At("/bin/kubelet")); err != nil || n.Get("/bin/kubelet") != content || info.Mode() != 0o640 || info.ModTime().Unix() != 7 {
		t.Errorf("the copy has lost its content, mode or time: %+v, %v, %v", info, err, n.Err)
	}
}

func TestEndsOfPrograms(t *testing.T) {
	for script, want := range map[string]string{"kill -KILL $$": "was killed", "echo cause >&2; exit 3": "3\ncause", "exec sleep 600": "not end in time"} {
		n, limit := &Node{System: Linux{}}, time.Minute
		if strings.Contains(script, "sleep") {
			limit = time.Second
		}
		if n.RunWithin(limit, nil, "sh", "-c", script); !strings.HasSuffix(fmt.Sprint(n.Err), want) {
			t.Errorf("%s gives %v", script, n.Err)
		}
	}
}
