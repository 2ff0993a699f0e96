// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"fmt"
	"net/netip"
	"strings"
)

// EngineUnavailableError reports that no container engine answers.
type EngineUnavailableError struct {
	// Attempts has one "address: cause" for each address tried.
	Attempts []string
	// HostConfigured is true if the address came from DOCKER_HOST or Options.Host.
	HostConfigured bool
	// RecordPath is set if only the recorded engine was tried; see Options.RecordPath.
	RecordPath string
}

func (e *EngineUnavailableError) Error() string {
	next := "install your distribution's package of Docker Engine, start it (systemctl start docker, or run dockerd as root), or set DOCKER_HOST to a Docker or Podman socket"
	switch {
	case e.HostConfigured:
		next = "start the engine at that address, or correct or unset DOCKER_HOST"
	case e.RecordPath != "":
		next = fmt.Sprintf("start that engine, which runs this management cluster's containers; if its address has changed, set DOCKER_HOST to the new one; if the engine is permanently gone, delete %s", e.RecordPath)
	}
	return fmt.Sprintf("no container engine answers (tried %s): %s", strings.Join(e.Attempts, "; "), next)
}

// EngineMismatchError reports that another engine than the recorded one answers. The containers are not deleted, they
// are on the recorded engine, so this engine's answers must be ignored.
type EngineMismatchError struct {
	Found, Recorded Engine
	// RecordPath is Options.RecordPath, or the name of Options.SharedRecord.
	RecordPath string
}

func (e *EngineMismatchError) Error() string {
	return fmt.Sprintf("wrong container engine: %s answers, but this management cluster's containers are on %s: start that engine and set DOCKER_HOST to its address; if it is permanently gone with its containers, delete %s",
		e.Found.describe(), e.Recorded.describe(), e.RecordPath)
}

// describe returns the name, address and ID.
func (e Engine) describe() string {
	text := e.Name + " at " + e.Host
	if e.ID != "" {
		text += " with id " + e.ID
	}
	return text
}

// NameTakenError reports that the name of a container, volume or network belongs to an object that is not ours. Such
// an object is never adopted or deleted.
type NameTakenError struct {
	Kind  string // "container", "volume" or "network"
	Name  string
	For   string // the object that needs the name, such as "DockerMachine default/x"
	Owner string // the current owner, derived from its labels
}

func (e *NameTakenError) Error() string {
	remove := map[string]string{"container": "docker rm -f ", "volume": "docker volume rm ", "network": "docker network rm "}[e.Kind]
	return fmt.Sprintf("%s: the %s name %q is taken by %s: rename or remove it (%s%s)", e.For, e.Kind, e.Name, e.Owner, remove, e.Name)
}

// AmbiguousContainerError reports that several containers carry the labels of one object and none has the expected
// name.
type AmbiguousContainerError struct {
	Name  string   // the expected name
	Found []string // names of the containers with these labels
}

func (e *AmbiguousContainerError) Error() string {
	return fmt.Sprintf("containers %s have the same labels and none is named %q: delete copies (docker rm -f), or rename the original back (docker rename)",
		strings.Join(e.Found, ", "), e.Name)
}

// EndpointTakenError reports that a load balancer cannot get its cluster's endpoint as address, because the address
// is in use on our network.
type EndpointTakenError struct {
	Cluster Key
	Address netip.Addr
	Network string
	TakenBy string // the container or other user of the address
}

func (e *EndpointTakenError) Error() string {
	return fmt.Sprintf("load balancer of cluster %s: the address %s of the cluster's endpoint is used by %[4]s on network %[3]s: disconnect it there",
		e.Cluster, e.Address, e.Network, e.TakenBy)
}

// MissingImageError reports that an image is not on the engine's host and could not be pulled.
type MissingImageError struct {
	Image string
	// Cause is the pull error; nil for images that are built locally and never pulled.
	Cause error
	// Hint is the next step for the user.
	Hint string
}

func (e *MissingImageError) Error() string {
	if e.Cause == nil {
		return fmt.Sprintf("image %q is not on the container engine's host: %s", e.Image, e.Hint)
	}
	return fmt.Sprintf("image %q is not on the container engine's host and could not be pulled (%s): %s", e.Image, e.Cause, e.Hint)
}

func (e *MissingImageError) Unwrap() error { return e.Cause }

// KernelLimitError reports that a kernel limit of the host prevents another node.
type KernelLimitError struct {
	Sysctl      string // such as "fs.inotify.max_user_instances"
	Value       int    // the current value; 0 if unknown
	Recommended int    // enough for dozens of nodes
}

func (e *KernelLimitError) Error() string {
	was := ""
	if e.Value > 0 {
		was = fmt.Sprintf(" (%d)", e.Value)
	}
	return fmt.Sprintf("the host's kernel limit %s%s prevents another node: raise it (as root: sysctl -w %s=%d, and a file in /etc/sysctl.d to keep it)", e.Sysctl, was, e.Sysctl, e.Recommended)
}

// NetworkIsolationError reports that the network in use has a different isolation setting than Options.Isolated.
type NetworkIsolationError struct {
	Name       string
	Isolated   bool // the network's setting
	Containers int  // number of containers on the network
}

func (e *NetworkIsolationError) Error() string {
	return fmt.Sprintf("network %q was made with %s=%t and %d containers use it: delete the clusters first, or start with %s=%t",
		e.Name, IsolatedVariable, e.Isolated, e.Containers, IsolatedVariable, e.Isolated)
}

// SubnetError reports that the engine has no free subnet for our network.
type SubnetError struct {
	Network string
	Cause   error
}

func (e *SubnetError) Error() string {
	return fmt.Sprintf("network %q: the container engine has no free subnet (%s): remove networks that are not used (docker network prune), or widen default-address-pools in the engine's daemon.json", e.Network, e.Cause)
}

func (e *SubnetError) Unwrap() error { return e.Cause }

// NotRunningError reports that an operation needs a running container.
type NotRunningError struct {
	Name  string
	State State // StateAbsent if the container does not exist
}

func (e *NotRunningError) Error() string {
	if e.State == StateAbsent {
		return fmt.Sprintf("container %q does not exist", e.Name)
	}
	return fmt.Sprintf("container %q is not running: its state is %s", e.Name, e.State)
}

// LoadBalancerConfigError reports that HAProxy rejected a configuration. The previous one stays loaded.
type LoadBalancerConfigError struct {
	Cluster Key
	Output  string // HAProxy's error messages
}

func (e *LoadBalancerConfigError) Error() string {
	return fmt.Sprintf("load balancer of cluster %s: HAProxy rejects the configuration (%s), so the previous one stays in use: correct the ConfigMap that spec.loadBalancer.customHAProxyConfigTemplateRef names", e.Cluster, e.Output)
}
