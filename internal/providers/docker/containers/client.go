// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/internal/system/containerengine"
)

const (
	// IsolatedVariable is the environment variable that sets Options.Isolated.
	IsolatedVariable = "SLIPWAY_DOCKER_ISOLATED"

	// connectTimeout limits the first request to an engine.
	connectTimeout = 5 * time.Second
)

// Options select the engine and the owner of its containers.
type Options struct {
	// Host is the engine's address in the format of DOCKER_HOST (unix:///path, tcp://host:port). If empty,
	// DOCKER_HOST is used, else the default sockets of Docker, then of Podman.
	Host string
	// ManagementID identifies this management cluster among all users of the engine. It is required and must never
	// change: names and ownership derive from it.
	ManagementID string
	// Isolated creates a network without a route out of the host: containers reach each other and the host, nothing
	// else. It serves tests and hosts that must not send packets.
	Isolated bool
	// RecordPath is the path of a small file that records which engine runs this management cluster's containers, so
	// that no other engine is mistaken for it. The client writes it when it creates a network. New then connects only
	// to the recorded engine, unless Host or DOCKER_HOST names another address. If empty, nothing is recorded.
	RecordPath string
	// SharedRecord has the purpose of RecordPath for processes without a data directory; nil to record nothing.
	SharedRecord SharedRecord
	// Claims distinguish copies of the management cluster's data that use the same engine. The last claim identifies
	// this copy, the others the copies that it replaces. Place is the copy's location, shown to users. Without
	// claims, any client with the same ManagementID is accepted as the owner.
	Claims []string
	Place  string
	// Node is the Kubernetes node on which this process runs as a Pod; see connectOwnNode.
	Node KubernetesNode
	// Policy reads the administrator's restrictions before a container is created; nil for none.
	Policy func(context.Context) (policy.Policy, error)
	// Logger receives rare events such as the fallback to unprivileged containers.
	Logger logr.Logger
}

// IsolatedFromEnvironment reads IsolatedVariable. Unset or empty means false.
func IsolatedFromEnvironment() (bool, error) {
	value := os.Getenv(IsolatedVariable)
	if value == "" {
		return false, nil
	}
	isolated, err := strconv.ParseBool(value)
	if err != nil {
		return false, fmt.Errorf("environment variable %s is %q: set it to true or false", IsolatedVariable, value)
	}
	return isolated, nil
}

// Engine describes a connected container engine.
type Engine struct {
	Host       string
	Name       string // "Docker" or "Podman"
	Version    string
	APIVersion string // negotiated
	// ID is Docker's engine ID, read only if Options has a record; empty for Podman.
	ID string
	// Network is the ID of the management cluster's network, set only in records: it survives an upgrade of the engine,
	// in contrast to ID.
	Network string
}

// Client reads and writes the containers of one management cluster. It is safe for concurrent use.
type Client struct {
	api          *client.Client
	managementID string
	isolated     bool
	engine       Engine
	log          logr.Logger
	timeouts     timeouts

	// parent is set in the clients that For returns for other IDs; movedClients has them by ID.
	parent       *Client
	movedClients sync.Map

	// createMu serializes creating the network and choosing an address for a new container: the engine detects an
	// address conflict only when the container starts.
	createMu sync.Mutex
	// copyMu limits image copies between nodes to one at a time.
	copyMu sync.Mutex
	// thawMu is held while a thaw container exists, so that it is not taken for a leftover.
	thawMu sync.Mutex
	// recordPath is Options.RecordPath and record the file's content; createMu guards both.
	recordPath string
	record     engineRecord
	// claims and place come from Options; ownerCheckedAt is the time of the last successful ownership check.
	claims         []string
	place          string
	ownerCheckedAt atomic.Int64
	node           ownNode
	shared         recordGuard
	policy         func(context.Context) (policy.Policy, error)
	// engineUnverified is set when the connection to the engine broke: another engine may answer there now; see
	// verifyEngine.
	engineUnverified atomic.Bool
	// engineReplaced is set when another engine answered. The Connector then reconnects.
	engineReplaced atomic.Bool
	// unprivileged is set once the host has refused a privileged container.
	unprivileged atomic.Bool
	// loadedConfigs caches the loadedConfig of load balancers by container ID. Only this client changes them, and
	// reading the digest on each reconcile would cost more than everything else.
	loadedConfigs sync.Map
	// bootedRuns has the recent runs of containers that take commands.
	bootedRuns sync.Map
	// loggedProxyNotes has the texts that writeNodeProxy has logged.
	loggedProxyNotes sync.Map
}

