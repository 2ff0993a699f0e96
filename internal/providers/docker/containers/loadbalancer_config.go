// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

const (
	// Location of the configuration in HAProxy images, both ours and kind's.
	configDirectory = "/usr/local/etc/haproxy"
	configPath      = configDirectory + "/haproxy.cfg"
	nextConfigPath  = configDirectory + "/haproxy.cfg.next"
	// digestPath holds the digest and load time of the loaded configuration. An update empties it before it replaces
	// the configuration and writes it last, so that an interrupted update is detected and repeated.
	digestPath = configDirectory + "/slipway.loaded"
)

// ConfigDigest returns the digest of a configuration for comparison with LoadBalancer.ConfigDigest.
func ConfigDigest(config string) string {
	sum := sha256.Sum256([]byte(config))
	return hex.EncodeToString(sum[:])
}

// UpdateLoadBalancer loads a configuration unless it is loaded already. HAProxy validates it first. Open connections
// survive: HAProxy's master process passes the listening sockets to new workers while the old ones serve their
// connections.
//
// It returns *NotRunningError or *LoadBalancerConfigError.
func (c *Client) UpdateLoadBalancer(ctx context.Context, cluster Key, config string) error {
	found, err := c.LoadBalancer(ctx, cluster)
	if err != nil {
		return err
	}
	if !found.Running() {
		return fmt.Errorf("update load balancer of cluster %s: %w", cluster, &NotRunningError{Name: c.LoadBalancerName(cluster), State: found.State})
	}
	digest := ConfigDigest(config)
	if found.ConfigDigest == digest {
		return nil
	}
	err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		return c.reloadConfig(ctx, found.ID, cluster, config, digest)
	})
	var refused *LoadBalancerConfigError
	if errors.As(err, &refused) {
		return refused
	}
	if err != nil {
		return fmt.Errorf("update load balancer of cluster %s: %w", cluster, withHint(err))
	}
	return nil
}

func (c *Client) reloadConfig(ctx context.Context, id string, cluster Key, config, digest string) error {
	if err := c.writeFile(ctx, id, nextConfigPath, 0o644, []byte(config)); err != nil {
		return err
	}
	check, err := c.execContainer(ctx, id, []string{"haproxy", "-c", "-f", nextConfigPath}, nil)
	if err != nil {
		return fmt.Errorf("check configuration: %w", err)
	}
	if check.ExitCode != 0 {
		return &LoadBalancerConfigError{Cluster: cluster, Output: haproxyAlerts(string(check.Stderr) + string(check.Stdout))}
	}
	c.loadedConfigs.Delete(id)
	if err := c.writeFiles(ctx, id, containerFile{digestPath, 0o644, nil}, containerFile{configPath, 0o644, []byte(config)}); err != nil {
		return err
	}
	if _, err := c.api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGHUP"}); err != nil {
		return fmt.Errorf("reload: %w", err)
	}
	now := loadedConfig{Digest: digest, At: time.Now()}
	if err := c.writeFile(ctx, id, digestPath, 0o644, []byte(now.String())); err != nil {
		return err
	}
	c.loadedConfigs.Store(id, now)
	return nil
}

// loadedConfig is the content of digestPath.
type loadedConfig struct {
	Digest string
	At     time.Time // time of the reload signal, by the clock of the process that sent it
}

func (l loadedConfig) String() string {
	return l.Digest + " " + l.At.UTC().Format(time.RFC3339Nano) + "\n"
}

func parseLoadedConfig(text string) loadedConfig {
	var found loadedConfig
	if words := strings.Fields(text); len(words) > 0 {
		found.Digest = words[0]
		found.At = parseTime(words[len(words)-1])
	}
	return found
}

// readLoadedConfig reads which configuration a load balancer has loaded. It ignores read errors: the configuration is
// then loaded again, and a load balancer with a broken file system can still be deleted.
func (c *Client) readLoadedConfig(ctx context.Context, id string) loadedConfig {
	if known, ok := c.loadedConfigs.Load(id); ok {
		return known.(loadedConfig)
	}
	content, err := c.readFile(ctx, id, digestPath)
	if err != nil {
		return loadedConfig{}
	}
	found := parseLoadedConfig(string(content))
	c.loadedConfigs.Store(id, found)
	return found
}

// reloadDuration is an upper bound for HAProxy to apply a new configuration. It usually takes some tenths of a
// second, on busy hosts longer.
const reloadDuration = 2 * time.Second

// RoutesTo reports whether a cluster's load balancer may still send new connections to an address while other servers
// are up: its loaded configuration does, or did until a moment ago. It returns *NotRunningError if the load balancer
// does not run.
func (c *Client) RoutesTo(ctx context.Context, cluster Key, address netip.Addr) (routes bool, err error) {
	found, err := c.LoadBalancer(ctx, cluster)
	if err != nil {
		return false, err
	}
	if !found.Running() {
		return false, &NotRunningError{Name: c.LoadBalancerName(cluster), State: found.State}
	}
	var config []byte
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		config, err = c.readFile(ctx, found.ID, configPath)
		return err
	})
	if err != nil {
		return false, fmt.Errorf("read configuration of load balancer %s: %w", found.Name, withHint(err))
	}
	if ConfigDigest(string(config)) != found.ConfigDigest || ConfigRoutesTo(string(config), address.String()) {
		return true, nil
	}
	since := time.Since(c.readLoadedConfig(ctx, found.ID).At)
	return since >= 0 && since < reloadDuration, nil // after a clock change the age is unknown
}

// haproxyAlerts extracts the error messages from HAProxy's output.
func haproxyAlerts(output string) string {
	kept := foreign.HAProxyAlerts(output, nextConfigPath)
	if len(kept) == 0 {
		return lastLines(output, 5)
	}
	return strings.Join(kept[:min(3, len(kept))], "; ")
}
