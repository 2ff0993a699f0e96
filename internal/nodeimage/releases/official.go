// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// officialTimeout limits the request for a checksum. Hosts without a way to the official host often get
// no answer at all.
const officialTimeout = 10 * time.Second

// officialChecksum reads the checksum of a Kubernetes release from its official host, never from the
// mirror, and keeps it beside the download, because a release never changes.
func (c *Client) officialChecksum(ctx context.Context, official, keep string) (string, error) {
	if !strings.HasPrefix(official, "https://dl.k8s.io/") {
		return "", fmt.Errorf("no checksum is pinned for this version; add a line with its checksum and URL to a file and set %s to it", ChecksumsEnvironment)
	}
	if kept, err := os.ReadFile(keep); err == nil {
		if checksum, err := parseOfficial(string(kept)); err == nil {
			return checksum, nil
		}
	}
	content, err := c.readOfficial(ctx, official+".sha512")
	if err != nil {
		return "", fmt.Errorf("no checksum is pinned for this version, and the official one at %s.sha512 cannot be read: %w; pass the official checksum with --checksum sha512:HEX", official, err)
	}
	checksum, err := parseOfficial(content)
	if err != nil {
		return "", fmt.Errorf("read the official checksum at %s.sha512: %w", official, err)
	}
	return checksum, keepText(keep, content)
}

func (c *Client) readOfficial(ctx context.Context, address string) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, officialTimeout, fmt.Errorf("no answer within %s", officialTimeout))
	defer cancel()
	from, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	response, err := c.get(ctx, from, 0)
	if err != nil {
		return "", reason(ctx, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", statusError(response)
	}
	content, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err != nil {
		return "", reason(ctx, err)
	}
	return string(content), nil
}

// parseOfficial parses a .sha512 file: the hexadecimal digits, and possibly the name of the file.
func parseOfficial(content string) (string, error) {
	fields := strings.Fields(content)
	if len(fields) == 0 || len(fields) > 2 {
		return "", errors.New("it does not contain a checksum")
	}
	checksum, err := ParseChecksum(fields[0])
	if err == nil && !strings.HasPrefix(checksum, "sha512:") {
		return "", errors.New("it does not contain a sha512 checksum")
	}
	return checksum, err
}

// keepText writes a small file at once, so that no process reads a part of it.
func keepText(path, content string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("create a folder for downloads: %w", err)
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("keep the checksum: %w", err)
	}
	defer func() { _ = os.Remove(file.Name()) }() // fails after the rename
	_, err = file.WriteString(content)
	if err := errors.Join(err, file.Chmod(0o644), file.Close()); err != nil {
		return fmt.Errorf("keep the checksum: %w", err)
	}
	return os.Rename(file.Name(), path)
}
