// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"io/fs"
	"os"
	"path"
	"reflect"
	"strings"
	"testing"
)

var repository = os.DirFS("../..")

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pages returns the texts of the manual by their paths.
func pages(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	must(t, fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch top, _, _ := strings.Cut(name, "/"); {
		case err == nil && entry.IsDir() && top != "." && top != "docs" && top != "examples":
			return fs.SkipDir
		case err != nil || path.Ext(name) != ".md":
			return err
		}
		text, err := fs.ReadFile(repository, name)
		texts[name] = string(text)
		return err
	}))
	return texts
}

// expectError expects no error if want is empty.
func expectError(t *testing.T, input string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s\ngot %v, want %q", input, err, want)
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	all := pages(t)
	indexes := map[string]string{"docs/adr": "docs/adr/README.md", "docs/reference/kinds": "docs/reference/kinds.md"}
	for name := range all {
		index := indexes[path.Dir(name)]
		if index == "" || index == name {
			index = "docs/README.md"
		}
		if link, below := strings.CutPrefix(name, path.Dir(index)+"/"); below && name != index && !strings.Contains(all[index], "]("+link+")") {
			t.Errorf("%s has no link to %s", index, link)
		}
	}
}

const samplePage = "1. Run:\n   ```console\n   $ one \\\n       --two\n   out \\\n   $ three\n   ```\n````sh\n```\n````\nend"

func TestParse(t *testing.T) {
	blocks, prose := Parse(samplePage)
	var got []Command
	for _, block := range blocks {
		got = append(got, block.Commands()...)
	}
	want := []Command{{3, "one --two", "out \\\n"}, {6, "three", ""}, {9, "```", ""}}
	if !reflect.DeepEqual(got, want) || prose != "1. Run:"+strings.Repeat("\n", 10)+"end" {
		t.Errorf("got %+v and %q", got, prose)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(samplePage)
	f.Fuzz(func(t *testing.T, page string) {
		blocks, _ := Parse(page)
		lines := strings.Split(page+"\n", "\n")
		for _, block := range blocks {
			for _, command := range block.Commands() {
				invocations(command.Text)
				if line := lines[command.Line-1]; !strings.HasSuffix(line, command.Text) && !strings.HasSuffix(line, `\`) {
					t.Errorf("line %d is %q, not %q", command.Line, line, command.Text)
				}
			}
		}
	})
}
