// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	commandTimeout = time.Hour
	keptOutput     = 64 << 10
)

// inContainer quotes no output, which may have the application's data. The end of the job interrupts no command.
func (s *session) inContainer(name string, argv []string) error {
	if len(argv) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	var output tail
	command := exec.CommandContext(ctx, s.program("crictl"), append([]string{"exec", s.Container}, argv...)...)
	command.Stdout, command.Stderr, command.WaitDelay = &output, &output, time.Second
	path, err := s.keptFor(s.Folders[0])+"."+name+".log", command.Run()
	if err == nil {
		_ = os.Remove(path) // it may be that of an earlier failure
		return nil
	}
	outcome := "could not be run"
	status := statusInContainer(output)
	if ctx.Err() != nil {
		outcome = "has not ended within an hour"
	} else if status != "" {
		outcome = "has exited with status " + status
	} else {
		output = fmt.Appendln(output, "crictl:", err)
	}
	where := "root finds the end of its output in " + strings.TrimPrefix(path, s.root) + " on this Machine"
	if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, output, 0o600)); err != nil {
		where = fmt.Sprintf("its output is lost (%v), so try it with kubectl exec", errors.Unwrap(err))
	}
	return fmt.Errorf("the command %s the backup %s; %s; correct the VolumePolicy", name, outcome, where)
}

// program returns the path of one of the machine's programs.
func (s *session) program(name string) string {
	return s.root + node.LookPath(undo.Tree{Root: s.root}, node.SearchPath, name)
}

// tail keeps the end of an output of any size.
type tail []byte

func (t *tail) Write(data []byte) (int, error) {
	*t = append(*t, data...)
	*t = (*t)[max(0, len(*t)-keptOutput):]
	return len(data), nil
}
