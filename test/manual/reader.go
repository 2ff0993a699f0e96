// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/eventually"
)

// commandLimit ends a command that hangs.
const commandLimit = 30 * time.Minute

// query matches commands that change nothing. They are repeated until the controllers have caught up, as they have before a person has typed.
var query = regexp.MustCompile(`^(slipway (get|describe|why|status|logs)|kubectl .*get|promtool query)\b`)

// Reader follows a page.
type Reader struct {
	// Folder is the working directory.
	Folder string
	Env    []string
	// Replace has pairs of a text in the page, such as an address, and its value in the test.
	Replace []string
}

// Follow saves the blocks that name a file, applies the blocks of "diff", and runs the blocks of "console". Each command must
// succeed, and print output of the shape that the page shows, if it shows any. The log has the real output.
func (r Reader) Follow(t *testing.T, page string) {
	t.Helper()
	blocks, _ := Parse(strings.NewReplacer(r.Replace...).Replace(page))
	if len(blocks) == 0 {
		t.Fatal("the page has no code")
	}
	for _, block := range blocks {
		if block.File() != "" {
			if err := r.save(block); err != nil {
				t.Fatalf("line %d: %v", block.Line, err)
			}
		} else if block.Language == "console" {
			for _, command := range block.Commands() {
				r.run(t, command)
			}
		}
	}
}

func (r Reader) save(block Block) error {
	path := filepath.Join(r.Folder, block.File())
	if block.Language != "diff" {
		return os.WriteFile(path, []byte(block.Text), 0o600)
	}
	var before, after string
	for line := range strings.Lines(block.Text) {
		if line[0] == ' ' || line[0] == '-' {
			before += line[1:]
		}
		if line[0] == ' ' || line[0] == '+' {
			after += line[1:]
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if count := strings.Count(string(text), before); count != 1 {
		return fmt.Errorf("%s has these lines %d times:\n%s", block.File(), count, before)
	}
	return os.WriteFile(path, []byte(strings.Replace(string(text), before, after, 1)), 0o600)
}

func (r Reader) shell(ctx context.Context, script string) *exec.Cmd {
	command := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	command.Dir, command.Env, command.WaitDelay = r.Folder, r.Env, 10*time.Second
	return command
}

func (r Reader) run(t *testing.T, command Command) {
	t.Helper()
	if server, inBackground := strings.CutSuffix(command.Text, " &"); inBackground {
		process := r.shell(t.Context(), "exec "+server)
		if err := process.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = process.Wait() })
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), commandLimit)
	defer cancel()
	for deadline := time.Now().Add(eventually.Limit); ; time.Sleep(500 * time.Millisecond) {
		output, err := r.shell(ctx, command.Text).CombinedOutput()
		matches := command.Output == "" || HasShape(string(output), command.Output)
		if (err != nil || !matches) && query.MatchString(command.Text) && time.Now().Before(deadline) && !t.Failed() {
			continue
		}
		t.Logf("\n$ %s\n%s", command.Text, r.asInPage(string(output)))
		if err != nil {
			t.Fatalf("line %d: %s: %v", command.Line, command.Text, err)
		}
		if !matches {
			t.Errorf("line %d: the page shows other output:\n%s", command.Line, r.asInPage(command.Output))
		}
		return
	}
}

func (r Reader) asInPage(text string) string {
	var pairs []string
	for pair := range slices.Chunk(r.Replace, 2) {
		pairs = append(pairs, pair[1], pair[0])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
