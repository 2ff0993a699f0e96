// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"

	"github.com/slipway-project/slipway/internal/system/files"
)

// engineRecord identifies the engine that runs a management cluster's containers. Without it, all containers would
// look deleted when another engine answers, such as Podman while Docker starts late, or one at another DOCKER_HOST.
type engineRecord struct {
	// ManagementCluster is Options.ManagementID. Records of another management cluster, in a reused directory, are
	// ignored.
	ManagementCluster string `json:"managementCluster"`
	Host              string `json:"host"`
	Engine            string `json:"engine"` // Engine.Name
	// ID is Docker's engine ID; empty for Podman, which has no stable one.
	ID string `json:"id,omitempty"`
	// Network is Engine.Network. Records of earlier versions lack it.
	Network string `json:"network,omitempty"`
	// Subnet is that of the network. The clusters in a backup have their endpoints in it, also if the network was deleted afterwards.
	Subnet netip.Prefix `json:"subnet,omitzero"`
}

func (r engineRecord) isEmpty() bool { return r.Host == "" }

// readRecord returns the zero value if there is no record for this management cluster.
func readRecord(path, managementID string) (engineRecord, error) {
	if path == "" {
		return engineRecord{}, nil
	}
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return engineRecord{}, nil
	}
	if err != nil {
		return engineRecord{}, fmt.Errorf("read the record of the container engine: %w", err)
	}
	var found engineRecord
	err = json.Unmarshal(content, &found)
	if err == nil && found.isEmpty() {
		err = errors.New("it names no engine")
	}
	if err != nil {
		return engineRecord{}, fmt.Errorf("%s is not a valid record of the container engine (%w): delete it while the engine with the containers runs", path, err)
	}
	if found.ManagementCluster != managementID {
		return engineRecord{}, nil
	}
	return found, nil
}

// RecordedHost returns the engine address in a record, for callers that need the same engine: images must be on the
// machines' host. It is empty if there is no readable record.
func RecordedHost(path string) string { return readAnyRecord(path).Host }

// RecordedManagementID returns the ID of the management cluster in a record; empty if there is no readable record.
func RecordedManagementID(path string) string { return readAnyRecord(path).ManagementCluster }

func readAnyRecord(path string) engineRecord {
	var found engineRecord
	if content, err := os.ReadFile(path); err != nil || json.Unmarshal(content, &found) != nil {
		return engineRecord{}
	}
	return found
}

func (r engineRecord) engine() Engine {
	return Engine{Host: r.Host, Name: r.Engine, ID: r.ID, Network: r.Network}
}

// matches reports whether the record identifies this engine. Engines without an ID are compared by address.
func (r engineRecord) matches(engine Engine) bool {
	if r.Engine != engine.Name || r.ID != engine.ID {
		return false
	}
	return r.ID != "" || r.Host == engine.Host
}

// saveRecord records the engine in use and its network; for a missing network, the last one stays. The caller holds c.createMu.
func (c *Client) saveRecord(network Network) error {
	now := engineRecord{
		ManagementCluster: c.managementID, Host: c.engine.Host, Engine: c.engine.Name, ID: c.engine.ID,
		Network: cmp.Or(network.ID, c.record.Network), Subnet: cmp.Or(network.Subnet, c.record.Subnet),
	}
	if c.recordPath == "" || c.record == now {
		return nil
	}
	if err := files.ReplaceJSON(c.recordPath, now); err != nil {
		return fmt.Errorf("record the container engine: %w", err)
	}
	c.record = now
	return nil
}

// removeRecord deletes the record after the last object was deleted; the next one may be created on any engine. The
// caller holds c.createMu.
func (c *Client) removeRecord() error {
	if c.recordPath == "" {
		return nil
	}
	if err := os.Remove(c.recordPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete the record of the container engine: %w", err)
	}
	c.record = engineRecord{}
	return nil
}

// syncRecord updates the record after connecting: the engine's address or ID may have changed, or its containers may
// be older than the record file.
func (c *Client) syncRecord(ctx context.Context) error {
	if c.recordPath == "" {
		return nil
	}
	var found Network
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		found, err = c.Network(ctx)
		return err
	})
	if err != nil || c.record.isEmpty() && !found.Exists {
		return err
	}
	c.createMu.Lock()
	defer c.createMu.Unlock()
	if err := c.callEngine(ctx, c.timeouts.read, c.claimOwnership); err != nil {
		return err
	}
	return c.saveRecord(found)
}
