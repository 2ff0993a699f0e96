// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

const (
	// Forever is a limit that no command reaches.
	Forever = 365 * 24 * time.Hour
	// DefaultOutage is longer than a restart of the management cluster.
	DefaultOutage = 30 * time.Second
	// A check has the time that is left of its wait, within these bounds. API servers end requests after a minute.
	shortestCheck, longestCheck = 5 * time.Second, time.Minute
)

// Wait is how all commands poll (ADR 103).
type Wait struct {
	// Limit is the time of the last check; 0 checks once.
	Limit time.Duration
	// Interval is the longest pause, by default half a second. Pauses grow from a tenth of it, because most waits are short.
	Interval time.Duration
	// Rest is the least ratio of a pause to the check before it, for checks that burden the server.
	Rest int
	// Outage is how long requests may fail in a row, by default DefaultOutage.
	Outage time.Duration
	// Report gets each new pending work or failure, once Quiet has passed.
	Report func(pending string)
	Quiet  time.Duration
	// Advice ends the errors for an interruption and for the Limit. Late replaces the latter, if the server answers.
	Advice string
	Late   func(pending string) error
}

// Until repeats a check until it names nothing that is pending, or returns an error that is not transient.
func (w Wait) Until(ctx context.Context, check func(context.Context) (pending string, err error)) error {
	began, interval, reported := time.Now(), cmp.Or(w.Interval, 500*time.Millisecond), ""
	var failingSince time.Time
	for pause, first := interval/10, true; first || ctx.Err() == nil; pause, first = min(pause*5/4, interval), false {
		asked := time.Now()
		checking, cancel := ForCheck(ctx, began.Add(w.Limit))
		pending, err := check(checking)
		cancel()
		switch {
		case err == nil && pending == "":
			return nil
		case err != nil && !isTransient(err, first) && !errors.Is(err, context.Canceled):
			return err
		case ctx.Err() != nil:
			continue
		case err == nil:
			failingSince = time.Time{}
		default:
			pending, failingSince = ErrorText(err), cmp.Or(failingSince, time.Now())
		}
		waited := time.Since(began)
		switch {
		case waited >= w.Limit && err == nil && w.Late != nil:
			return w.Late(pending)
		case waited >= w.Limit:
			return errors.New(strings.TrimSuffix(fmt.Sprintf("not complete after %s: %s; %s", max(w.Limit, 0).Round(time.Millisecond), pending, w.Advice), "; "))
		case err != nil && time.Since(failingSince) >= cmp.Or(w.Outage, DefaultOutage):
			return err
		case w.Report != nil && pending != reported && waited >= w.Quiet:
			reported = pending
			w.Report(pending)
		}
		Sleep(ctx, min(max(pause, time.Duration(w.Rest)*time.Since(asked)), w.Limit-waited))
	}
	if w.Advice == "" {
		return ctx.Err()
	}
	return errors.New("interrupted; " + w.Advice)
}

// ForCheck limits one check of a wait that ends at the deadline.
func ForCheck(ctx context.Context, deadline time.Time) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, min(max(time.Until(deadline), shortestCheck), longestCheck))
}

// isTransient includes refusals after the first check, because a server that starts refuses valid credentials for a moment.
func isTransient(err error, first bool) bool {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		code := status.Status().Code
		return code >= http.StatusInternalServerError || code == http.StatusTooManyRequests ||
			!first && (code == http.StatusUnauthorized || code == http.StatusForbidden)
	}
	return errors.As(err, new(*url.Error)) || errors.Is(err, context.DeadlineExceeded) || foreign.ResponseBrokeOff(err)
}

// Sleep ends early with the context. It is for work that repeats without a goal, such as a heartbeat.
func Sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}
