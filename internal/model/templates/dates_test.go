// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestDatesDependOnTheirArgumentsOnly(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = time.FixedZone("elsewhere", 5*3600)
	const created = `(toDate "2006-01-02T15:04:05Z07:00" .created)`
	for text, want := range map[string]string{
		`{{ ` + created + ` | unixEpoch }} {{ ` + created + `.Unix }}`:                      "1767305400 1767305400",
		`{{ toDate "2006-01-02" "1970-01-02" | unixEpoch }}`:                                "86400",
		`{{ ` + created + ` | dateModify "-1h" | date "15:04" }} {{ htmlDate .created }}`:   "21:10 2026-01-01",
		`{{ dateInZone "15:04" .created "Europe/Berlin" }} {{ dateInZone "15" 0 "Local" }}`: "23:10 00",
		`{{ htmlDateInZone .created "Asia/Tokyo" }} {{ durationRound "90m" }}`:              "2026-01-02 1h",
		`{{ date "2006" .missing }}`:                                                        notADate,
		`{{ date "2006" .secret }}`:                                                         notADate,
		`{{ mustToDate "2006" .secret }}`:                                                   "does not have the layout",
		`{{ ` + created + ` | mustDateModify .secret }}`:                                    "duration is not valid",
		`{{ ` + created + ` | durationRound }}`:                                             "would change",
		`{{ now }}`:                                                                         "not defined",
		`{{ ago ` + created + ` }}`:                                                         "not defined",
	} {
		got, err := renderGeneral(text, map[string]any{"created": "2026-01-01T22:10:00Z", "secret": "hunter2"})
		if problem := fmt.Sprint(err); got != want && !strings.Contains(problem, want) || strings.Contains(problem, "hunter2") {
			t.Errorf("%s: got %q (%v), want %q", text, got, err, want)
		}
	}
}
