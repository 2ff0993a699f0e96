// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestCommandErrorIncludesOutput(t *testing.T) {
	for script, reason := range map[string]string{
		"seq 1 5000; seq 1 5000 >&2; echo the reason >&2; exit 3": "the reason",
		"seq 1 5000; echo last words; exit 3":                     "last words", // nothing on standard error
	} {
		_, err := Command{Program: "sh", Args: []string{"-c", script}}.Run(t.Context())
		buildtest.ExpectError(t, err, "exit status 3", reason)
		if len(err.Error()) > tailSize+200 {
			t.Errorf("the error has %d bytes", len(err.Error()))
		}
	}
	output, err := Command{Program: "cat", Stdin: strings.NewReader("in")}.Run(t.Context())
	if err != nil || output != "in" {
		t.Errorf("%q, %v", output, err)
	}
}

func TestCommandCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := (Command{Program: "sleep", Args: []string{"60"}}).Run(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}

func TestFindProgramErrorHasRemedy(t *testing.T) {
	_, err := findProgram("no-such-program", "building", "install it")
	buildtest.ExpectError(t, err, "building needs no-such-program", "not installed", "install it")
}
