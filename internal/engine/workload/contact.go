// SPDX-License-Identifier: Apache-2.0

package workload

import "time"

// contactHistory records when a cluster was reachable without interruption, and until when before that.
// Time-outs of controllers must not count periods in which nobody could observe the cluster.
type contactHistory struct {
	// lastAnswer is zero if the cluster never answered.
	lastAnswer time.Time
	// answeringSince is the start of the current uninterrupted period; answeredUntil is the end of the previous
	// one.
	answeringSince, answeredUntil time.Time
}

const (
	// maxAnswerGap is the maximum time between two answers without an interruption, even if no probe failed in
	// between: the process or the whole computer may have been suspended.
	maxAnswerGap = 50 * time.Second
	// minContactDuration is the minimum duration of a period that separates two interruptions. A shorter one
	// counts as part of one interruption.
	minContactDuration = 10 * time.Second
)

// recordAnswer records an answer. interrupted is true if the previous probe failed. It returns whether a new
// period starts.
func (c *contactHistory) recordAnswer(now time.Time, interrupted bool) (newPeriod bool) {
	// Strip the monotonic clock, which stops while the computer is suspended.
	now = now.Round(0)
	newPeriod = interrupted || c.answeringSince.IsZero() || now.Sub(c.lastAnswer) > maxAnswerGap
	if newPeriod {
		if c.lastAnswer.Sub(c.answeringSince) >= minContactDuration {
			c.answeredUntil = c.lastAnswer
		}
		c.answeringSince = now
	}
	c.lastAnswer = now
	return newPeriod
}
