// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"sync"
	"time"
)

// progress reports a download, also while no data arrives, so that callers can show a low speed.
type progress struct {
	report func(name string, done, total int64)
	name   string

	mutex       sync.Mutex // also serializes the calls of report
	done, total int64
}

// set reports the received bytes. total is negative if it is unknown.
func (p *progress) set(done, total int64) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.done, p.total = done, max(total, 0)
	p.report(p.name, p.done, p.total)
}

// repeat reports the last state twice a second until stop is called.
func (p *progress) repeat() (stop func()) {
	end, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(500 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-end:
				return
			case <-ticker.C:
				p.mutex.Lock()
				if p.done > 0 {
					p.report(p.name, p.done, p.total)
				}
				p.mutex.Unlock()
			}
		}
	}()
	return func() {
		close(end)
		<-ended
	}
}
