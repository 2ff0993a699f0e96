// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var now = time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)

func daysAgo(days int) time.Time { return now.AddDate(0, 0, -days) }

func TestAddPins(t *testing.T) {
	var root, image, tools moduleFile
	for text, file := range map[string]*moduleFile{
		`{"Require": [{"Path": "a.example/direct", "Version": "v1.0.0"}, {"Path": "a.example/indirect", "Version": "v1.0.0", "Indirect": true},
			{"Path": "github.com/slipway-project/slipway/api", "Version": "v0.1.0"}]}`: &root,
		`{"Require": [{"Path": "k8s.io/kubernetes", "Version": "v1.36.8"}, {"Path": "k8s.io/kubectl", "Version": "v0.0.0"},
			{"Path": "go.etcd.io/etcd/server/v3", "Version": "v3.6.17"}, {"Path": "a.example/direct", "Version": "v0.9.0"}]}`: &image,
		`{"Require": [{"Path": "a.example/tool", "Version": "v2.0.0", "Indirect": true}, {"Path": "a.example/direct", "Version": "v1.0.0"}],
			"Tool": [{"Path": "a.example/tool/cmd/one"}]}`: &tools,
	} {
		if err := json.Unmarshal([]byte(text), file); err != nil {
			t.Fatal(err)
		}
	}
	pins := addPins(nil, root, "go.mod")
	pins = addPins(pins, image, "internal/nodeimage/v1.36/go.mod")
	pins = addPins(pins, tools, "hack/lint/go.mod")
	want := []pin{
		{"a.example/direct", "v1.0.0", []string{"go.mod", "hack/lint/go.mod"}},
		{"k8s.io/kubernetes", "v1.36.8", []string{"internal/nodeimage/v1.36/go.mod"}},
		{"go.etcd.io/etcd/server/v3", "v3.6.17", []string{"internal/nodeimage/v1.36/go.mod"}},
		{"a.example/tool", "v2.0.0", []string{"hack/lint/go.mod"}},
	}
	if diff := cmp.Diff(want, pins, cmp.AllowUnexported(pin{})); diff != "" {
		t.Error(diff)
	}
}

func TestCompare(t *testing.T) {
	type update = struct {
		Version string
		Time    time.Time
	}
	commit, newCommit := "v0.0.0-20260101000000-aaaaaaaaaaaa", "v0.0.0-20260401000000-bbbbbbbbbbbb"
	index := moduleIndex{
		modules: map[string]moduleVersions{
			"k8s.io/kubernetes@v1.36.8": {Versions: []string{"v1.36.8", "v1.36.9", "v1.36.10", "v1.37.3"}},
			"tagged@v1.2.0":             {Versions: []string{"v1.1.0", "v1.2.0", "v1.3.0-rc.1", "v1.10.0", "v1.3.0"}},
			"current@v1.2.0":            {Versions: []string{"v1.2.0", "v1.3.0-rc.1"}},
			"commits@" + commit:         {Time: daysAgo(355), Update: &update{newCommit, daysAgo(265)}},
		},
		times: map[string]time.Time{"k8s.io/kubernetes@v1.36.9": daysAgo(40), "tagged@v1.3.0": daysAgo(100)},
	}
	for _, test := range []struct {
		pin    pin
		newest string
		days   int
	}{
		{pin{"k8s.io/kubernetes", "v1.36.8", []string{"internal/nodeimage/v1.36/go.mod"}}, "v1.36.10", 40},
		{pin{"tagged", "v1.2.0", nil}, "v1.10.0", 100},
		{pin{"current", "v1.2.0", nil}, "", 0},
		{pin{"commits", commit, nil}, newCommit, 90},
		{pin{"unknown", "v1.0.0", nil}, "", 0},
	} {
		got, found := index.compare(test.pin, now)
		if got.newest != test.newest || got.days != test.days || found != (test.newest != "") {
			t.Errorf("%s: newest %q, %d days, %t; want %q, %d days", test.pin.name, got.newest, got.days, found, test.newest, test.days)
		}
	}
}

func TestCompareDebian(t *testing.T) {
	const trixie = "Origin: Debian\nSuite: stable\nVersion: 13.3\nCodename: trixie\n"
	found, err := compareDebian("bookworm", []byte(trixie), "base.go", now)
	if err != nil || len(found) != 1 || found[0].newest != "trixie" || found[0].days != 500 {
		t.Errorf("bookworm: %+v %v", found, err)
	}
	if found, err := compareDebian("trixie", []byte(trixie), "base.go", now); err != nil || len(found) != 0 {
		t.Errorf("trixie: %+v %v", found, err)
	}
	if _, err := compareDebian("trixie", []byte("<html>"), "base.go", now); err == nil {
		t.Error("a page that is no description was accepted")
	}
}

func TestPrintReport(t *testing.T) {
	var out strings.Builder
	printReport(&out, []outdatedPin{
		{pin{"new", "v1.0.0", []string{"go.mod"}}, "v1.1.0", 60},
		{pin{"old", "v1.0.0", []string{"go.mod", "api/go.mod"}}, "v1.2.0", 61},
		{pin{"older", "v2.0.0", []string{"go.mod"}}, "v2.1.0", 200},
	}, []error{errors.New("Debian does not answer")}, 60)
	want := `Not checked: Debian does not answer
DAYS BEHIND  NAME   PINNED  NEWEST  PINNED IN
200          older  v2.0.0  v2.1.0  go.mod
61           old    v1.0.0  v1.2.0  go.mod, api/go.mod
Pins more than 60 days behind: 2; others with a newer version: 1.
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
	out.Reset()
	printReport(&out, nil, []error{errors.New("no network")}, 60)
	if out.String() != "Not checked: no network\n" {
		t.Error(out.String())
	}
}
