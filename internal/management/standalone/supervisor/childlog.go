// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
)

// tailLines and TailWidth limit the output that is kept for error messages.
const tailLines = 40

// childLog writes the output of a child process to a rotated file, and keeps its last lines for error
// messages.
type childLog struct {
	mu      sync.Mutex
	file    logfile.Rotated
	partial []byte
	lines   []string
	// cause is the first line with a known cause. It is kept separately because a long stack trace may
	// push it out of lines.
	cause   string
	causeAt time.Time
}

// causeTTL limits the age of a cause, because the process may have recovered. It is longer than all
// timeouts of a start.
const causeTTL = 5 * time.Minute

func openChildLog(path string, limit int64) (*childLog, error) {
	l := &childLog{file: logfile.Rotated{Path: path, MaxBytes: limit, Older: 1}}
	if err := l.file.Open(); err != nil {
		return nil, datadir.ExplainWriteError(fmt.Errorf("open log: %w", err))
	}
	return l, nil
}

// Write never fails, even on a full disk: an error would stop the reading of the pipe, which would
// block the process.
func (l *childLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addLines(p)
	_ = l.file.Write(p)
	return len(p), nil
}

func (l *childLog) addLines(p []byte) {
	l.partial = append(l.partial, p...)
	for {
		line, rest, found := bytes.Cut(l.partial, []byte("\n"))
		if !found {
			break
		}
		l.lines = append(l.lines, logfile.TruncateLine(string(line)))
		if (l.cause == "" || time.Since(l.causeAt) > causeTTL) && datadir.HasKnownCause(string(line)) {
			l.cause, l.causeAt = logfile.TruncateLine(string(line)), time.Now()
		}
		l.partial = rest
	}
	if len(l.partial) > logfile.TailWidth {
		l.partial = append([]byte(nil), l.partial[:logfile.TailWidth]...)
	}
	if extra := len(l.lines) - tailLines; extra > 0 {
		l.lines = append([]string(nil), l.lines[extra:]...)
	}
}

// tail returns the last lines, oldest first.
func (l *childLog) tail() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines := append([]string(nil), l.lines...)
	if len(l.partial) > 0 {
		lines = append(lines, logfile.TruncateLine(string(l.partial)))
	}
	return lines
}

// clearLines runs before each start, so that old output does not explain a new failure.
func (l *childLog) clearLines() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines, l.partial, l.cause = nil, nil, ""
}

// recentCause returns the line with a known cause, if it is recent.
func (l *childLog) recentCause() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.causeAt) > causeTTL {
		return ""
	}
	return l.cause
}

func (l *childLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file.Close()
}

// relevantLines returns the last lines that look like errors, or else the last lines.
func relevantLines(lines []string, limit int) []string {
	var errorLines, plain []string
	for _, line := range lines {
		if strings.TrimSpace(line) == "" {
			continue
		}
		plain = append(plain, line)
		if looksLikeError(line) {
			errorLines = append(errorLines, line)
		}
	}
	chosen := errorLines
	if len(chosen) == 0 {
		chosen = plain
	}
	return chosen[max(0, len(chosen)-limit):]
}

// looksLikeError detects the severity of klog (E1123 ..., F1123 ...), the levels of zap's JSON, and the
// final errors of Go and cobra.
func looksLikeError(line string) bool {
	if len(line) > 4 && (line[0] == 'E' || line[0] == 'F') && isDigits(line[1:5]) {
		return true
	}
	for _, sign := range []string{`"level":"error"`, `"level":"fatal"`, `"level":"panic"`} {
		if strings.Contains(line, sign) {
			return true
		}
	}
	lower := strings.ToLower(line)
	for _, prefix := range []string{"error:", "panic:", "fatal error:", "err:"} {
		if strings.HasPrefix(lower, prefix) {
			return true
		}
	}
	return false
}

func isDigits(s string) bool {
	for _, r := range s {
		if r < '0' || r > '9' {
			return false
		}
	}
	return s != ""
}
