// SPDX-License-Identifier: Apache-2.0

package parsed

import "testing"

func TestLongTextsFillTheCacheSooner(t *testing.T) {
	for length, want := range map[int]int{100: 70, 1 << 20: 71} {
		var cache Cache[int]
		text, calls := make([]byte, length), 0
		for i := range 71 { // the last text is the first again
			text[0] = byte(i % 70)
			if got, err := cache.GetOrParse(text, func(text []byte) (int, error) { calls++; return int(text[0]), nil }); got != i%70 || err != nil {
				t.Fatalf("text %d gives %d, %v", i, got, err)
			}
		}
		if calls != want {
			t.Errorf("parsed %d texts of %d bytes; want %d", calls, length, want)
		}
	}
}
