// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os/exec"
	"testing"
	"time"
)

func TestVersions(t *testing.T) {
	at := time.Date(2026, 12, 22, 8, 9, 53, 0, time.UTC)
	// Each build is an upgrade of the previous one.
	builds := []struct {
		tag, commit string
		date        time.Time
		changed     bool
		program     string
		packages    string
	}{
		{"", "8b2b8290abcd", at, false, "v0.0.0-20261222080953-8b2b8290abcd", "0.0.0+20261222080953.8b2b8290abcd"},
		{"", "8b2b8290abcd", at, true, "v0.0.0-20261222080953-8b2b8290abcd-dirty", "0.0.0+20261222080953.8b2b8290abcd.dirty"},
		{"", "0123456789ab", at.Add(time.Minute), false, "v0.0.0-20261222081053-0123456789ab", "0.0.0+20261222081053.0123456789ab"},
		{"v0.1.0-rc.1-0-g0123456789ab", "0123456789ab", at, false, "v0.1.0-rc.1", "0.1.0~rc.1"},
		{"v0.1.0-rc.1-9-gbbbbbbbbbbbb", "bbbbbbbbbbbb", at, false, "v0.1.0-rc.1-9-gbbbbbbbbbbbb", "0.1.0~rc.1+9.gbbbbbbbbbbbb"},
		{"v0.1.0-rc.1-10-gaaaaaaaaaaaa", "aaaaaaaaaaaa", at, false, "v0.1.0-rc.1-10-gaaaaaaaaaaaa", "0.1.0~rc.1+10.gaaaaaaaaaaaa"},
		{"v0.1.0-rc.2-0-g0123456789ab", "0123456789ab", at, false, "v0.1.0-rc.2", "0.1.0~rc.2"},
		{"v0.1.0-0-g0123456789ab", "0123456789ab", at, false, "v0.1.0", "0.1.0"},
		{"v0.1.0-0-g0123456789ab", "0123456789ab", at, true, "v0.1.0-dirty", "0.1.0+dirty"},
		{"v0.1.1-0-g0123456789ab", "0123456789ab", at, false, "v0.1.1", "0.1.1"},
		{"v0.1.1-2-gcccccccccccc", "cccccccccccc", at, false, "v0.1.1-2-gcccccccccccc", "0.1.1+2.gcccccccccccc"},
		{"v0.10.0-0-g0123456789ab", "0123456789ab", at, false, "v0.10.0", "0.10.0"},
	}
	dpkg, noDpkg := exec.LookPath("dpkg")
	previous := "0"
	for _, build := range builds {
		r, err := newRelease(build.tag, build.commit, build.date, build.changed)
		if err != nil {
			t.Fatal(err)
		}
		if r.program != build.program || r.packages != build.packages {
			t.Errorf("%s: %s, %s, want %s, %s", build.tag, r.program, r.packages, build.program, build.packages)
		}
		if noDpkg == nil {
			if err := exec.Command(dpkg, "--compare-versions", previous, "lt", r.packages).Run(); err != nil {
				t.Errorf("dpkg does not upgrade %s to %s: %v", previous, r.packages, err)
			}
		}
		previous = r.packages
	}
	if r, err := newRelease("v1-0-g0123456789ab", "0123456789ab", at, false); err == nil {
		t.Errorf("a tag without a semantic version gives %+v", r)
	}
}