// New connects to the engine. It returns *EngineUnavailableError within seconds if none answers, and
// *EngineMismatchError if another engine than the recorded one answers.
func New(ctx context.Context, options Options) (*Client, error) {
	if options.ManagementID == "" {
		return nil, errors.New("connect to container engine: the management cluster ID is missing")
	}
	recorded, err := readRecord(options.RecordPath, options.ManagementID)
	if err != nil {
		return nil, fmt.Errorf("connect to container engine: %w", err)
	}
	hosts, configured := containerengine.Addresses(options.Host)
	unavailable := &EngineUnavailableError{HostConfigured: configured}
	if !configured && !recorded.isEmpty() {
		hosts, unavailable.RecordPath = []string{recorded.Host}, options.RecordPath
	}
	for _, host := range hosts {
		api, engine, err := dial(ctx, host, options.RecordPath != "" || options.SharedRecord != nil)
		if err != nil {
			unavailable.Attempts = append(unavailable.Attempts, fmt.Sprintf("%s: %s", host, firstLine(err.Error())))
			continue
		}
		c := &Client{
			api: api, managementID: options.ManagementID, isolated: options.Isolated, engine: engine, log: options.Logger, timeouts: defaultTimeouts,
			recordPath: options.RecordPath, record: recorded, claims: options.Claims, place: options.Place,
			node: ownNode{KubernetesNode: options.Node}, shared: recordGuard{record: options.SharedRecord}, policy: options.Policy,
		}
		if err := c.checkEngine(ctx); err != nil {
			_ = api.Close()
			return nil, err
		}
		return c, nil
	}
	return nil, unavailable
}

// checkEngine returns an error if this engine must not be used.
func (c *Client) checkEngine(ctx context.Context) error {
	if !c.record.isEmpty() && !c.record.matches(c.engine) {
		var found Network
		err := withTimeout(ctx, c.timeouts.read, "the container engine at "+c.engine.Host, func(ctx context.Context) (err error) {
			found, err = c.Network(ctx)
			return err
		})
		if err != nil {
			return fmt.Errorf("connect to container engine: %w", err)
		}
		recorded, engine := c.record.engine(), c.engine
		engine.Network = found.ID
		if !isUpgraded(recorded, engine) {
			return &EngineMismatchError{Found: engine, Recorded: recorded, RecordPath: c.recordPath}
		}
	}
	if c.isolated && c.engine.Name == enginePodman {
		return fmt.Errorf("connect to container engine: %s=true needs Docker Engine, but %s is Podman: unset it or set DOCKER_HOST", IsolatedVariable, c.engine.Host)
	}
	return nil
}

// verifyEngine compares the engine's ID with the expected one after a broken connection. An engine that restarted
// with another data directory, or another engine at the same address, has none of our containers, so all would look
// deleted. It returns *EngineMismatchError in that case.
func (c *Client) verifyEngine(ctx context.Context) error {
	if c.engine.ID == "" || !c.engineUnverified.Load() {
		return nil
	}
	info, err := c.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return fmt.Errorf("read the container engine's ID: %w", withHint(err))
	}
	if info.Info.ID != c.engine.ID {
		found := c.engine
		found.ID = info.Info.ID
		c.engineReplaced.Store(true)
		place := c.recordPath
		if c.usesSharedRecord() {
			place = c.shared.record.String()
		}
		return &EngineMismatchError{Found: found, Recorded: c.engine, RecordPath: place}
	}
	c.engineUnverified.Store(false)
	return nil
}

// Close closes the connections. Containers keep running.
func (c *Client) Close() error { return c.api.Close() }

// Engine describes the connected engine.
func (c *Client) Engine() Engine { return c.engine }

// ManagementID is Options.ManagementID or the argument of For, the value of LabelManagementCluster on all created objects.
func (c *Client) ManagementID() string { return c.managementID }

const enginePodman = "Podman"

// dial connects to one address. It reads the engine's ID only if identify is set.
func dial(ctx context.Context, host string, identify bool) (*client.Client, Engine, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	api, version, err := containerengine.Dial(ctx, host)
	if err != nil {
		return nil, Engine{}, err
	}
	engine := Engine{Host: host, Name: "Docker", Version: version.Version, APIVersion: api.ClientVersion()}
	for _, component := range version.Components {
		if strings.Contains(component.Name, enginePodman) {
			engine.Name = enginePodman
		}
	}
	if identify && engine.Name != enginePodman { // Podman returns a random ID each time
		info, err := api.Info(ctx, client.InfoOptions{})
		if err != nil {
			_ = api.Close()
			return nil, Engine{}, err
		}
		engine.ID = info.Info.ID
	}
	return api, engine, nil
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return line
}
