// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"testing"
)

const featuresHead = "| Feature | Last pass |\n|---|---|\n"

func TestPageTakesItsVerdictsFromTheTable(t *testing.T) {
	c := newCheckout(t, `
full: [{name: a, run: 'true'}, {name: b, run: 'true'}]
shards: [{name: needed, required: true, run: 'true'}, {name: search, run: 'true'}]`)
	c.write(tableFile, "a 111 2001-01-02T00:00:00Z 1.5\nb 222 2001-01-01T00:00:00Z 2.5\n")
	const otherTable = "\n| Other | Table |\n|---|---|\n| stays | `unknown` passed |\n"
	c.write(pageFile, featuresHead+
		"| `code` | `needed` 2001-01-01, `a` |\n| by hand | passed |\n| tier | `make ci-full` |\n| release | `make release-check` |\n"+otherTable)
	c.expect("table -check", false, "run make gen")
	c.expect("table", true, "")
	want := featuresHead + "| `code` | `needed` **never**; `a` 2001-01-02 |\n| by hand | no recorded test |\n" +
		"| tier | `make ci-full`: all 2 parts on or after 2001-01-01, in 4 minutes |\n" +
		"| release | `make release-check`: **1 of 3 parts have never passed** |\n" + otherTable
	if got, _ := os.ReadFile(filepath.Join(c.root, pageFile)); string(got) != want {
		t.Errorf("the page is\n%s\nwant\n%s", got, want)
	}
	c.expect("table -check", true, "")

	c.write(pageFile, featuresHead+"| typo | `neded` |\n")
	c.expect("table", false, `docs/tested.md:3`, `named "neded"`)
	c.write(pageFile, featuresHead+"| forgotten | `search` |\n")
	c.expect("table", false, "no feature names the required shard `needed`")
}
