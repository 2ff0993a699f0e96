// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// maxAttempts is the number of attempts in a row that bring the file no further.
	maxAttempts = 5
	// leastProgress is the number of new bytes after which a failed attempt does not count.
	leastProgress = 1 << 20
	// maxSize limits a download. The largest release files have less than one GiB.
	maxSize = 8 << 30
	// spareSpace is the disk space that a download leaves free.
	spareSpace = 64 << 20
)

// download is one file that this process receives.
type download struct {
	client   *Client
	from     *url.URL
	expected string   // checksum
	limit    int64    // of the size
	advice   string   // after a wrong checksum
	file     *os.File // locked
	progress *progress

	size    int64     // of the file
	content hash.Hash // of the file
	joined  bool      // the file consists of several answers
}

// run completes the file, and removes it if its checksum is wrong.
func (d *download) run(ctx context.Context) error {
	if err := d.resume(); err != nil {
		return err
	}
	defer d.progress.repeat()()
	if d.joined && sumOf(d.expected, d.content) == d.expected {
		return nil // the former process ended before it renamed the file
	}
	for again := false; ; again = true {
		if err := d.receive(ctx); err != nil {
			return err
		}
		actual := sumOf(d.expected, d.content)
		if actual == d.expected {
			return nil
		}
		if d.joined && !again {
			// The parts can come from different files, for example if the mirror has replaced one.
			if err := d.restart(); err != nil {
				return err
			}
			continue
		}
		_ = os.Remove(d.file.Name())
		return fmt.Errorf("%w: expected %s, got %s; the file was deleted; %s", ErrChecksum, d.expected, actual, d.advice)
	}
}

// resume reads the data that former processes have received.
func (d *download) resume() error {
	d.content = newHash(d.expected)
	size, err := io.Copy(d.content, d.file)
	if err != nil {
		return fmt.Errorf("read partial download: %w", err)
	}
	d.size, d.joined = size, size > 0
	return nil
}

// restart discards the received data.
func (d *download) restart() error {
	d.size, d.joined = 0, false
	d.content.Reset()
	if err := d.file.Truncate(0); err != nil {
		return fmt.Errorf("restart download: %w", err)
	}
	if _, err := d.file.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("restart download: %w", err)
	}
	return nil
}

// receive completes the file in as many attempts as bring it further, plus a few.
func (d *download) receive(ctx context.Context) error {
	furthest, delay := d.size, d.client.retryDelay()
	for failures := 0; ; {
		err := d.attempt(ctx)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		wrongAddress := d.size == 0 && errors.Is(err, syscall.ECONNREFUSED)
		if isFinal(err) || wrongAddress {
			return err
		}
		failures++
		if d.size >= furthest+leastProgress {
			failures, delay = 0, d.client.retryDelay()
		}
		furthest = max(furthest, d.size)
		if failures >= maxAttempts {
			return fmt.Errorf("%w (%d attempts)", err, failures)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(delay):
		}
		delay *= 2
	}
}

// errStalled is the cause of a request that this client has ended.
var errStalled = errors.New("the server stopped sending")

// attempt requests the missing rest of the file and appends it.
func (d *download) attempt(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	limit := d.client.stallTimeout()
	stalled := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %s", errStalled, limit)) })
	defer stalled.Stop()

	response, err := d.client.get(ctx, d.from, d.size)
	if err != nil {
		return reason(ctx, err)
	}
	defer response.Body.Close()
	total, err := d.accept(response)
	if err != nil || total == d.size {
		return err
	}
	if total > d.limit {
		return final(fmt.Errorf("it has %d bytes; the maximum is %d", total, d.limit))
	}
	if err := checkSpace(d.file.Name(), total-d.size); err != nil {
		return final(err)
	}
	buffer := make([]byte, 128<<10)
	for {
		count, err := response.Body.Read(buffer)
		if count > 0 {
			stalled.Reset(limit)
			if err := d.write(buffer[:count]); err != nil {
				return err
			}
			d.progress.set(d.size, total)
		}
		switch {
		case errors.Is(err, io.ErrUnexpectedEOF) || (errors.Is(err, io.EOF) && total >= 0 && d.size != total):
			return fmt.Errorf("the connection ended after %d bytes", d.size)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return reason(ctx, err)
		}
	}
}

func (d *download) write(data []byte) error {
	if d.size+int64(len(data)) > d.limit {
		_ = os.Remove(d.file.Name())
		return final(fmt.Errorf("it has more than %d bytes", d.limit))
	}
	if _, err := d.file.Write(data); err != nil {
		if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
			// Other programs need the rest of a full disk more than the next attempt needs these bytes.
			_ = os.Remove(d.file.Name())
		}
		return final(fmt.Errorf("write partial download: %w", err))
	}
	d.content.Write(data)
	d.size += int64(len(data))
	return nil
}

// accept checks the header of a response and returns the size of the complete file, or -1 if it is
// unknown. Afterwards, the response's body continues the file.
func (d *download) accept(response *http.Response) (int64, error) {
	switch response.StatusCode {
	case http.StatusOK:
		if d.size > 0 { // the server sends the whole file
			if err := d.restart(); err != nil {
				return 0, final(err)
			}
		}
		return response.ContentLength, nil
	case http.StatusPartialContent:
		first, total, ok := parseContentRange(response.Header.Get("Content-Range"))
		if ok && first == d.size && (total < 0 || total > first) {
			d.joined = d.size > 0
			return total, nil
		}
	case http.StatusRequestedRangeNotSatisfiable:
		// The file is complete if it has the size that the server states. Its checksum decides.
		if _, total, ok := parseContentRange(response.Header.Get("Content-Range")); ok && total == d.size {
			return total, nil
		}
	default:
		return 0, statusError(response)
	}
	if d.size == 0 {
		return 0, final(errors.New("the server sent another part than the requested one"))
	}
	if err := d.restart(); err != nil {
		return 0, final(err)
	}
	return 0, errors.New("the file on the server has changed")
}

// parseContentRange parses "bytes 100-199/200" and "bytes */200". total is -1 if the server does not
// know it.
func parseContentRange(header string) (first, total int64, ok bool) {
	value, found := strings.CutPrefix(header, "bytes ")
	span, size, complete := strings.Cut(value, "/")
	if !found || !complete {
		return 0, 0, false
	}
	total = -1
	if size != "*" {
		parsed, err := strconv.ParseUint(size, 10, 63)
		if err != nil {
			return 0, 0, false
		}
		total = int64(parsed)
	}
	if span == "*" {
		return 0, total, true
	}
	start, end, _ := strings.Cut(span, "-")
	parsed, err := strconv.ParseUint(start, 10, 63)
	last, lastErr := strconv.ParseUint(end, 10, 63)
	beyondEnd := total >= 0 && int64(last) >= total
	if err != nil || lastErr != nil || last < parsed || beyondEnd {
		return 0, 0, false
	}
	return int64(parsed), total, true
}

func (c *Client) stallTimeout() time.Duration {
	if c.StallTimeout > 0 {
		return c.StallTimeout
	}
	return 30 * time.Second
}

func (c *Client) retryDelay() time.Duration {
	if c.RetryDelay > 0 {
		return c.RetryDelay
	}
	return time.Second / 2
}
