// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"text/template"
	"time"
	_ "time/tzdata" // the controllers' image has no zone files
)

// zoneSteps is the cost of loading a time zone.
const zoneSteps = 5000

const notADate = "the value is neither a date, a time in RFC 3339 nor a number of seconds"

// dateFunctions replace the ones of sprig that use the zone of the process, or the clock for a value that is no date.
func dateFunctions(theirs template.FuncMap) template.FuncMap {
	parse := func(layout, text string) (time.Time, error) { return time.ParseInLocation(layout, text, time.UTC) }
	round := theirs["durationRound"].(func(any) string)
	return template.FuncMap{
		"mustToDate": parse,
		"toDate": func(layout, text string) time.Time {
			date, _ := parse(layout, text) // only mustToDate fails, as in sprig
			return date
		},
		"dateInZone": dateInZone, "date_in_zone": dateInZone,
		"date":           func(layout string, date any) (string, error) { return dateInZone(layout, date, "UTC") },
		"htmlDate":       func(date any) (string, error) { return dateInZone(time.DateOnly, date, "UTC") },
		"htmlDateInZone": func(date any, zone string) (string, error) { return dateInZone(time.DateOnly, date, zone) },
		"durationRound": func(duration any) (string, error) {
			if _, isDate := duration.(time.Time); isDate {
				return "", errors.ErrUnsupported
			}
			return round(duration), nil
		},
	}
}

// dateInZone also takes the text of a time, which is the form of creationTimestamp. An unknown zone is UTC, as in sprig.
func dateInZone(layout string, date any, zone string) (text string, err error) {
	var at time.Time
	switch date := date.(type) {
	case time.Time:
		at = date
	case int64:
		at = time.Unix(date, 0)
	case int:
		at = time.Unix(int64(date), 0)
	case string:
		at, err = time.Parse(time.RFC3339, date)
	default:
		err = errors.New(notADate)
	}
	location, unknown := time.LoadLocation(zone)
	if unknown != nil || location == time.Local {
		location = time.UTC
	}
	return at.In(location).Format(layout), err
}

func zoning(m *meter, arguments []any) {
	m.charge(zoneSteps)
	slowLinear(m, arguments)
}
