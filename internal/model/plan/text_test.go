// SPDX-License-Identifier: Apache-2.0

package plan

import "testing"

func TestJoinFirst(t *testing.T) {
	items := []string{"a", "b", "c", "d"}
	for _, test := range []struct {
		limit     int
		separator string
		want      string
	}{
		{4, ", ", "a, b, c, d"},
		{2, ", ", "a, b and 2 more"},
		{2, "; ", "a; b; and 2 more"},
	} {
		if got := JoinFirst(items, test.limit, test.separator); got != test.want {
			t.Errorf("JoinFirst(%v, %d, %q) = %q, want %q", items, test.limit, test.separator, got, test.want)
		}
	}
}
