// SPDX-License-Identifier: Apache-2.0

package auditlog

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/apis/audit"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
)

// The audit log has at most 100 MiB in all files.
const (
	maxAuditLogBytes   = 10 << 20
	olderAuditLogFiles = 9
)

// Writer receives the standard output of kube-apiserver, and writes the audit events in it to a
// rotated file.
type Writer struct {
	mu   sync.Mutex
	file logfile.Rotated
	// other receives lines that are not events.
	other   io.Writer
	partial []byte
	// skipping is true until the end of a line that is longer than a file.
	skipping bool
	problem  string
	// onProblem is called when a write fails for another reason than the last one, and with an empty
	// text when writes succeed again.
	onProblem func(problem string)
}

func NewWriter(home datadir.Dir, other io.Writer, onProblem func(string)) *Writer {
	return &Writer{file: auditLogFile(home), other: other, onProblem: onProblem}
}

func auditLogFile(d datadir.Dir) logfile.Rotated {
	return logfile.Rotated{Path: d.LogPath(datadir.AuditLogName), MaxBytes: maxAuditLogBytes, Older: olderAuditLogFiles}
}

// Write never fails, so that kube-apiserver continues without the log on a full disk.
func (l *Writer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.partial = append(l.partial, p...)
	end := bytes.LastIndexByte(l.partial, '\n') + 1
	events := make([]byte, 0, end)
	for line := range bytes.Lines(l.partial[:end]) {
		switch {
		case l.skipping:
			l.skipping = false
		case !bytes.HasPrefix(line, []byte(`{"kind":"Event"`)):
			_, _ = l.other.Write(line)
		default:
			events = append(events, withoutContents(line)...)
		}
	}
	l.partial = append(l.partial[:0], l.partial[end:]...)
	if len(l.partial) > maxAuditLogBytes {
		l.partial, l.skipping = nil, true
	}
	if len(events) > 0 {
		l.reportProblem(l.file.Write(events))
	}
	return len(p), nil
}

func (l *Writer) reportProblem(err error) {
	problem := ""
	if err != nil {
		problem = err.Error()
	}
	if problem != l.problem {
		l.problem = problem
		l.onProblem(problem)
	}
}

// StartProcess drops the incomplete last line of a killed process.
func (l *Writer) StartProcess() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.partial, l.skipping = nil, false
}

func (l *Writer) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file.Close()
}

// messagesWithoutContents are the reasons of errors that name objects and users only.
var messagesWithoutContents = []metav1.StatusReason{metav1.StatusReasonForbidden, metav1.StatusReasonUnauthorized, metav1.StatusReasonNotFound, metav1.StatusReasonAlreadyExists}

// withoutContents removes messages that quote values of the object, such as errors of the validation,
// from events of the level Metadata.
func withoutContents(event []byte) []byte {
	if !bytes.Contains(event, []byte(`"status":"Failure"`)) {
		return event
	}
	var fields map[string]json.RawMessage
	var content struct {
		Level          audit.Level
		ResponseStatus metav1.Status
	}
	if json.Unmarshal(event, &fields) != nil || json.Unmarshal(event, &content) != nil {
		return nil
	}
	if content.Level != audit.LevelMetadata || slices.Contains(messagesWithoutContents, content.ResponseStatus.Reason) {
		return event
	}
	content.ResponseStatus.Message, content.ResponseStatus.Details = "", nil
	status, err := json.Marshal(content.ResponseStatus)
	if err != nil {
		return nil
	}
	fields["responseStatus"] = status
	text, err := json.Marshal(fields)
	if err != nil {
		return nil
	}
	return append(text, '\n')
}
