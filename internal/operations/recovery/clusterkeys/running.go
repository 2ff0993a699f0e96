// SPDX-License-Identifier: Apache-2.0

// Package clusterkeys brings the lost keys of a cluster back from its machines, and decides whether the keys in a backup fit its running
// nodes (docs/adr/0117-parts-of-backups.md).
package clusterkeys

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// Inspector reads the keys with which a cluster runs.
type Inspector struct {
	Client   client.Client
	Machines access.Provider
	// Config returns the connection for a kubeconfig of a workload cluster.
	Config func(ctx context.Context, cluster client.ObjectKey, kubeconfig []byte) (*rest.Config, error)
	Now    time.Time
}

const machineTimeout, maxAnswerBytes = 20 * time.Second, 1 << 20

// running is a cluster with the answers of its control-plane machines.
type running struct {
	cluster *clusterv1.Cluster
	// controlPlane is nil if the cluster has no KubeadmControlPlane.
	controlPlane *controlplanev1.KubeadmControlPlane
	spec         bootstrapv1.KubeadmConfigSpec
	// holders have the newest machine first, and failures name the others.
	holders  []holder
	failures []string
}

// holder is a machine with the public halves of its pairs.
type holder struct {
	machine string
	node    access.Node
	certs   map[credentials.Purpose][]byte
}

func (i Inspector) inspect(ctx context.Context, cluster *clusterv1.Cluster) (*running, error) {
	r := &running{cluster: cluster}
	if ref := cluster.Spec.ControlPlaneRef; ref.Kind == controlplanev1.KubeadmControlPlaneKind {
		controlPlane := &controlplanev1.KubeadmControlPlane{}
		if err := i.Client.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name}, controlPlane); err == nil {
			r.controlPlane, r.spec = controlPlane, controlPlane.Spec.KubeadmConfigSpec
		} else if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	list := &clusterv1.MachineList{}
	if err := i.Client.List(ctx, list, client.InNamespace(cluster.Namespace)); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	asked := slices.DeleteFunc(list.Items, func(machine clusterv1.Machine) bool {
		return machine.Spec.ClusterName != cluster.Name || !machines.IsControlPlane(&machine) || machines.Deleting(&machine)
	})
	slices.SortStableFunc(asked, func(a, b clusterv1.Machine) int { return lifecycle.CompareCreated(&b, &a) })
	answers, failures := make([]holder, len(asked)), make([]error, len(asked))
	var group sync.WaitGroup
	for at := range asked {
		group.Go(func() { answers[at], failures[at] = i.ask(ctx, &asked[at], r.spec.ClusterConfiguration) })
	}
	group.Wait()
	for at, err := range failures {
		if err == nil {
			r.holders = append(r.holders, answers[at])
		} else {
			r.failures = append(r.failures, fmt.Sprintf("Machine %s: %s", asked[at].Name, err))
		}
	}
	return r, ctx.Err()
}

func (i Inspector) ask(ctx context.Context, machine *clusterv1.Machine, config bootstrapv1.ClusterConfiguration) (holder, error) {
	ctx, cancel := context.WithTimeout(ctx, machineTimeout)
	defer cancel()
	node, err := i.Machines.Connect(ctx, machine)
	if err != nil {
		return holder{}, err
	}
	h, purposes := holder{machine.Name, node, map[credentials.Purpose][]byte{}}, credentials.Required(config)
	var paths []string
	for _, purpose := range purposes {
		cert, _ := credentials.FilesOnMachines(purpose, config)
		paths = append(paths, cert)
	}
	files, err := h.read(ctx, paths...)
	for at, file := range files {
		h.certs[purposes[at]] = file
	}
	return h, err
}

// readScript prints a line for each file, with a prefix, because the files that a login shell reads can print lines too.
const readScript = `for file; do text=; [ ! -e "$file" ] || text=$(base64 <"$file") || exit; echo "slipway-file:$(echo "$text" | tr -d '\n'):"; done`

// read returns files, of which the missing ones are empty. They pass only through memory.
func (h holder) read(ctx context.Context, paths ...string) (files [][]byte, _ error) {
	ctx, cancel := context.WithTimeout(ctx, machineTimeout)
	defer cancel()
	var output strings.Builder
	if err := h.node.Run(ctx, readScript, nil, &access.LimitedWriter{To: &output, Room: maxAnswerBytes}, paths...); err != nil {
		return nil, err
	}
	for _, rest := range strings.Split(output.String(), "slipway-file:")[1:] {
		encoded, _, complete := strings.Cut(rest, ":")
		if file, err := base64.StdEncoding.DecodeString(encoded); complete && err == nil {
			files = append(files, file)
		}
	}
	if len(files) != len(paths) {
		return nil, fmt.Errorf("it has sent %d of %d files", len(files), len(paths))
	}
	return files, nil
}

// trusts leaves out the machines whose file is lost or damaged.
func (r *running) trusts(purpose credentials.Purpose) (all []credentials.Trust) {
	for _, h := range r.holders {
		if trust := credentials.TrustIn(h.certs[purpose], "Machine "+h.machine); len(trust.IDs) > 0 {
			all = append(all, trust)
		}
	}
	return all
}

// refuser names a part of the cluster that does not accept a pair; empty if all do.
func refuser(trusts []credentials.Trust, cert []byte) string {
	for _, trust := range trusts {
		if !trust.Accepts(cert) {
			return trust.By
		}
	}
	return ""
}

// secret returns nil for one that does not exist.
func (i Inspector) secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := i.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return secret, nil
}

// withPair returns a copy of a Secret with another pair and its other entries.
func withPair(secret *corev1.Secret, purpose credentials.Purpose, pair credentials.Pair) *corev1.Secret {
	changed := secret.DeepCopy()
	changed.Data = credentials.PairSecret("", "", purpose, pair).Data
	for name, value := range secret.Data {
		if !slices.Contains([]string{credentials.CertKey, credentials.KeyKey, credentials.NextCertKey, credentials.NextKeyKey}, name) {
			changed.Data[name] = value
		}
	}
	return changed
}
