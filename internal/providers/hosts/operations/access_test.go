// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"os"
	"testing"
)

func TestInspectionNeedsOnlyTheClaim(t *testing.T) {
	h := newHost(t)
	h.do(h.installation("ours")[0])
	for id, want := range map[string]string{"ours": fmt.Sprintln(must(os.Stat(h.state("claim"))).ModTime().Unix()), "other": ""} {
		argv := []string{"/bin/sh", "-c", prologue + inspectingScript, "sh", id, "/bin/sh", "-c", "echo $SLIPWAY_SINCE"}
		if stdout, stderr, _, err := h.Exec(t.Context(), argv, nil); string(stdout) != want || err != nil {
			t.Errorf("claim %s: got %q, want %q: %s %v", id, stdout, want, stderr, err)
		}
	}
}
