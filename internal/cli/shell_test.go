// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os/exec"
	"strings"
	"testing"
)

// A shell reads each value as one word and runs nothing in it.
func TestShellCommandQuotesValues(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("bash is not installed")
	}
	for _, value := range []string{
		"demo", "", "a b", "$(echo run)", "`echo run`", "a'b", `a\'b"c`, "a;echo run", "a\necho run", "\x1b[2J\r'\\", "~", "*", "a#b", "#", "漢 字", "\u202e'x", "-n", "x=1", "!x",
	} {
		printed, err := exec.CommandContext(t.Context(), bash, "-c", shellCommand("printf '<%%s>' %s end", value)).CombinedOutput()
		if want := "<" + value + "><end>"; err != nil || string(printed) != want {
			t.Errorf("%q: the command %s gives bash %q (%v)", value, shellCommand("%s", value), printed, err)
		}
	}
	if got, want := shellCommand("kubectl edit machine/%s%s%s", "a b", namespaceFlag("default"), namespaceFlag("team one")), "kubectl edit machine/'a b' -n 'team one'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if strings.ContainsAny(shellQuote("a\x1b\nb"), "\x1b\n") {
		t.Error("shellQuote returns control characters")
	}
}
