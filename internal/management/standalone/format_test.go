// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
)

func TestNewerFormatIsRejectedAndUnchanged(t *testing.T) {
	home := homes.New(t)
	for path, text := range map[string]string{home.Path(datadir.FormatFile): fmt.Sprintln(datadir.Format + 1),
		home.SettingsPath(): `{"kubernetesVersion":"v1.37.1"}`} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	before := homes.Content(t, string(home))
	programs := fakeBinaries(t, map[string]string{supervisor.APIServerName: "echo Kubernetes v1.37.1"})
	for name, use := range map[string]func() error{
		"start": func() error {
			_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: programs})
			return err
		},
		"detach":           func() error { _, err := Detach(t.Context(), Options{Home: string(home)}, nil); return err },
		"down":             func() error { _, err := Down(t.Context(), string(home)); return err },
		"status":           func() error { _, err := Status(t.Context(), string(home)); return err },
		"recorded version": func() error { _, err := datadir.RecordedVersion(string(home)); return err },
	} {
		err := use()
		if !errors.Is(err, datadir.ErrNewerFormat) || !strings.Contains(err.Error(), fmt.Sprint("format ", datadir.Format+1)) ||
			!strings.Contains(err.Error(), string(home)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if diff := cmp.Diff(before, homes.Content(t, string(home))); diff != "" {
		t.Errorf("changed: %s", diff)
	}
}
