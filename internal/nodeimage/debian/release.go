// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/clearsign"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

var (
	errUnreachable = errors.New("the mirror is unreachable")
	errNoSuite     = errors.New("the mirror does not have this suite")
	errNotSigned   = errors.New("its release file has no signature")
	errDate        = errors.New("its release file is not valid at this time")
)

// release is the verified description of a suite.
type release struct {
	files  map[string]checkedFile // by their path in the suite
	byHash bool                   // the mirror also serves the files under their checksums
	// separateAll is true if the indexes of architectures lack the packages for all architectures.
	separateAll bool
}

type checkedFile struct {
	sha256 string
	size   int64
}

// readRelease downloads and verifies the description of a suite.
func (h *host) readRelease(ctx context.Context, mirror, suite string) (release, error) {
	content, signatures, err := h.readSigned(ctx, mirror+"/dists/"+suite)
	if err != nil {
		return release{}, err
	}
	if err := verify(h.keys, content, signatures, h.now); err != nil {
		return release{}, err
	}
	return parseRelease(string(content), suite, h.now, h.settings)
}

// readSigned returns the signed text of InRelease, or of Release if a mirror has only this older form.
func (h *host) readSigned(ctx context.Context, dir string) (content []byte, signatures io.Reader, err error) {
	data, err := h.read(ctx, dir+"/InRelease")
	if err == nil {
		block, _ := clearsign.Decode(data)
		if block == nil {
			return nil, nil, errNotSigned
		}
		return block.Bytes, block.ArmoredSignature.Body, nil
	}
	if !errors.Is(err, errNoSuite) {
		return nil, nil, err
	}
	if content, err = h.read(ctx, dir+"/Release"); err != nil {
		return nil, nil, err
	}
	if data, err = h.read(ctx, dir+"/Release.gpg"); errors.Is(err, errNoSuite) {
		return nil, nil, errNotSigned
	}
	if block, armorErr := armor.Decode(bytes.NewReader(data)); armorErr == nil {
		return content, block.Body, err
	}
	return content, bytes.NewReader(data), err
}

// read returns a file that has no checksum.
func (h *host) read(ctx context.Context, address string) ([]byte, error) {
	for attempt := 1; ; attempt++ {
		data, err := h.client.Read(ctx, address, false, 10<<20)
		switch {
		case err == nil:
			return data, nil
		case releases.IsNotFound(err):
			return nil, fmt.Errorf("%w (%w)", errNoSuite, err)
		case attempt == 3:
			return nil, fmt.Errorf("%w (%w)", errUnreachable, err)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(h.client.RetryDelay):
		}
	}
}

// parseRelease also checks the name and the dates, because a mirror could serve the signed files of another
// suite, or old ones without a security fix.
func parseRelease(text, suite string, now time.Time, apt settings) (release, error) {
	var s stanza
	for s = range stanzas(text) {
		break
	}
	if s.field("Codename") != suite && s.field("Suite") != suite {
		return release{}, fmt.Errorf("%w (its release file describes %.40q)", errNoSuite, s.field("Codename"))
	}
	if err := checkDates(s, now, apt); err != nil {
		return release{}, err
	}
	r := release{files: map[string]checkedFile{}, byHash: s.field("Acquire-By-Hash") == "yes"}
	for line := range strings.Lines(s.field("SHA256")) {
		if fields := strings.Fields(line); len(fields) == 3 {
			if file, ok := parseCheckedFile(fields[0], fields[1]); ok {
				r.files[fields[2]] = file
			}
		}
	}
	r.separateAll = slices.Contains(strings.Fields(s.field("Architectures")), "all") && s.field("No-Support-for-Architecture-all") == "" &&
		strings.Contains(s.field("SHA256"), " main/binary-all/Packages")
	return r, nil
}

func parseCheckedFile(sha256, size string) (checkedFile, bool) {
	count, err := strconv.ParseUint(size, 10, 63)
	return checkedFile{sha256, int64(count)}, err == nil && len(sha256) == 64 && strings.Trim(sha256, "0123456789abcdefABCDEF") == ""
}

// clockTolerance allows for a clock that is not synchronized.
const clockTolerance = 10 * time.Minute

func checkDates(s stanza, now time.Time, apt settings) error {
	if apt.off("Acquire::Check-Date") {
		return nil
	}
	const shown = "2006-01-02 15:04 MST"
	if date, ok := parseDate(s.field("Date")); ok && date.After(now.Add(clockTolerance)) {
		return fmt.Errorf("%w: it is from %s, and this host's clock shows %s", errDate, date.UTC().Format(shown), now.UTC().Format(shown))
	}
	text := s.field("Valid-Until")
	if text == "" || apt.off("Acquire::Check-Valid-Until") {
		return nil
	}
	until, ok := parseDate(text)
	if !ok {
		return fmt.Errorf("its release file has the invalid date Valid-Until: %.40q", text)
	}
	if now.After(until) {
		return fmt.Errorf("%w: it expired on %s, and this host's clock shows %s", errDate, until.UTC().Format(shown), now.UTC().Format(shown))
	}
	return nil
}

func parseDate(text string) (time.Time, bool) {
	for _, zone := range []string{"UTC", "GMT", "Z", "-0700"} {
		if date, err := time.Parse("Mon, _2 Jan 2006 15:04:05 "+zone, text); err == nil {
			return date, true
		}
	}
	return time.Time{}, false
}
