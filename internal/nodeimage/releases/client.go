// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"
)

// ChecksumsEnvironment is the environment variable with the path of a file for ParseChecksums. Its
// checksums add to the pins and override them.
const ChecksumsEnvironment = "SLIPWAY_CHECKSUMS"

// Client downloads release files. It can be used by several goroutines, and several processes can use
// the same directory.
type Client struct {
	// Mirror is the URL of a mirror that serves each file at Mirror/HOST/PATH. Empty for the official
	// hosts.
	Mirror string
	// Dir keeps finished and partial downloads at HOST/PATH, so that it can also serve as a mirror.
	Dir string
	// Checksums override pins, by official URL.
	Checksums map[string]string
	// Progress receives the number of received bytes of a file. total is 0 while the size is unknown.
	// Optional.
	Progress func(name string, done, total int64)
	// Transport sends the requests. Defaults to one that follows the usual proxy variables.
	Transport http.RoundTripper
	// StallTimeout is the longest time without a byte before the client reconnects. Defaults to 30
	// seconds.
	StallTimeout time.Duration
	// ProbeTimeout limits Probe. Defaults to 2.5 seconds, so that users do not wait for a network that
	// drops requests.
	ProbeTimeout time.Duration
	// RetryDelay is the time before the first of several attempts after a failure; it doubles each
	// time. Defaults to half a second.
	RetryDelay time.Duration
}

// FromEnvironment returns a client for the mirror in SLIPWAY_MIRROR and the checksums in
// SLIPWAY_CHECKSUMS, if set.
func FromEnvironment(dir string) (*Client, error) {
	client := &Client{Dir: dir, Mirror: os.Getenv(MirrorEnvironment)}
	if _, err := parseMirror(client.Mirror); err != nil {
		return nil, err
	}
	name := os.Getenv(ChecksumsEnvironment)
	if name == "" {
		return client, nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("read checksums of %s: %w", ChecksumsEnvironment, err)
	}
	defer file.Close()
	if client.Checksums, err = ParseChecksums(file); err != nil {
		return nil, fmt.Errorf("read %s (%s): %w", name, ChecksumsEnvironment, err)
	}
	return client, nil
}

// Checksum returns the known checksum of a file, or "". The caller's own checksum precedes the client's
// checksums, which precede the pin.
func (c *Client) Checksum(f File) string {
	if own := c.Checksums[f.URL]; own != "" && (f.Checksum == "" || f.Checksum == pins()[f.URL]) {
		return own
	}
	return f.Checksum
}

// Downloaded reports whether Dir already has a file. Fetch then needs no network, if the checksum is right.
func (c *Client) Downloaded(f File) bool {
	path, err := c.path(f)
	if err != nil {
		return false
	}
	_, err = os.Stat(path)
	return err == nil
}

// path returns the path of a file in Dir.
func (c *Client) path(f File) (string, error) {
	relative, err := pathOf(f.URL)
	return filepath.Join(c.Dir, filepath.FromSlash(relative)), err
}

// Versions returns the versions of a program whose checksum for an architecture is pinned or in Checksums,
// newest first.
func (c *Client) Versions(program Program, arch string) []string {
	all := maps.Clone(pins())
	maps.Copy(all, c.Checksums)
	return versionsIn(maps.Keys(all), program, arch)
}

// Fetch returns the path of a file in Dir with the right checksum, and downloads it if necessary. It
// continues partial downloads, also after its process was killed.
func (c *Client) Fetch(ctx context.Context, f File) (string, error) {
	from, err := c.location(f.URL)
	if err != nil {
		return "", err
	}
	path, err := c.fetch(ctx, f, from)
	if err != nil {
		return "", fmt.Errorf("download %s: %w", from.Redacted(), err)
	}
	return path, nil
}

func (c *Client) fetch(ctx context.Context, f File, from *url.URL) (string, error) {
	path, err := c.path(f)
	if err != nil {
		return "", err
	}
	expected, err := c.expected(ctx, f, path)
	if err != nil {
		return "", err
	}
	return path, c.complete(ctx, download{from: from, expected: expected, limit: maxSize, advice: c.advice()}, path)
}

// advice returns the next step after a wrong checksum.
func (c *Client) advice() string {
	if c.Mirror == "" {
		return "try again; if it happens again, a proxy changes downloads, or the checksum that you gave is for another file"
	}
	return fmt.Sprintf("put the official file in the mirror, or list the checksums of your own builds in a file and set %s to it", ChecksumsEnvironment)
}

// Download is Fetch for a file that is no release: it uses neither Mirror nor Dir, and the caller knows the size.
func (c *Client) Download(ctx context.Context, address, checksum string, size int64, path string) error {
	from, err := url.Parse(address)
	if err != nil {
		return reason(ctx, err)
	}
	d := download{from: from, limit: min(size, maxSize), advice: "try again; if it happens again, the server has a damaged file, or a proxy changes downloads"}
	if d.expected, err = ParseChecksum(checksum); err == nil {
		err = c.complete(ctx, d, path)
	}
	if err != nil {
		return fmt.Errorf("download %s: %w", from.Redacted(), err)
	}
	return nil
}

// complete runs a download, unless path has the expected content.
func (c *Client) complete(ctx context.Context, d download, path string) error {
	if finished, err := hasSum(path, d.expected); err != nil || finished {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("create a folder for downloads: %w", err)
	}
	progress := &progress{name: filepath.Base(path), report: c.Progress}
	if progress.report == nil {
		progress.report = func(string, int64, int64) {}
	}
	partial, err := lockPartial(ctx, path, d.expected, progress)
	if err != nil {
		return err
	}
	defer partial.Close()
	// Another process can have finished the file while this one waited for the lock.
	if finished, err := hasSum(path, d.expected); err != nil || finished {
		_ = os.Remove(partial.Name())
		return err
	}
	d.client, d.file, d.progress = c, partial, progress
	if err := d.run(ctx); err != nil {
		return err
	}
	return finish(partial, path)
}

// expected returns the checksum that a file must have.
func (c *Client) expected(ctx context.Context, f File, path string) (string, error) {
	if known := c.Checksum(f); known != "" {
		return ParseChecksum(known)
	}
	return c.officialChecksum(ctx, f.URL, path)
}

// hasSum reports whether a file exists and has the expected checksum.
func hasSum(path, expected string) (bool, error) {
	sum, err := fileSum(path, expected)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && sum == expected, err
}

// finish gives a verified file its final name, and removes partial downloads with other checksums.
func finish(partial *os.File, path string) error {
	if err := errors.Join(partial.Chmod(0o644), partial.Sync()); err != nil {
		return fmt.Errorf("save the file: %w", err)
	}
	if err := os.Rename(partial.Name(), path); err != nil {
		return fmt.Errorf("save the file: %w", err)
	}
	abandoned, _ := filepath.Glob(path + ".*" + partialSuffix) // the path has no special characters
	for _, other := range abandoned {
		removeUnlocked(other)
	}
	return nil
}

func (c *Client) transport() http.RoundTripper {
	if c.Transport != nil {
		return c.Transport
	}
	return defaultTransport()
}
