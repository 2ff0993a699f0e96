// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestNewerFormatIsRejectedAndUnchanged(t *testing.T) {
	home := newHome(t)
	for path, text := range map[string]string{home.path(formatFile): fmt.Sprintln(Format + 1), home.settingsPath(): `{"kubernetesVersion":"v1.37.1"}`} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	before := content(t, string(home))
	programs := fakeBinaries(t, map[string]string{apiServerName: "echo Kubernetes v1.37.1"})
	for name, use := range map[string]func() error{
		"start": func() error {
			_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: programs})
			return err
		},
		"detach":           func() error { _, err := Detach(t.Context(), Options{Home: string(home)}, nil); return err },
		"down":             func() error { _, err := Down(t.Context(), string(home)); return err },
		"status":           func() error { _, err := Status(t.Context(), string(home)); return err },
		"recorded version": func() error { _, err := RecordedVersion(string(home)); return err },
	} {
		err := use()
		if !errors.Is(err, ErrNewerFormat) || !strings.Contains(err.Error(), fmt.Sprint("format ", Format+1)) || !strings.Contains(err.Error(), string(home)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if diff := cmp.Diff(before, content(t, string(home))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}

func TestInvalidFormatFile(t *testing.T) {
	home := newHome(t)
	for _, text := range []string{"", "two", "-1", "0", "99999999999999999999", "2 3"} {
		if err := os.WriteFile(home.path(formatFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := home.format(); err == nil || !strings.Contains(err.Error(), home.path(formatFile)) {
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
		return func(dataDir) error {
			ran = append(ran, from)
			if from == 2 && fails {
				return errors.New("killed")
			}
			return nil
		}
	}
	steps := map[int]migration{1: step(1), 2: step(2), 3: step(3)}
	if err := home.migrate(steps, 4); err == nil || !strings.Contains(err.Error(), "from format 2 to 3") {
		t.Errorf("failing step: %v", err)
	}
	fails = false
	// The directory is at format 2 now, the newest that this program supports.
	if err := home.migrate(steps, 4); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]int{1, 2, 2, 3}, ran); diff != "" {
		t.Error(diff)
	}
}

func TestEachOlderFormatHasMigration(t *testing.T) {
	for from := firstFormat; from < Format; from++ {
		if migrations[from] == nil {
			t.Errorf("no migration from format %d to %d", from, from+1)
		}
	}
	if len(migrations) != Format-firstFormat {
		t.Errorf("%d migrations for %d formats", len(migrations), Format)
	}
}
