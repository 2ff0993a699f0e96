// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestAuditPrintsChangesOfUsers(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "logs"), 0o700); err != nil {
		t.Fatal(err)
	}
	event := func(at, user, rest string) string {
		return `{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata","requestReceivedTimestamp":"` + at + `.000000Z","user":{"username":"` + user + `"},` + rest + "}\n"
	}
	log := event("2026-12-20T10:00:00", "slipway:admin", `"verb":"delete","objectRef":{"resource":"configmaps","namespace":"default","name":"old"}`) +
		event("2026-12-22T10:00:00", "slipway:admin", `"verb":"patch","userAgent":"kubectl\u001b[31m/v1","requestURI":"/x?dryRun=All","objectRef":{"resource":"machinedeployments","subresource":"scale","namespace":"default","name":"demo"}`) +
		event("2026-12-22T10:00:01", "slipway:controllers", `"verb":"create","objectRef":{"resource":"machines","namespace":"default","name":"demo-1"},"responseStatus":{"code":201}`) +
		event("2026-12-22T10:00:02", "slipway:admin", `"impersonatedUser":{"username":"eve"},"verb":"delete","objectRef":{"resource":"secrets","namespace":"default","name":"demo"},"responseStatus":{"status":"Failure","reason":"Forbidden","message":"eve may not","code":403}`) +
		`{"kind":"Event","api` // being written
	if err := os.WriteFile(filepath.Join(home, "logs", "audit.log"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(arguments ...string) (string, int) {
		var out bytes.Buffer
		now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
		code := (&tool{out: &out, err: &out, now: func() time.Time { return now }}).run(t.Context(), append([]string{"audit", "--home", home}, arguments...))
		return out.String(), code
	}
	out, code := run()
	for _, part := range []string{"machinedeployments/scale default/demo", "dry run", `kubectl^[[31m`, "slipway:admin as eve", "Forbidden: eve may not"} {
		if !strings.Contains(out, part) {
			t.Errorf("%q is missing in:\n%s", part, out)
		}
	}
	if code != 0 || strings.Contains(out, "demo-1") || strings.Contains(out, "configmaps") {
		t.Errorf("exit code %d, too many rows:\n%s", code, out)
	}
	if out, _ := run("--all", "--since", "72h", "-o", "json"); strings.Count(out, `"verb"`) != 4 || !strings.Contains(out, `"automatic": true`) {
		t.Errorf("all as JSON:\n%s", out)
	}
	if out, code := run("--since", "1m"); code != 0 || !strings.Contains(out, "No changes in the last 1m") {
		t.Errorf("none: %d %s", code, out)
	}
	if out, code := run("--since", "0s"); code != exitUsage {
		t.Errorf("invalid age: %d %s", code, out)
	}
}
