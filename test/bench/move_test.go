// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"
)

func TestCheckSameMachines(t *testing.T) {
	before := map[string]string{"a": "1 Running"}
	if err := checkSameMachines(before, map[string]string{"a": "1 Running"}); err != nil {
		t.Error(err)
	}
	for _, after := range []map[string]string{{}, {"a": "2 Running"}, {"b": "1 Running"}, {"a": "1 Running", "b": "2 Pending"}} {
		if checkSameMachines(before, after) == nil {
			t.Errorf("%v passes for %v", after, before)
		}
	}
}

func TestMoveTablesJudgeTheAim(t *testing.T) {
	for _, test := range []struct {
		clusters, seconds int
		want              string
	}{{100, 59, "is met"}, {100, 60, "is **missed**"}, {3, 5, "is not decided"}, {200, 90, "is not decided"}} {
		b := benchmark{clusters: test.clusters}
		if text := b.moveTables(moveResults{available: time.Duration(test.seconds) * time.Second}, 4); !strings.Contains(text, test.want) {
			t.Errorf("%+v:\n%s", test, text)
		}
	}
}
