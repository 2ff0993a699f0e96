// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"os/exec"
	"strings"
	"testing"
)

// A shell reads each value as one word and runs nothing in it.
func TestCommandQuotesValues(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("bash is not installed")
	}
	for _, value := range []string{
		"demo", "", "a b", "$(echo run)", "`echo run`", "a'b", `a\'b"c`, "a;echo run", "a\necho run", "\x1b[2J\r'\\", "~", "*", "a#b", "#", "漢 字", "\u202e'x", "-n", "x=1", "!x",
	} {
		printed, err := exec.CommandContext(t.Context(), bash, "-c", Command("printf '<%%s>' %s end", value)).CombinedOutput()
		if want := "<" + value + "><end>"; err != nil || string(printed) != want {
			t.Errorf("%q: the command %s gives bash %q (%v)", value, Command("%s", value), printed, err)
		}
	}
	if got, want := Command("kubectl edit machine/%s%s%s", "a b", Words(""), Words(Command(" -n %s", "team one"))), "kubectl edit machine/'a b' -n 'team one'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if strings.ContainsAny(Quote("a\x1b\nb"), "\x1b\n") {
		t.Error("Quote returns control characters")
	}
}
