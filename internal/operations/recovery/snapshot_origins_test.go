// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

func TestOrigins(t *testing.T) {
	list := []snapshots.Info{{ClusterUID: "new"}, {ClusterUID: "01234567-89"}}
	for want, got := range map[string][]string{
		"this, other (01234567)": Origins(list, "new"),
		"other (01234567)":       Origins(list[1:], "new"),
		"new, 01234567":          Origins(list, ""),
		"":                       append(Origins(list[:1], "new"), Origins(list[1:], "")...),
	} {
		if strings.Join(got, ", ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
