// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
)

// State is a container's state as reported by the engine.
type State string

// The container states.
const (
	StateAbsent     State = ""           // the container does not exist
	StateCreated    State = "created"    // created but never started
	StateRunning    State = "running"    //
	StatePaused     State = "paused"     // paused by a user; this package never pauses or resumes
	StateRestarting State = "restarting" // exited, and the engine is about to restart it
	StateRemoving   State = "removing"   //
	StateExited     State = "exited"     //
	StateDead       State = "dead"       // its removal failed
)

// Container describes one of our containers. The zero value means that it does not exist.
type Container struct {
	Exists bool
	ID     string
	Name   string // also the host name and, for machines, the Node's name
	Image  string // as requested
	State  State
	// ExitCode is the exit code of the last run; meaningless in the states created and running.
	ExitCode int
	// OutOfMemory is true if the kernel killed the container for lack of memory.
	OutOfMemory bool
	// EngineError is the error of the last failed start.
	EngineError string
	// Address is the fixed address on our network, also known for stopped containers. Subnet is the network's subnet,
	// known while the container runs.
	Address netip.Addr
	Subnet  netip.Prefix
	Labels  map[string]string
	// Created, Started and Finished are zero if they have not happened.
	Created, Started, Finished time.Time

	// Cluster, Role and OwnerUID come from the labels.
	Cluster  Key
	Role     Role
	OwnerUID string
}

func (c Container) Running() bool { return c.State == StateRunning }

// NeverStarted reports whether the container was created but never started, for example because of a crash in
// between.
func (c Container) NeverStarted() bool { return c.State == StateCreated }

// BelongsTo reports whether the container belongs to the object with this UID. referenced is true if the object
// refers to this container by its provider ID or endpoint: after a restore from a backup, the object has a new UID.
func (c Container) BelongsTo(uid string, referenced bool) bool {
	return belongsTo(c.OwnerUID, uid, referenced)
}

func belongsTo(label, uid string, referenced bool) bool {
	return label == "" || label == uid || referenced
}

// RestartDelay is the pause before the next start of a container that stopped right after its start, which avoids a
// tight loop.
const RestartDelay = 10 * time.Second

// RestartTime returns the earliest time to start a stopped container: now, or after RestartDelay if its last run
// was shorter than that. In state restarting it is the time of the next check.
func (c Container) RestartTime(now time.Time) time.Time {
	if c.State == StateRestarting {
		return now.Add(RestartDelay)
	}
	if c.Started.IsZero() || c.Finished.Sub(c.Started) >= RestartDelay {
		return now
	}
	restart := c.Finished.Add(RestartDelay)
	if restart.After(now.Add(RestartDelay)) {
		return now // the engine's clock differs from ours
	}
	return restart
}

// toContainer converts the engine's response.
func (c *Client) toContainer(response container.InspectResponse) Container {
	result := Container{
		Exists: true, ID: response.ID, Name: strings.TrimPrefix(response.Name, "/"),
		Created: parseTime(response.Created),
	}
	if response.Config != nil {
		result.Image, result.Labels = response.Config.Image, response.Config.Labels
	}
	if response.State != nil {
		result.State, result.ExitCode = State(response.State.Status), response.State.ExitCode
		result.OutOfMemory, result.EngineError = response.State.OOMKilled, response.State.Error
		result.Started, result.Finished = parseTime(response.State.StartedAt), parseTime(response.State.FinishedAt)
	}
	result.Cluster, result.Role, result.OwnerUID = parseKey(result.Labels[LabelCluster]), Role(result.Labels[LabelRole]), result.Labels[LabelUID]
	result.Address, _ = netip.ParseAddr(result.Labels[LabelAddress])
	if response.NetworkSettings == nil {
		return result
	}
	if endpoint := response.NetworkSettings.Networks[c.NetworkName()]; endpoint != nil && endpoint.IPAddress.IsValid() {
		result.Address, result.Subnet = endpoint.IPAddress, netip.PrefixFrom(endpoint.IPAddress, endpoint.IPPrefixLen).Masked()
	}
	return result
}

// parseTime parses the engine's time; the year 1 means never.
func parseTime(text string) time.Time {
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil || at.Year() <= 1 {
		return time.Time{}
	}
	return at.UTC()
}

// containerName returns the name of a listed container.
func containerName(item container.Summary) string {
	if len(item.Names) == 0 {
		return item.ID
	}
	return strings.TrimPrefix(item.Names[0], "/")
}
