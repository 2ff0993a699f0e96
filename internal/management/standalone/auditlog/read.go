// SPDX-License-Identifier: Apache-2.0

package auditlog

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"slices"
	"strings"
	"time"

	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
)

// Entry is a request in the audit log.
type Entry struct {
	Time time.Time `json:"time"`
	User string    `json:"user"`
	// ImpersonatedUser is the user as whom User acted, if any.
	ImpersonatedUser string `json:"impersonatedUser,omitempty"`
	// Program is the name in the request's User-Agent, which the client chooses.
	Program     string `json:"program,omitempty"`
	Address     string `json:"address,omitempty"`
	Verb        string `json:"verb"`
	Group       string `json:"group,omitempty"`
	Resource    string `json:"resource,omitempty"`
	Subresource string `json:"subresource,omitempty"`
	Namespace   string `json:"namespace,omitempty"`
	Name        string `json:"name,omitempty"`
	// Path is the path of a request that is not for an object.
	Path   string `json:"path,omitempty"`
	DryRun bool   `json:"dryRun,omitempty"`
	Code   int32  `json:"code,omitempty"`
	// Reason and Message explain a refused request.
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
	// Automatic is true for requests of Slipway's controllers, of its start, and of the management
	// cluster itself.
	Automatic bool `json:"automatic"`
}

// Read returns the entries of a data directory since a time, oldest first, and the path of the
// log. The management cluster may run or be stopped. The default directory is DefaultHome.
func Read(home string, since time.Time) (entries []Entry, path string, err error) {
	dir, err := datadir.Open(home)
	if err != nil {
		return nil, "", err
	}
	log := auditLogFile(dir)
	files, err := log.OpenAll()
	defer func() {
		for _, file := range files {
			_ = file.Close()
		}
	}()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, log.Path, explainMissingAuditLog(dir)
	}
	if err != nil {
		return nil, log.Path, fmt.Errorf("read the audit log: %w", err)
	}
	for _, file := range slices.Backward(files) {
		if info, err := file.Stat(); err == nil && info.ModTime().Before(since) {
			continue
		}
		if entries, err = appendAuditEntries(entries, file, since); err != nil {
			return nil, log.Path, fmt.Errorf("read the audit log: %w", err)
		}
	}
	if len(entries) == 0 {
		if recorded, err := dir.ReadSettings(); err != nil || recorded.AuditPolicy == PolicyNone {
			return nil, log.Path, explainMissingAuditLog(dir)
		}
	}
	return entries, log.Path, nil
}

func explainMissingAuditLog(d datadir.Dir) error {
	recorded, err := d.ReadSettings()
	switch {
	case err != nil:
		return err
	case recorded.AuditPolicy == PolicyNone:
		return fmt.Errorf("the audit log of %s is off: turn it on at the next start with: %s", string(d), d.Command("up --"+FlagPolicy+" "+PolicyDefault))
	}
	return fmt.Errorf("%s has no audit log yet: it begins when this version of slipway starts the management cluster with: %s", string(d), d.Command("up"))
}

func appendAuditEntries(entries []Entry, from io.Reader, since time.Time) ([]Entry, error) {
	reader := bufio.NewReaderSize(from, 64<<10)
	for {
		line, err := reader.ReadBytes('\n')
		var event auditv1.Event
		// The last line may be incomplete while it is written. Policies may also log earlier stages of a request.
		parsed := err == nil && json.Unmarshal(line, &event) == nil
		earlyStage := event.Stage == auditv1.StageRequestReceived || event.Stage == auditv1.StageResponseStarted
		if parsed && !earlyStage && !event.RequestReceivedTimestamp.Time.Before(since) {
			entries = append(entries, newAuditEntry(&event))
		}
		if errors.Is(err, io.EOF) {
			return entries, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

func newAuditEntry(event *auditv1.Event) Entry {
	program, _, _ := strings.Cut(event.UserAgent, "/")
	entry := Entry{Time: event.RequestReceivedTimestamp.UTC(), User: event.User.Username, Program: program, Verb: event.Verb}
	if event.ImpersonatedUser != nil {
		entry.ImpersonatedUser = event.ImpersonatedUser.Username
	}
	if len(event.SourceIPs) > 0 {
		entry.Address = event.SourceIPs[0]
	}
	if object := event.ObjectRef; object != nil {
		entry.Group, entry.Resource, entry.Subresource, entry.Namespace, entry.Name = object.APIGroup, object.Resource, object.Subresource, object.Namespace, object.Name
	}
	var query url.Values
	if request, err := url.ParseRequestURI(event.RequestURI); err == nil {
		query = request.Query()
		if event.ObjectRef == nil {
			entry.Path = request.Path
		}
	}
	entry.DryRun = query.Has("dryRun")
	if status := event.ResponseStatus; status != nil {
		entry.Code = status.Code
		if status.Status == "Failure" {
			entry.Reason, entry.Message = string(status.Reason), status.Message
		}
	}
	entry.Automatic = slices.Contains([]string{pki.ControllersUser, pki.ControllerManagerUser, pki.APIServerUser}, entry.User) ||
		(entry.User == pki.AdminUser && query.Get("fieldManager") == install.FieldManager)
	return entry
}
