// SPDX-License-Identifier: Apache-2.0

package auditlog

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/test/homes"
)

const auditedChange = `{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata","auditID":"1","stage":"ResponseComplete","requestURI":"/api/v1/namespaces/a/configmaps/b?fieldManager=kubectl-edit",` +
	`"verb":"patch","user":{"username":"slipway:admin"},"sourceIPs":["127.0.0.1"],"userAgent":"kubectl/v1.37.1 (linux/amd64)","objectRef":{"resource":"configmaps","namespace":"a","name":"b","apiVersion":"v1"},` +
	`"responseStatus":{"metadata":{},"code":200},"requestReceivedTimestamp":"2026-12-22T10:00:00.000000Z","stageTimestamp":"2026-12-22T10:00:00.000000Z"}` + "\n"

func TestAuditLogSeparatesEvents(t *testing.T) {
	home := homes.New(t)
	var other bytes.Buffer
	log := NewWriter(home, &other, func(problem string) { t.Errorf("problem %q", problem) })
	defer log.Close()
	refused := strings.Replace(auditedChange, `{"metadata":{},"code":200}`, `{"metadata":{},"status":"Failure","message":"spec.x: Invalid value: \"open-sesame\"","reason":"Invalid","details":{"causes":[{"message":"open-sesame"}]},"code":422}`, 1)
	forbidden := strings.Replace(auditedChange, `{"metadata":{},"code":200}`, `{"metadata":{},"status":"Failure","message":"user x cannot patch configmaps","reason":"Forbidden","details":{"name":"b"},"code":403}`, 1)
	text := auditedChange + "panic: oops\n" + refused + forbidden
	for len(text) > 0 { // as a pipe could split it
		n := min(len(text), 100)
		_, _ = log.Write([]byte(text[:n]))
		text = text[n:]
	}
	_, _ = log.Write([]byte(auditedChange[:50])) // the process is killed
	log.StartProcess()
	_, _ = log.Write([]byte(strings.Replace(auditedChange, "ResponseComplete", "RequestReceived", 1) + auditedChange))
	if got := other.String(); got != "panic: oops\n" {
		t.Errorf("other output %q", got)
	}
	written, err := os.ReadFile(home.LogPath(datadir.AuditLogName))
	if err != nil || bytes.Contains(written, []byte("open-sesame")) {
		t.Errorf("%v %s", err, written)
	}
	if info, err := os.Stat(home.LogPath(datadir.AuditLogName)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info, err)
	}
	entries, _, err := Read(string(home), time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	done := Entry{Time: time.Date(2026, 12, 22, 10, 0, 0, 0, time.UTC), User: pki.AdminUser, Program: "kubectl", Address: "127.0.0.1",
		Verb: "patch", Resource: "configmaps", Namespace: "a", Name: "b", Code: 200}
	invalid, denied := done, done
	invalid.Code, invalid.Reason = 422, "Invalid"
	denied.Code, denied.Reason, denied.Message = 403, "Forbidden", "user x cannot patch configmaps"
	if diff := cmp.Diff([]Entry{done, invalid, denied, done}, entries); diff != "" {
		t.Error(diff)
	}
	if later, _, err := Read(string(home), time.Now().Add(time.Hour)); err != nil || len(later) > 0 {
		t.Error(later, err)
	}
}

// On a full disk, the management cluster continues, and the log does too when there is space again.
func TestAuditLogSurvivesFullDisk(t *testing.T) {
	home := homes.New(t)
	path := home.LogPath(datadir.AuditLogName)
	if err := os.Symlink("/dev/full", path); err != nil {
		t.Fatal(err)
	}
	var problems []string
	log := NewWriter(home, nil, func(problem string) { problems = append(problems, problem) })
	defer log.Close()
	for range 3 {
		if n, err := log.Write([]byte(auditedChange)); n != len(auditedChange) || err != nil {
			t.Fatal(n, err)
		}
	}
	homes.Remove(t, path)
	_, _ = log.Write([]byte(auditedChange))
	if len(problems) != 2 || !strings.Contains(problems[0], "no space") || problems[1] != "" {
		t.Errorf("problems %q", problems)
	}
	if written, err := os.ReadFile(path); err != nil || string(written) != auditedChange {
		t.Errorf("%q %v", written, err)
	}
}

func TestMissingAuditLogIsExplained(t *testing.T) {
	home := homes.New(t)
	if _, _, err := Read(string(home), time.Time{}); err == nil || !strings.Contains(err.Error(), "no audit log yet") {
		t.Error(err)
	}
	if err := home.WriteSettings(datadir.Settings{AuditPolicy: PolicyNone}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Read(string(home), time.Time{}); err == nil || !strings.Contains(err.Error(), "--audit-policy default") {
		t.Error(err)
	}
}
