// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// report is the output of a script that reads: the values of each key in their order.
type report map[string][]string

// parseReport cuts long values and removes control characters, because they are shown in objects.
func parseReport(text string) (report, error) {
	parsed := report{}
	for line := range strings.Lines(text) {
		const longest = 500
		line = strings.Map(func(r rune) rune {
			if r < ' ' || r == 0x7f {
				return ' '
			}
			return r
		}, strings.ToValidUTF8(line[:min(len(line), longest)], ""))
		if key, value, found := strings.Cut(line, "="); found {
			parsed[key] = append(parsed[key], strings.TrimSpace(value))
		}
	}
	if !parsed.has("end") {
		return nil, errors.New("the host's answer is incomplete")
	}
	return parsed, nil
}

func (r report) has(key string) bool { return len(r[key]) > 0 }

// value returns the first value of a key; empty if there is none.
func (r report) value(key string) string {
	if !r.has(key) {
		return ""
	}
	return r[key][0]
}

// number returns the number with which the first value of a key begins; 0 if there is none.
func (r report) number(key string) int64 {
	word, _, _ := strings.Cut(r.value(key), " ")
	number, _ := strconv.ParseUint(word, 10, 50)
	return int64(number)
}

func read(ctx context.Context, node cloudconfig.Node, script string) (report, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	output, err := run(ctx, node, hostsv1.HostUnreachableReason, script, nil)
	if err != nil {
		return nil, err
	}
	return parseReport(output)
}

// Progress implements Reader.
func (c *Client) Progress(ctx context.Context, host *hostsv1.Host) (Progress, error) {
	node, err := c.nodeOf(ctx, host)
	if err != nil {
		return Progress{}, err
	}
	found, err := read(ctx, node, progressScript)
	if err != nil {
		return Progress{}, err
	}
	progress := Progress{ClaimID: found.value("claim"), Received: map[string]int64{}, Installed: slices.Contains(found["done"], "install")}
	progress.BootID, progress.HasAPIServers = found.value("boot"), found.has("api")
	for _, line := range found["received"] {
		hash, size, _ := strings.Cut(line, " ")
		progress.Received[hash] = report{"size": {size}}.number("size")
	}
	for _, line := range found["kept"] {
		if progress.Kept == nil {
			progress.Kept = map[string]string{}
		}
		hash, place, _ := strings.Cut(line, " ")
		progress.Kept[place] = hash
	}
	for _, marker := range found["done"] {
		if version, ok := strings.CutPrefix(marker, "images-"); ok && !strings.HasPrefix(version, controllersMarker) {
			progress.Imported = append(progress.Imported, version)
		}
	}
	if !progress.Installed {
		return progress, nil
	}
	if err := json.Unmarshal([]byte(found.value("settings")), &progress.Settings); err != nil {
		return Progress{}, fmt.Errorf("read the host's /var/lib/slipway/host/settings.json: %w", err)
	}
	progress.Bootstrap, err = cloudconfig.ReadState(ctx, node)
	return progress, err
}
