// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestInvalidFormatFile(t *testing.T) {
	home := newHome(t)
	for _, text := range []string{"", "two", "-1", "0", "99999999999999999999", "2 3"} {
		if err := os.WriteFile(home.Path(FormatFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := home.Format(); err == nil || !strings.Contains(err.Error(), home.Path(FormatFile)) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// An interrupted step is repeated, and earlier steps are not.
func TestInterruptedMigrationIsRepeated(t *testing.T) {
	home := newHome(t)
	var ran []int
	fails := true
	step := func(from int) migration {
		return func(Dir) error {
			ran = append(ran, from)
			if from == 2 && fails {
				return errors.New("killed")
			}
			return nil
		}
	}
	steps := map[int]migration{1: step(1), 2: step(2), 3: step(3)}
	if err := home.Migrate(steps, 4); err == nil || !strings.Contains(err.Error(), "from format 2 to 3") {
		t.Errorf("failing step: %v", err)
	}
	fails = false
	// The directory is at format 2 now, the newest that this program supports.
	if err := home.Migrate(steps, 4); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]int{1, 2, 2, 3}, ran); diff != "" {
		t.Error(diff)
	}
}

func TestEachOlderFormatHasMigration(t *testing.T) {
	for from := firstFormat; from < Format; from++ {
		if Migrations[from] == nil {
			t.Errorf("no migration from format %d to %d", from, from+1)
		}
	}
	if len(Migrations) != Format-firstFormat {
		t.Errorf("%d migrations for %d formats", len(Migrations), Format)
	}
}
