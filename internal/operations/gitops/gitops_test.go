// SPDX-License-Identifier: Apache-2.0

package gitops

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

func TestPathsShowNoValues(t *testing.T) {
	path := fieldpath.MakePathOrDie("extraArgs", fieldpath.KeyByFields("name", "token", "value", "secret"), "value")
	if got := pathText(path); got != "extraArgs[token].value" {
		t.Error(got)
	}
}

func TestWarningsAreLimited(t *testing.T) {
	var shown []string
	c := Collect(nil, &shown).(*warningClient)
	for i := range 1000 {
		c.show(fmt.Sprint(i))
	}
	if len(shown) != maxWarnings+1 || !strings.Contains(shown[maxWarnings], "further objects") {
		t.Error(shown)
	}
}
