// SPDX-License-Identifier: Apache-2.0

package windows

import "time"

// night is a policy with the instants at which it is open, written out in UTC. Its first window is too short for a rollout.
type night struct {
	name, spec  string
	short, long period
}

// period is a time in which work may start. shown is its start on the local clock.
type period struct {
	from, until time.Time
	shown       string
}

func open(from string, length time.Duration, shown string) period {
	at, err := time.Parse("2006-01-02 15:04", from)
	if err != nil {
		panic(err)
	}
	return period{at, at.Add(length), shown}
}

var nights = []night{
	{
		"a window crosses midnight",
		`{timeZone: America/New_York, windows: [{days: [Friday], start: "23:59", end: "00:01"}, {days: [Saturday], start: "00:45", end: "04:45"},
		  {days: [Saturday], start: "23:00", end: "01:00"}]}`,
		open("2026-01-10 04:59", 2*time.Minute, "2026-01-09 23:59 EST"), open("2026-01-10 05:45", 4*time.Hour, "2026-01-10 00:45 EST"),
	}, {
		"the clock goes from 02:00 to 03:00",
		`{timeZone: Europe/Berlin, windows: [{start: "02:10", end: "02:20"}, {start: "02:30", end: "03:01"}, {start: "03:45", end: "07:45"}]}`,
		open("2026-03-29 01:00", time.Minute, "2026-03-29 03:00 CEST"), open("2026-03-29 01:45", 4*time.Hour, "2026-03-29 03:45 CEST"),
	}, {
		"the clock goes from 03:00 back to 02:00",
		`{timeZone: Australia/Sydney, windows: [{days: [Sunday], start: "02:59", end: "06:59"}]}`,
		open("2026-04-04 15:59", time.Minute, "2026-04-05 02:59 AEDT"), open("2026-04-04 16:59", 4*time.Hour, "2026-04-05 02:59 AEST"),
	}, {
		"a freeze ends in a window",
		`{timeZone: Asia/Kolkata, windows: [{start: "22:00", end: "00:01"}, {start: "00:45", end: "04:45"}], freezes: [{from: "2026-01-09"}]}`,
		open("2026-01-09 18:30", time.Minute, "2026-01-10 00:00 IST"), open("2026-01-09 19:15", 4*time.Hour, "2026-01-10 00:45 IST"),
	},
}
