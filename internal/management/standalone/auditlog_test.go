// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestRotatedFileIsBounded(t *testing.T) {
	log := rotatedFile{path: newHome(t).logPath("x"), maxBytes: 20, older: 2}
	defer log.close()
	write := func(text string) {
		t.Helper()
		if err := log.write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 7 {
		write(fmt.Sprintf("line %d---\n", i)) // 10 bytes
	}
	read := func() []string {
		var all []string
		for number := range 4 {
			text, _ := os.ReadFile(log.numbered(number))
			all = append(all, string(text))
		}
		return all
	}
	if diff := cmp.Diff([]string{"line 6---\n", "line 4---\nline 5---\n", "line 2---\nline 3---\n", ""}, read()); diff != "" {
		t.Error(diff)
	}
	// Another program may delete or truncate the file.
	remove(t, log.path)
	write("again\n")
	if err := os.Truncate(log.path, 0); err != nil {
		t.Fatal(err)
	}
	write("and again\n")
	if got := read()[0]; got != "and again\n" {
		t.Errorf("got %q", got)
	}
}

const auditedChange = `{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata","auditID":"1","stage":"ResponseComplete","requestURI":"/api/v1/namespaces/a/configmaps/b?fieldManager=kubectl-edit",` +
	`"verb":"patch","user":{"username":"slipway:admin"},"sourceIPs":["127.0.0.1"],"userAgent":"kubectl/v1.37.1 (linux/amd64)","objectRef":{"resource":"configmaps","namespace":"a","name":"b","apiVersion":"v1"},` +
	`"responseStatus":{"metadata":{},"code":200},"requestReceivedTimestamp":"2026-12-22T10:00:00.000000Z","stageTimestamp":"2026-12-22T10:00:00.000000Z"}` + "\n"

func TestAuditLogSeparatesEvents(t *testing.T) {
	home := newHome(t)
	var other bytes.Buffer
	log := newAuditLog(home, &other, func(problem string) { t.Errorf("problem %q", problem) })
	defer log.close()
	refused := strings.Replace(auditedChange, `{"metadata":{},"code":200}`, `{"metadata":{},"status":"Failure","message":"spec.x: Invalid value: \"open-sesame\"","reason":"Invalid","details":{"causes":[{"message":"open-sesame"}]},"code":422}`, 1)
	forbidden := strings.Replace(auditedChange, `{"metadata":{},"code":200}`, `{"metadata":{},"status":"Failure","message":"user x cannot patch configmaps","reason":"Forbidden","details":{"name":"b"},"code":403}`, 1)
	text := auditedChange + "panic: oops\n" + refused + forbidden
	for len(text) > 0 { // as a pipe could split it
		n := min(len(text), 100)
		_, _ = log.Write([]byte(text[:n]))
		text = text[n:]
	}
	_, _ = log.Write([]byte(auditedChange[:50])) // the process is killed
	log.startProcess()
	_, _ = log.Write([]byte(strings.Replace(auditedChange, "ResponseComplete", "RequestReceived", 1) + auditedChange))
	if got := other.String(); got != "panic: oops\n" {
		t.Errorf("other output %q", got)
	}
	written, err := os.ReadFile(home.logPath(auditLogName))
	if err != nil || bytes.Contains(written, []byte("open-sesame")) {
		t.Errorf("%v %s", err, written)
	}
	if info, err := os.Stat(home.logPath(auditLogName)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info, err)
	}
	entries, _, err := ReadAuditLog(string(home), time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	done := AuditEntry{Time: time.Date(2026, 12, 22, 10, 0, 0, 0, time.UTC), User: adminUser, Program: "kubectl", Address: "127.0.0.1",
		Verb: "patch", Resource: "configmaps", Namespace: "a", Name: "b", Code: 200}
	invalid, denied := done, done
	invalid.Code, invalid.Reason = 422, "Invalid"
	denied.Code, denied.Reason, denied.Message = 403, "Forbidden", "user x cannot patch configmaps"
	if diff := cmp.Diff([]AuditEntry{done, invalid, denied, done}, entries); diff != "" {
		t.Error(diff)
	}
	if later, _, err := ReadAuditLog(string(home), time.Now().Add(time.Hour)); err != nil || len(later) > 0 {
		t.Error(later, err)
	}
}

// On a full disk, the management cluster continues, and the log does too when there is space again.
func TestAuditLogSurvivesFullDisk(t *testing.T) {
	home := newHome(t)
	path := home.logPath(auditLogName)
	if err := os.Symlink("/dev/full", path); err != nil {
		t.Fatal(err)
	}
	var problems []string
	log := newAuditLog(home, nil, func(problem string) { problems = append(problems, problem) })
	defer log.close()
	for range 3 {
		if n, err := log.Write([]byte(auditedChange)); n != len(auditedChange) || err != nil {
			t.Fatal(n, err)
		}
	}
	remove(t, path)
	_, _ = log.Write([]byte(auditedChange))
	if len(problems) != 2 || !strings.Contains(problems[0], "no space") || problems[1] != "" {
		t.Errorf("problems %q", problems)
	}
	if written, err := os.ReadFile(path); err != nil || string(written) != auditedChange {
		t.Errorf("%q %v", written, err)
	}
}

func TestMissingAuditLogIsExplained(t *testing.T) {
	home := newHome(t)
	if _, _, err := ReadAuditLog(string(home), time.Time{}); err == nil || !strings.Contains(err.Error(), "no audit log yet") {
		t.Error(err)
	}
	if err := home.writeSettings(settings{AuditPolicy: AuditPolicyNone}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ReadAuditLog(string(home), time.Time{}); err == nil || !strings.Contains(err.Error(), "--audit-policy default") {
		t.Error(err)
	}
}
