// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// The free space in MiB with which a preparation begins.
const (
	spaceForFiles    = "128"
	spaceForPrograms = "1536"
)

func (o Operator) prepare(ctx context.Context, on target, prepare inplace.Prepare) error {
	if inplace.RecordOf(on.machine).ID != prepare.ID {
		return nil // from a stale cache; it would remove the present attempt
	}
	if err := o.checkFiles(ctx, on, prepare); err != nil {
		return err
	}
	in, err := o.readInput(ctx, on.machine, prepare)
	if err != nil {
		return err
	}
	staging, space, source := access.Staging{Version: prepare.To, Image: prepare.Image}, spaceForFiles, ""
	staging.Programs = !on.node.Updater.HasPrograms(prepare.To, prepare.Image)
	if staging.Programs {
		space, source = spaceForPrograms, sourceOf(ctx, on, staging)
	}
	base, _ := json.Marshal([]any{prepare.From, prepare.Old}) // plain structures
	var facts protocol.Facts
	begin := command("begin", prepare.ID, space, fmt.Sprintf("%x", sha256.Sum256(base)), source)
	if err := o.Agent.Ask(ctx, on.node, begin, &facts); err != nil || facts.State != "" {
		return err
	}
	work, err := render(on, prepare, in, facts)
	if err != nil {
		return err
	}
	staging.Written, staging.Removed = append(slices.Clone(work.Written), protocol.UnitFile, protocol.UnitLink), work.Removed
	// For the originals of removed files, a provider fills both of its folders again.
	work.Programs, work.Staged = staging.Programs, facts.Staged && len(work.Removed) == 0
	staging.Programs = work.Programs && !work.Staged
	if done, err := on.node.Updater.Stage(ctx, staging); !done {
		return err
	}
	return o.Agent.Run(ctx, on.node, withWork(command("finish", prepare.ID), work))
}

// checkFiles asks for the permission if the update may bring other files. It writes each file from a Secret again, and a restored copy
// may differ from the one that the machine got.
func (o Operator) checkFiles(ctx context.Context, on target, prepare inplace.Prepare) error {
	brings, store := nodefiles.Brings(prepare.Old.Files, prepare.New.Files), &corev1.Secret{}
	key := client.ObjectKey{Namespace: on.machine.Namespace, Name: filecopies.StoreName(on.machine.Spec.ClusterName)}
	for _, file := range prepare.New.Files {
		from := file.ContentFrom.Secret
		if brings || from.Name != key.Name || !nodefiles.Marked(prepare.New.Files) {
			continue
		}
		if store.Name == "" {
			if err := o.Objects.Get(ctx, key, store); client.IgnoreNotFound(err) != nil { // rendering reports a missing file
				return err
			}
		}
		brings = filecopies.IsRestored(store, from.Key)
	}
	if !brings {
		return nil
	}
	return on.node.Updater.CheckFiles(ctx)
}

func withWork(call access.Call, work protocol.Work) access.Call {
	input, _ := json.Marshal(work) // only strings
	call.Input = io.NewSectionReader(bytes.NewReader(input), 0, int64(len(input)))
	return call
}

// readInput reads the objects that the bootstrap data of a new machine would depend on.
func (o Operator) readInput(ctx context.Context, machine *clusterv1.Machine, prepare inplace.Prepare) (bootstrap.Input, error) {
	cluster := &clusterv1.Cluster{}
	if err := o.Objects.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}, cluster); err != nil {
		return bootstrap.Input{}, err
	}
	endpoint, network := fixed.Endpoint(cluster), fixed.Network(cluster)
	in := bootstrap.Input{
		Spec: prepare.New, Step: bootstrap.JoinWorker, ClusterName: cluster.Name, KubernetesVersion: prepare.To, OnHost: hardening.OnHosts(cluster),
		ControlPlaneEndpoint: bootstrap.Endpoint(endpoint.Host, endpoint.Port), Secrets: map[bootstrap.SecretKey][]byte{},
		Network: bootstrap.Network{PodCIDRs: network.Pods.CIDRBlocks, ServiceCIDRs: network.Services.CIDRBlocks, ServiceDomain: network.ServiceDomain},
	}
	if machines.IsControlPlane(machine) {
		in.Step = bootstrap.JoinControlPlane
	}
	for _, key := range bootstrap.MachineSecretKeys(prepare.New, cluster, machines.IsControlPlane(machine)) {
		secret := &corev1.Secret{}
		err := o.Objects.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: key.Name}, secret)
		// Rendering reports missing files, but would take a cluster without this Secret for one without encryption.
		required := in.Step != bootstrap.JoinWorker && key == bootstrap.DefaultsKey(cluster.Name)
		if client.IgnoreNotFound(err) != nil || err != nil && required {
			return in, err
		}
		if content, found := secret.Data[key.Key]; found {
			in.Secrets[key] = content
		}
	}
	all, err := o.controlPlanes(ctx, machine)
	for i := range all {
		if version := all[i].Spec.Version; in.ControlPlaneVersion == "" || versions.IsOlder(version, in.ControlPlaneVersion) {
			in.ControlPlaneVersion = version
		}
	}
	return in, err
}
