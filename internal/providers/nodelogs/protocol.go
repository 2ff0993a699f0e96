// SPDX-License-Identifier: Apache-2.0

// Package nodelogs reads the logs of machines for clients that reach only the management cluster (ADR 70).
//
// A request and its answers are in a Secret beside the Machine, so only users with rights to the Secrets there get logs. The controllers
// may not watch Secrets; an empty ConfigMap with the same name announces it.
package nodelogs

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// RequestLabel marks the Secret and the ConfigMap of a request of slipway logs, and is the type of that Secret. They exist for at most minutes.
	RequestLabel = "slipway.dev/log-request"
	// RequestKey has a Request in JSON.
	RequestKey = "request"
	// TakenKey has the version of the process that will answer.
	TakenKey = "taken"
	// MaxLines limits the lines of one log in an answer.
	MaxLines = 10000
	// MaxBytes is shared by the logs of an answer. In JSON they must fit into a Secret, which has 1 MiB.
	MaxBytes = 600 << 10
)

// The logs of a machine.
const (
	Bootstrap  = "bootstrap"
	Kubelet    = "kubelet"
	Containerd = "containerd"
	Agent      = "agent"
	Console    = "console"
)

// Sources are all logs.
var Sources = []string{Bootstrap, Kubelet, Containerd, Agent, Console}

// Request asks for the last lines of logs.
type Request struct {
	Machine string   `json:"machine"`
	Sources []string `json:"sources"`
	Tail    int      `json:"tail"`
	// Follow asks for further answers with new lines.
	Follow bool `json:"follow,omitempty"`
	// Cursors marks the ends of earlier answers. These logs continue there, without regard to Tail.
	Cursors map[string]string `json:"cursors,omitempty"`
}

// Validate runs on both sides.
func (r Request) Validate() error {
	for at, source := range r.Sources {
		switch {
		case !slices.Contains(Sources, source):
			return fmt.Errorf("--component: unknown log %.40q; use some of: %s", source, strings.Join(Sources, ", "))
		case slices.Index(r.Sources, source) != at:
			return fmt.Errorf("--component names %s twice", source)
		case source == Console && r.Follow:
			return errors.New("the console cannot be followed; omit --follow")
		}
	}
	if len(r.Sources) == 0 {
		return fmt.Errorf("--component needs some of: %s", strings.Join(Sources, ", "))
	}
	if r.Tail < 0 || r.Tail > MaxLines {
		return fmt.Errorf("--tail must be from 0 to %d, not %d", MaxLines, r.Tail)
	}
	return nil
}

// Advance makes the request continue after an answer.
func (r *Request) Advance(answer Answer) {
	if r.Cursors == nil {
		r.Cursors = map[string]string{}
	}
	for _, part := range answer.Parts {
		r.Cursors[part.Source] = cmp.Or(part.Cursor, r.Cursors[part.Source])
	}
}

// Answer can have both parts and a problem.
type Answer struct {
	Parts   []Part `json:"parts,omitempty"`
	Problem string `json:"problem,omitempty"`
	// More announces another answer in the same Secret.
	More bool `json:"more,omitempty"`
}

// Part has whole lines of one log, redacted.
type Part struct {
	Source string `json:"source"`
	// Text is not a string, which JSON could make six times as long.
	Text   []byte `json:"text,omitempty"`
	Cursor string `json:"cursor,omitempty"`
	// Cut is true if earlier lines did not fit.
	Cut bool `json:"cut,omitempty"`
}

// AnswerKey returns the key of an Answer in JSON. The first has the index 0.
func AnswerKey(index int) string { return "answer-" + strconv.Itoa(index) }
