// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"strings"
	"testing"
)

func TestDetachReturnsOutputOfFailedProcess(t *testing.T) {
	_, err := Detach(t.Context(), Options{Home: t.TempDir()}, []string{asProcess, "broken"})
	if err == nil || !strings.Contains(err.Error(), "broken on purpose") || !strings.Contains(err.Error(), "exit status 3") {
		t.Errorf("detach: %v", err)
	}
}
