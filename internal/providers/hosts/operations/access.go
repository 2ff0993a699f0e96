// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"fmt"
	"io"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// installedScript runs its other arguments. Before the installation has recorded the host's state, a release would not undo their changes.
const installedScript = `hold "$1"; [ -e "$dir/done/install" ] || fail "the installation has not ended"; shift; "$@" 8<&-`

// inspectingScript holds no lock, so a reader of logs never delays a release.
const inspectingScript = `ours "$1"; shift; SLIPWAY_SINCE=$(stat -c %Y "$dir/claim") "$@"`

// Connect implements access.Provider. A host that does not answer may run, so only a new installation proves that a machine is gone.
func (c *Client) Connect(ctx context.Context, machine *clusterv1.Machine) (access.Node, error) {
	ref, object, host := machine.Spec.InfrastructureRef, &hostsv1.HostMachine{}, &hostsv1.Host{}
	if ref.APIGroup != hostsv1.GroupVersion.Group || ref.Kind != hostsv1.HostMachineKind {
		return access.Node{}, access.ErrUnsupported
	}
	err := c.secrets.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: ref.Name}, object)
	if err == nil && object.Spec.Claim != nil {
		err = c.secrets.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: object.Spec.Claim.Host}, host)
	}
	if err != nil {
		return access.Node{}, err
	}
	if !machines.Owns(machine, object) || !hosts.Holds(object, host) {
		return access.Node{}, fmt.Errorf("HostMachine %s has no Host for it", ref.Name)
	}
	if hosts.Reinstalled(host) {
		return access.Node{}, access.ErrReinstalled
	}
	target, err := c.target(ctx, host.Namespace, OnHost(plan.Ref{}, host))
	if err != nil {
		return access.Node{}, err
	}
	id := object.Spec.Claim.ID
	return access.Node{
		Name: host.Status.System.Hostname, Address: hosts.NodeAddress(host.Status.System).Addr().String(),
		Updater: updater{client: c, host: host, version: machine.Spec.Version, providerID: object.Spec.ProviderID, nodeName: machine.Status.NodeRef.Name},
		Stream:  c.through(target, id, installedScript).Stream, Inspect: c.through(target, id, inspectingScript).Stream,
	}, nil
}

// through runs each program behind a script that checks the claim.
func (c *Client) through(target remote.Target, claimID, script string) access.Node {
	return access.Node{Name: target.Server.Address, Stream: func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		return c.pool.Node(target).Stream(ctx, append([]string{"/bin/sh", "-c", prologue + script, "sh", claimID}, argv...), stdin, stdout)
	}}
}
