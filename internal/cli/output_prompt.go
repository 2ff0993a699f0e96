// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/slipway-project/slipway/internal/system/terminal"
)

// prompt asks the user at the terminal.
type prompt struct {
	ctx   context.Context
	out   io.Writer
	lines *bufio.Reader
}

// newPrompt returns nil if standard input is no terminal.
func (t *tool) newPrompt(ctx context.Context) *prompt {
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		return nil
	}
	return &prompt{ctx, t.err, bufio.NewReader(os.Stdin)}
}

func (p *prompt) confirm(question string) (bool, error) {
	fmt.Fprint(p.out, question+" [yes/no] ")
	answer, err := p.read(func() ([]byte, error) { return p.lines.ReadBytes('\n') })
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	word := strings.ToLower(strings.TrimSpace(string(answer)))
	return word == "yes" || word == "y", err
}

func (p *prompt) passphrase(file string) ([]byte, error) {
	input := int(os.Stdin.Fd())
	// An interrupt leaves ReadPassword waiting, with the echo off.
	if state, err := term.GetState(input); err == nil {
		defer func() { _ = term.Restore(input, state) }()
	}
	fmt.Fprintf(p.out, "Passphrase of %s: ", terminal.EscapeLine(file))
	defer fmt.Fprintln(p.out)
	return p.read(func() ([]byte, error) { return term.ReadPassword(input) })
}

// read returns at an interrupt, which does not end a read of the terminal.
func (p *prompt) read(read func() ([]byte, error)) ([]byte, error) {
	var text []byte
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = read()
		done <- err
	}()
	select {
	case err := <-done:
		return text, err
	case <-p.ctx.Done():
		return nil, p.ctx.Err()
	}
}
