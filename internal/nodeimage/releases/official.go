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
	"path"
	"path/filepath"
	"strings"
	"time"
)

// officialTimeout limits the request for a checksum. Hosts without a way to the official host often get
// no answer at all.
const officialTimeout = 10 * time.Second

// publishedChecksum returns the address at which a project publishes the checksum of a release file, and its algorithm.
func publishedChecksum(official string) (address, algorithm string) {
	switch {
	case strings.HasPrefix(official, "https://dl.k8s.io/"):
		return official + ".sha512", "sha512"
	case strings.HasPrefix(official, "https://github.com/coredns/"):
		return official + ".sha256", "sha256"
	case strings.HasPrefix(official, "https://github.com/etcd-io/"):
		return strings.TrimSuffix(official, path.Base(official)) + "SHA256SUMS", "sha256"
	case strings.HasPrefix(official, "https://github.com/containerd/"):
		return official + ".sha256sum", "sha256"
	}
	return "", ""
}

// officialChecksum reads the checksum of a release from its official host, never from the
// mirror, and keeps it beside the download, because a release never changes.
func (c *Client) officialChecksum(ctx context.Context, official, download string) (string, error) {
	address, algorithm := publishedChecksum(official)
	advice := fmt.Sprintf("add a line with its checksum and %s to a file and set %s to it", official, ChecksumsEnvironment)
	if address == "" {
		return "", fmt.Errorf("no checksum is pinned for this version; %s", advice)
	}
	keep, name := download+"."+algorithm, path.Base(official)
	if strings.HasPrefix(name, "kubernetes-") {
		advice = "pass the official checksum with --checksum sha512:HEX"
	}
	if kept, err := os.ReadFile(keep); err == nil {
		if checksum, err := parseOfficial(string(kept), name, algorithm); err == nil {
			return checksum, nil
		}
	}
	content, err := c.readOfficial(ctx, address)
	if err != nil {
		return "", fmt.Errorf("no checksum is pinned for this version, and the official one at %s cannot be read: %w; %s", address, err, advice)
	}
	checksum, err := parseOfficial(content, name, algorithm)
	if err != nil {
		return "", fmt.Errorf("read the official checksum at %s: %w", address, err)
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

// parseOfficial finds the checksum of a file in the output of sha256sum or sha512sum. A single checksum needs no name.
func parseOfficial(content, name, algorithm string) (string, error) {
	single := len(strings.Fields(content)) <= 2
	for line := range strings.Lines(content) {
		if fields := strings.Fields(line); len(fields) > 0 && (single || path.Base(strings.TrimPrefix(fields[len(fields)-1], "*")) == name) {
			return ParseChecksum(algorithm + ":" + fields[0])
		}
	}
	return "", fmt.Errorf("it does not contain a checksum of %s", name)
}

// keepText writes a small file at once, so that no process reads a part of it.
func keepText(name, content string) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return fmt.Errorf("create a folder for downloads: %w", err)
	}
	file, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*")
	if err != nil {
		return fmt.Errorf("keep the checksum: %w", err)
	}
	defer func() { _ = os.Remove(file.Name()) }() // fails after the rename
	_, err = file.WriteString(content)
	if err := errors.Join(err, file.Chmod(0o644), file.Close()); err != nil {
		return fmt.Errorf("keep the checksum: %w", err)
	}
	return os.Rename(file.Name(), name)
}
