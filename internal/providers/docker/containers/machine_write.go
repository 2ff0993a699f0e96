// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Mount is a file or directory of the engine's host that is mounted into a node.
type Mount struct {
	HostPath      string
	ContainerPath string
	ReadOnly      bool
}

// MachineSpec describes a machine's container.
type MachineSpec struct {
	Key     Key // of the DockerMachine
	Cluster Key
	// OwnerUID is the UID of the DockerMachine. If set, a container of an earlier object with the same name is
	// refused.
	OwnerUID      string
	Role          Role // RoleControlPlane or RoleWorker
	Image         string
	Mounts        []Mount
	FailureDomain string
	// NoProxy lists networks, domains and hosts of the cluster that the node reaches without a proxy, in the format of the
	// variable NO_PROXY.
	NoProxy []string
	// IPFamilies is the result of the function IPFamilies.
	IPFamilies string
}

// CreateMachine creates and starts a machine's container with a volume at /var and a fixed address. An existing
// container is returned as it is, and started only if it never was (StartMachine starts stopped ones). A volume
// without a container is left over from an earlier machine and is replaced, so that a new node never finds old state.
//
// It returns *NameTakenError, *policy.NotAllowedError, *policy.UnusableError, *MissingImageError, *KernelLimitError,
// *NetworkIsolationError or *SubnetError.
func (c *Client) CreateMachine(ctx context.Context, spec MachineSpec) (Machine, error) {
	object := "DockerMachine " + spec.Key.String()
	if spec.Role != RoleControlPlane && spec.Role != RoleWorker {
		return Machine{}, fmt.Errorf("create container of %s: role %q is neither %s nor %s", object, spec.Role, RoleControlPlane, RoleWorker)
	}
	found, err := c.Machine(ctx, spec.Key)
	if err != nil {
		return found, err
	}
	if err := c.checkNameTaken(found, spec, object); err != nil {
		return found, err
	}
	if found.Exists && !found.NeverStarted() {
		return found, nil
	}
	if err := c.checkPolicy(ctx, spec.Image, spec.Mounts); err != nil {
		return found, fmt.Errorf("create container of %s: %w", object, err)
	}
	image, err := c.EnsureImage(ctx, spec.Image)
	if err != nil {
		return found, fmt.Errorf("create container of %s: %w", object, err)
	}
	id := found.ID
	if !found.Exists {
		err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
			id, err = c.createMachineContainer(ctx, spec, image)
			return err
		})
		if err != nil {
			return found, fmt.Errorf("create container of %s: %w", object, withHint(err))
		}
	}
	err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error { return c.startNewMachine(ctx, id, spec, image) })
	if err != nil {
		return found, fmt.Errorf("start container of %s: %w", object, withHint(err))
	}
	return c.Machine(ctx, spec.Key)
}

// PreflightMachine returns *policy.NotAllowedError, *policy.UnusableError, *MissingImageError or *KernelLimitError if
// CreateMachine would fail with it. Other errors mean that the check itself failed.
func (c *Client) PreflightMachine(ctx context.Context, spec MachineSpec) error {
	if err := c.checkPolicy(ctx, spec.Image, spec.Mounts); err != nil {
		return err
	}
	if err := c.PreflightImage(ctx, spec.Image); err != nil {
		return err
	}
	return c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error { return c.checkInotifyLimit(ctx, spec.Key, spec.Role) })
}

// checkPolicy returns an error if the administrator does not allow an image or a mount.
func (c *Client) checkPolicy(ctx context.Context, image string, mounts []Mount) error {
	if c.policy == nil {
		return nil
	}
	allowed, err := c.policy(ctx)
	if err != nil {
		return err
	}
	for _, mount := range mounts {
		if err := allowed.CheckMount(mount.HostPath, mount.ReadOnly); err != nil {
			return err
		}
	}
	return allowed.CheckImage(image)
}

// CheckFiles returns an error if the administrator does not allow files from the variables of a Cluster.
func (c *Client) CheckFiles(ctx context.Context) error {
	if c.policy == nil {
		return nil
	}
	allowed, err := c.policy(ctx)
	if err != nil {
		return err
	}
	return allowed.CheckFiles()
}

// checkNameTaken returns *NameTakenError if the machine's container name belongs to another object.
func (c *Client) checkNameTaken(found Machine, spec MachineSpec, object string) error {
	name := c.MachineName(spec.Key)
	if found.TakenBy != "" {
		return &NameTakenError{Kind: "container", Name: name, For: object, Owner: found.TakenBy}
	}
	if found.Exists && spec.OwnerUID != "" && found.OwnerUID != spec.OwnerUID {
		return &NameTakenError{Kind: "container", Name: found.Name, For: object, Owner: fmt.Sprintf("an earlier DockerMachine of the same name (UID %s)", found.OwnerUID)}
	}
	return nil
}

