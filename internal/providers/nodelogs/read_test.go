// SPDX-License-Identifier: Apache-2.0

package nodelogs

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/providers/access"
)

const journal = `2026-01-01T10:00:00+0000 kubelet[1]: of an earlier machine
                                     and its second line
2026-01-02T10:00:00+0000 kubelet[2]: -- cursor: quoted
2026-01-02T10:00:01+00:00 kubelet[2]: last
-- cursor: s=1;i=2
-- since: 2026-01-02T10:00:00
`

func TestJournalBeginsWithThisMachine(t *testing.T) {
	got, want := parse(Kubelet, journal, 10, 1000), strings.Join(strings.SplitAfter(journal, "\n")[2:4], "")
	if string(got.Text) != want || got.Cursor != "s=1;i=2" || got.Cut {
		t.Errorf("got %q with cursor %q, cut: %t", got.Text, got.Cursor, got.Cut)
	}
}

func TestStoppedMachineShowsItsConsole(t *testing.T) {
	node := access.Node{
		Stream: func(context.Context, []string, io.Reader, io.Writer) ([]byte, int, error) {
			return nil, 0, errors.New("not running")
		},
		Console: func(context.Context) (string, error) { return "\x1b[31mno cgroups\r\n", nil },
	}
	got := read(t.Context(), node, Request{Sources: []string{Bootstrap, Kubelet}, Tail: 5})
	if len(got.Parts) != 1 || string(got.Parts[0].Text) != "no cgroups\n" || got.Problem != "not running" {
		t.Errorf("got %+v", got)
	}
}

func TestRedact(t *testing.T) {
	for _, secret := range []string{"abcdef.0123456789abcdef", "eyJhbGciOiJSUzI1.eyJhdWQiOlsi.c2ln", "LS0tLS1CRUdJTiBSU0Eg", strings.Repeat("MIIE", 16)} {
		if got := Redact("a\r\nkubelet[1]: " + secret + "\r\nb\n"); got != "a\nkubelet[1]: [redacted]\nb\n" {
			t.Errorf("got %q", got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(journal, uint8(1), uint16(100))
	f.Add("token=a\n\xff\x1b[2J", uint8(9), uint16(14))
	f.Fuzz(func(t *testing.T, output string, lines uint8, room uint16) {
		got := string(parse(Kubelet, output, int(lines), int(room)).Text)
		if len(got) > int(room) || strings.Count(got, "\n") > int(lines) || strings.Contains(got, "\x1b") || got != "" && !strings.HasSuffix(got, "\n") {
			t.Errorf("got %q", got)
		}
	})
}
