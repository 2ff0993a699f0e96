// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"bytes"
	"testing"
	"time"
)

var started = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func renew(t *testing.T, before authorities, now time.Time) authorities {
	t.Helper()
	after, err := authoritiesFrom(before.data()).renewed(now)
	if err != nil {
		t.Fatal(err)
	}
	return after
}

// Processes and API servers see a change at different times, so each must work with the state before and after it.
func TestRenewalNeverBreaksTrust(t *testing.T) {
	state, renewals := renew(t, authorities{}, started), 0
	for now := started; now.Before(started.Add(1000 * day)); now = now.Add(13 * time.Hour) {
		next := renew(t, state, now)
		if !bytes.Contains(state.bundle(), next.current.Cert) || !bytes.Contains(next.bundle(), state.current.Cert) {
			t.Fatalf("%s: the signer is not in both bundles", now)
		}
		if left := remaining(next.current, now); left < 100*day {
			t.Fatalf("%s: the signer expires in %s", now, left)
		}
		if !bytes.Equal(state.current.Cert, next.current.Cert) {
			renewals++
		}
		state = next
	}
	if renewals != 4 {
		t.Errorf("%d renewals in 1000 days", renewals)
	}
}

func TestUnusableAuthorityIsReplacedAtOnce(t *testing.T) {
	good := renew(t, authorities{}, started)
	damaged := good
	damaged.current.Key = []byte("damaged")
	for now, state := range map[time.Time]authorities{started: damaged, started.Add(400 * day): good} {
		if left := remaining(renew(t, state, now).current, now); left < 300*day {
			t.Errorf("%s: the signer expires in %s", now, left)
		}
	}
}
