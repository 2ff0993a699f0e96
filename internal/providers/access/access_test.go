// SPDX-License-Identifier: Apache-2.0

package access

import (
	"context"
	"io"
	"strings"
	"testing"
)

func TestFailureHasAReason(t *testing.T) {
	for _, test := range []struct {
		code         int
		stderr, want string
	}{
		{137, "", "exit code 137 on a: the program was killed"},
		{137, "no\nroom\n", "exit code 137 on a: no room"},
		{1, "\n", "exit code 1 on a: the program has given no reason"},
	} {
		node := Node{Name: "a", Stream: func(context.Context, []string, io.Reader, io.Writer) ([]byte, int, error) {
			return []byte(test.stderr), test.code, nil
		}}
		if err := node.Run(t.Context(), "", nil, io.Discard); err == nil || !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("got %v; want %s", err, test.want)
		}
	}
}