// createMachineContainer creates the volume and the container. The caller has checked that there is no container.
func (c *Client) createMachineContainer(ctx context.Context, spec MachineSpec, image Image) (id string, err error) {
	c.createMu.Lock()
	defer c.createMu.Unlock()
	ownNetwork, err := c.ensureNetwork(ctx, netip.Addr{})
	if err != nil {
		return "", err
	}
	// Checked under the lock, so that concurrent creations count each other.
	if err := c.checkInotifyLimit(ctx, spec.Key, spec.Role); err != nil {
		return "", err
	}
	name := c.MachineName(spec.Key)
	address, err := c.findFreeAddress(ctx, ownNetwork, name, spec.Role)
	if err != nil {
		return "", err
	}
	labels := c.labels(spec.Cluster, spec.Role, spec.OwnerUID)
	labels[LabelMachine] = spec.Key.String()
	if err := c.recreateVolume(ctx, spec, labels); err != nil {
		return "", err
	}
	labels[LabelAddress] = address.String()
	if spec.FailureDomain != "" {
		labels[LabelFailureDomain] = spec.FailureDomain
	}
	if spec.IPFamilies != "" {
		labels[LabelIPFamilies] = spec.IPFamilies
	}
	config := &container.Config{
		Image: spec.Image, Hostname: name, Labels: labels,
		Tty: true, // systemd then writes its progress to the console, which helps with nodes that do not boot
		Env: []string{"container=docker"},
	}
	useInit := false
	host := &container.HostConfig{
		NetworkMode: container.NetworkMode(ownNetwork.Name),
		Tmpfs:       map[string]string{"/tmp": "", "/run": ""},
		Mounts:      machineMounts(VolumeName(c.managementID, spec.Key), spec.Mounts),
		Init:        &useInit, // systemd is the first process
		// Restart with the engine after a host reboot, but not endlessly if the node crashes.
		RestartPolicy: container.RestartPolicy{Name: container.RestartPolicyOnFailure, MaximumRetryCount: 1},
	}
	c.setPrivileges(config, host, image, c.unprivileged.Load())
	create := func() (client.ContainerCreateResult, error) {
		return c.api.ContainerCreate(ctx, client.ContainerCreateOptions{
			Name: name, Config: config, HostConfig: host, NetworkingConfig: endpointConfig(ownNetwork.Name, address),
		})
	}
	created, err := create()
	if foreign.HostPathMissing(err, modulesDir) {
		host.Mounts = slices.DeleteFunc(host.Mounts, func(m mount.Mount) bool { return m.Source == modulesDir })
		created, err = create()
	}
	if isNotFound(err) {
		if _, imageErr := c.api.ImageInspect(ctx, spec.Image); isNotFound(imageErr) {
			return "", &MissingImageError{Image: spec.Image, Hint: "it was just removed: build or load it again"}
		}
	}
	return created.ID, err
}

// endpointConfig attaches a container to our network with a fixed address.
func endpointConfig(networkName string, address netip.Addr) *network.NetworkingConfig {
	return &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
		networkName: {IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: address}},
	}}
}

// modulesDir holds kernel modules that a node may load. It can be missing on hosts whose kernel has everything built
// in.
const modulesDir = "/lib/modules"

// machineMounts lists the node's volume, the host's kernel modules and the user's mounts.
func machineMounts(volume string, extra []Mount) []mount.Mount {
	list := []mount.Mount{
		{Type: mount.TypeVolume, Source: volume, Target: "/var"},
		{Type: mount.TypeBind, Source: modulesDir, Target: modulesDir, ReadOnly: true},
	}
	for _, item := range extra {
		list = append(list, mount.Mount{Type: mount.TypeBind, Source: item.HostPath, Target: item.ContainerPath, ReadOnly: item.ReadOnly})
	}
	return list
}

// recreateVolume creates the machine's volume and replaces one left over from an earlier machine of that name.
func (c *Client) recreateVolume(ctx context.Context, spec MachineSpec, labels map[string]string) error {
	name := VolumeName(c.managementID, spec.Key)
	ours, _, takenBy, err := c.readVolume(ctx, name)
	if err != nil {
		return err
	}
	if takenBy != "" {
		return &NameTakenError{Kind: "volume", Name: name, For: "DockerMachine " + spec.Key.String(), Owner: takenBy}
	}
	if ours {
		if err := c.removeVolume(ctx, name); err != nil {
			return err
		}
	}
	if _, err := c.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: name, Labels: maps.Clone(labels)}); err != nil {
		return fmt.Errorf("create volume %s: %w", name, err)
	}
	return nil
}

// StartMachine starts a machine's stopped container. Its address, volume and file system are unchanged. Running
// containers are left alone, and so are paused ones: only the user resumes them. It returns *NotRunningError if there
// is no container.
func (c *Client) StartMachine(ctx context.Context, key Key) error {
	found, err := c.Machine(ctx, key)
	if err != nil {
		return err
	}
	return c.startStopped(ctx, found.Container, c.MachineName(key))
}

// DeleteMachine deletes a machine's container, running or not, and its volume if their LabelUID equals uid. Missing
// objects and objects with another UID or owner are no error and stay untouched.
func (c *Client) DeleteMachine(ctx context.Context, key Key, uid string) error {
	found, err := c.Machine(ctx, key)
	if err != nil {
		return err
	}
	if found.Exists && found.OwnerUID != uid {
		return nil // its volume stays too
	}
	if found.Exists {
		if err := c.remove(ctx, found.ID); err != nil {
			return fmt.Errorf("delete container of DockerMachine %s: %w", key, err)
		}
	}
	if !found.VolumeExists || found.VolumeOwnerUID != uid {
		return nil
	}
	remove := func(ctx context.Context) error { return c.removeVolume(ctx, VolumeName(c.managementID, key)) }
	if err = c.callEngine(ctx, c.timeouts.write, remove); isConflict(err) && c.removeStager(ctx, key) == nil {
		err = c.callEngine(ctx, c.timeouts.write, remove)
	}
	if err != nil {
		return fmt.Errorf("delete volume of DockerMachine %s: %w", key, err)
	}
	return nil
}
