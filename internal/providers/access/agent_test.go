// SPDX-License-Identifier: Apache-2.0

package access

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestAgentIsSentOnce(t *testing.T) {
	const program = "#!/bin/sh\necho usage:; echo \"\\\"$1 $(cat)\\\"\"\n"
	root, sent, cutAt := t.TempDir(), 0, 9
	write := func(path, text string) {
		if err := os.WriteFile(root+path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("/source", program)
	agent := Agent{Version: "1", Find: func(_ context.Context, architecture string) (string, error) {
		return map[string]string{runtime.GOARCH: root + "/source"}[architecture], nil
	}}
	machine := Node{Stream: func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		if argv[2] == sendScript {
			data, _ := io.ReadAll(io.LimitReader(stdin, int64(cutAt)))
			stdin, sent, cutAt = bytes.NewReader(data), sent+len(data), 1000
		}
		command, stderr := exec.CommandContext(ctx, argv[0], argv[1:]...), &bytes.Buffer{}
		command.Env, command.Stdin, command.Stdout, command.Stderr = append(os.Environ(), "SLIPWAY_ROOT="+root), stdin, stdout, stderr
		_ = command.Run() // the exit code reports it
		return stderr.Bytes(), command.ProcessState.ExitCode(), nil
	}}
	expect := func(want string, total int) {
		t.Helper()
		var answer string
		err := agent.Ask(t.Context(), machine, Call{Args: []string{"a"}, Input: io.NewSectionReader(strings.NewReader("input"), 0, 5)}, &answer)
		if !strings.Contains(fmt.Sprint(answer, err), want) || sent != total {
			t.Fatalf("got %q, %v after %d bytes; want %q after %d", answer, err, sent, want, total)
		}
	}
	expect("cut off", 9)
	expect("a input", len(program))
	expect("a input", len(program))
	agent.Version, sent = "2", 0
	write(protocol.Program+".2.part", program+"of another file")
	expect("damaged", 0)
	expect("a input", len(program))
	agent.Version, sent = "3", 0
	write("/source", "#!/missing\n")
	expect("slipway image build", 11)
	if files, _ := filepath.Glob(root + protocol.Program + "*"); !slices.Equal(files, []string{root + protocol.Program, root + protocol.Program + ".2"}) {
		t.Errorf("the node has %q", files)
	}
}
