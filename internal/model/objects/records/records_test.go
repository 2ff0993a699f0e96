// SPDX-License-Identifier: Apache-2.0

package records

import (
	"errors"
	"testing"
)

type sample struct {
	Step    int    `json:"step,omitempty"`
	Version string `json:"version,omitempty"`
}

func (s sample) Valid() bool { return s.Step < 5 }

var samples = map[string]error{
	`{"step":1}`: nil, `{"format":1,"step":1}`: nil, `{"step":1,"version":"v2","added":[]}`: nil,
	`{"format":2,"step":1}`: ErrLater, `{"format":99999999999999999999,"step":"another type"}`: ErrLater,
	`{"format":0,"step":1}`: ErrInvalid, `{"format":"2","step":1}`: ErrInvalid, `{"format":1}`: ErrInvalid,
	``: ErrInvalid, `null`: ErrInvalid, `{}`: ErrInvalid, `[]`: ErrInvalid, `{"other":1}`: ErrInvalid,
	`{"step":5}`: ErrInvalid, `{"step":1`: ErrInvalid, `{"step":1}{}`: ErrInvalid, `{"step":1,"version":2}`: ErrInvalid,
	Removed: ErrRemoved,
}

func TestDecode(t *testing.T) {
	for text, want := range samples {
		if _, err := Decode[sample](text); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for text := range samples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		record, err := Decode[sample](text)
		if again, _ := Decode[sample](Encode(record)); (err != nil) != (record == sample{}) || again != record {
			t.Errorf("%q is read as %+v, %v, and then as %+v", text, record, err, again)
		}
	})
}
