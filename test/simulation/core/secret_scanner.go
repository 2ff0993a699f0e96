// SPDX-License-Identifier: Apache-2.0

package core

import (
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// secretScanner checks events and logs for secrets.
type secretScanner struct{ sim *Simulation }

func (s *secretScanner) Eventf(_, _ runtime.Object, _, _, _, note string, arguments ...any) {
	s.scan(note, arguments)
}

func (s *secretScanner) AnnotatedEventf(_, _ runtime.Object, _ map[string]string, _, _, _, note string, arguments ...any) {
	s.scan(note, arguments)
}

func (s *secretScanner) scan(_ string, arguments []any) {
	for _, argument := range arguments {
		switch text := argument.(type) {
		case string:
			s.sim.Invariants.CheckNoSecret(text, "an event or log")
		case []string:
			for _, item := range text {
				s.sim.Invariants.CheckNoSecret(item, "an event or log")
			}
		case plan.Outcome:
			s.sim.Invariants.CheckNoSecret(text.String(), "an event or log")
		}
	}
}

var _ logr.LogSink = (*secretScanner)(nil)

func (s *secretScanner) Init(logr.RuntimeInfo) {}

// Enabled returns true, to check the most verbose logs as well.
func (s *secretScanner) Enabled(int) bool { return true }

func (s *secretScanner) Info(_ int, _ string, values ...any) { s.scan("", values) }

func (s *secretScanner) Error(err error, _ string, values ...any) {
	if err != nil {
		values = append(values, err.Error())
	}
	s.scan("", values)
}

func (s *secretScanner) WithValues(...any) logr.LogSink { return s }

func (s *secretScanner) WithName(string) logr.LogSink { return s }
