// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"strings"
	"testing"
)

func TestBackupHints(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	if err := os.Mkdir("status", 0o700); err != nil {
		t.Fatal(err)
	}
	const isFile = "no key to encrypt the backup"
	for arguments, want := range map[string]string{
		"backup list":                       "To write a file with this name: slipway backup ./list",
		"backup LS":                         "slipway backup schedule",
		"backup schedul":                    "did you mean: slipway backup schedule?",
		"backup shedule /mnt":               "did you mean: slipway backup schedule?",
		"backup sched":                      "did you mean: slipway backup schedule?",
		"backup keys":                       "did you mean: slipway backup key?",
		"backup kye":                        "did you mean: slipway backup key?",
		"backup restore old.age":            "slipway restore FILE --key KEY-FILE",
		"backup key show":                   "slipway backup key ./show",
		"backup schedule --every 1h":        "--every has no effect without a folder",
		"backup schedule --off --keep 3":    "--keep has no effect without a folder",
		"restore --check --replace one.age": "--replace has no effect with --check",

		"backup ./list": isFile, "backup list.age": isFile, "backup monkey": isFile, "backup schedule-1": isFile, "backup key1": isFile,
		"backup nightly": isFile, "backup status": isFile,
	} {
		tool, _, failures := newTool()
		code := tool.run(t.Context(), strings.Fields(arguments))
		if !strings.Contains(failures.String(), want) || (code == exitUsage) == (want == isFile) {
			t.Errorf("%s: exit code %d, and %q is missing in:\n%s", arguments, code, want, failures)
		}
	}
	if entries, err := os.ReadDir("."); err != nil || len(entries) != 1 {
		t.Errorf("files were written: %v, %v", entries, err)
	}
}
