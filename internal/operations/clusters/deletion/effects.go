// SPDX-License-Identifier: Apache-2.0

package deletion

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Effects describes a deletion, in sentences.
type Effects struct {
	Deleted  []string `json:"deleted"`
	Kept     []string `json:"kept"`
	Warnings []string `json:"warnings"`
	// HoldsData is true for a cluster on servers or with local volumes. Others are usually made to be thrown away.
	HoldsData bool `json:"-"`
}

// maxNamed limits the names of Machines and Hosts. Volumes are all named.
const maxNamed = 10

type preview struct {
	Effects
	reader  client.Reader
	cluster *clusterv1.Cluster
	// keepsKeys is true if all keys that a snapshot needs outlast the Cluster.
	keepsKeys bool
}

// Preview reads only the management cluster, so it also works while the cluster's API is down.
func Preview(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) (Effects, error) {
	p := preview{Effects: Effects{Deleted: []string{}, Kept: []string{}, Warnings: []string{}}, reader: c, cluster: cluster}
	for _, step := range []func(context.Context) error{p.addMachines, p.addEtcd, p.addHosts, p.addKeys, p.addSnapshots} {
		if err := step(ctx); err != nil {
			return Effects{}, err
		}
	}
	if ref := cluster.Spec.InfrastructureRef; ref.Name != "" {
		add(&p.Deleted, "%s %s, with the infrastructure that its provider has created.", ref.Kind, ref.Name)
	}
	if cluster.Spec.Topology.IsDefined() {
		add(&p.Kept, "ClusterClass %s.", topology.ClassOf(cluster))
	} else {
		add(&p.Deleted, "The templates of its machines, unless another Cluster or a class uses them.")
	}
	add(&p.Kept, "Data outside the machines, such as network volumes, and backups of the management cluster.")
	if cluster.DeletionTimestamp != nil {
		add(&p.Warnings, "The deletion has already begun, and cannot be stopped.")
	}
	if resume := operations.ResumeCommand(cluster); resume != "" {
		add(&p.Warnings, "The Cluster is paused; its deletion begins after: %s", resume)
	}
	return p.Effects, nil
}

func add(list *[]string, format string, values ...any) {
	*list = append(*list, fmt.Sprintf(format, values...))
}

func (p *preview) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}
}

func (p *preview) addMachines(ctx context.Context) error {
	list := &clusterv1.MachineList{}
	if err := p.reader.List(ctx, list, client.InNamespace(p.cluster.Namespace)); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	var names, lost []string
	for _, machine := range list.Items {
		if machine.Spec.ClusterName != p.cluster.Name {
			continue
		}
		names = append(names, machine.Name)
		for _, volume := range volumes.RecordOf(&machine).Volumes {
			switch {
			case volume.Name == volumes.Unread:
				add(&lost, "All local volumes on Machine %s, whose list cannot be read.", machine.Name)
			case volume.Foreign && p.onHosts():
				add(&p.Warnings, "The local volume %s on Machine %s has another provisioner; its files may stay on the host.", volume, machine.Name)
			default:
				add(&lost, "The data of the local volume %s on Machine %s.", volume, machine.Name)
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	add(&p.Deleted, "%s, with all Pods and their files: %s.", phrase.Plural(len(names), "Machine"), plan.JoinFirst(names, maxNamed, ", "))
	p.Deleted = append(p.Deleted, lost...)
	p.HoldsData = len(lost) > 0 || !p.isDisposable()
	if operations.ResumeCommand(p.cluster) != "" ||
		!conditions.HasStatus(p.cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionTrue) {
		add(&p.Warnings, "The controllers do not read the cluster at present, so it may have local volumes that are not listed.")
	}
	return nil
}

func (p *preview) addEtcd(ctx context.Context) error {
	ref := p.cluster.Spec.ControlPlaneRef
	if ref.Name != "" && ref.Kind != clustertree.KubeadmControlPlaneKind.Kind {
		add(&p.Deleted, "%s %s, and with it all objects of the cluster, unless its provider keeps their database.", ref.Kind, ref.Name)
		return nil
	}
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if ref.Name != "" {
		if err := p.reader.Get(ctx, p.key(ref.Name), controlPlane); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	if credentials.HasExternalEtcd(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration) {
		add(&p.Kept, "The data in the external etcd.")
	} else {
		add(&p.Deleted, "The data of etcd: all objects in the cluster, including its Secrets.")
	}
	return nil
}

// isDisposable reports whether the machines are containers or in memory.
func (p *preview) isDisposable() bool {
	kind := p.cluster.Spec.InfrastructureRef.Kind
	return kind == "DockerCluster" || kind == "DevCluster"
}

func (p *preview) onHosts() bool {
	return p.cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind
}

func (p *preview) addHosts(ctx context.Context) error {
	if !p.onHosts() {
		return nil
	}
	all, err := inventory.List(ctx, p.reader, p.cluster.Namespace)
	var cleaned []string
	for i := range all {
		switch host := &all[i]; {
		case host.Spec.Claim == nil || host.Spec.Claim.Cluster != p.cluster.Name:
		case inventory.Quarantined(host):
			add(&p.Kept, "The data on the quarantined Host %s, until you run: %s", host.Name, inventory.Command("release", host))
		default:
			cleaned = append(cleaned, host.Name)
		}
	}
	if len(cleaned) > 0 {
		add(&p.Deleted, "Kubernetes and its data on %s: %s.", phrase.Plural(len(cleaned), "Host"), plan.JoinFirst(cleaned, maxNamed, ", "))
		add(&p.Kept, "The Hosts and their operating systems. They become available, or quarantined if they cannot be cleaned.")
	}
	return err
}

// addKeys follows the owner references: a Secret that a user has supplied has none, and stays. A generated one gets a lost owner back.
func (p *preview) addKeys(ctx context.Context) error {
	var deleted, kept []string
	for _, purpose := range credentials.Purposes() {
		secret, name := &corev1.Secret{}, credentials.SecretName(p.cluster.Name, purpose)
		switch err := p.reader.Get(ctx, p.key(name), secret); {
		case apierrors.IsNotFound(err):
		case apierrors.IsForbidden(err):
			add(&p.Deleted, "The cluster's CAs and keys, unless a user has supplied them; you may not read their Secrets.")
			return nil
		case err != nil:
			return fmt.Errorf("read Secret %s: %w", name, err)
		case slices.ContainsFunc(secret.OwnerReferences, isOfClusterAPI), len(secret.OwnerReferences) == 0 && owners.HasGeneratedKeys(secret):
			deleted = append(deleted, name)
		default:
			kept = append(kept, name)
		}
	}
	if len(deleted) > 0 {
		add(&p.Deleted, "The cluster's CAs and keys in these Secrets: %s.", strings.Join(deleted, ", "))
	}
	if len(kept) > 0 {
		add(&p.Kept, "The CAs and keys that a user has supplied in these Secrets: %s.", strings.Join(kept, ", "))
	}
	p.keepsKeys = len(kept) == len(credentials.Purposes())
	return nil
}

func isOfClusterAPI(owner metav1.OwnerReference) bool {
	return strings.Contains(owner.APIVersion, clusterv1.GroupVersion.Group+"/")
}

func (p *preview) addSnapshots(ctx context.Context) error {
	record, _ := snapshots.RecordOf(p.cluster)
	if record.Saved.Name == "" {
		add(&p.Warnings, "The Cluster records no snapshot of etcd. Without one, its objects cannot be restored.")
		return nil
	}
	policy, err := store.PolicyFor(ctx, p.reader, p.cluster)
	place := "their store"
	if policy != nil {
		place = policy.Spec.Store.Folder
		if s3 := policy.Spec.Store.S3; s3 != nil {
			place = strings.TrimSuffix(strings.TrimSuffix(s3.Endpoint, "/")+"/"+s3.Bucket+"/"+s3.Prefix, "/")
		}
	}
	add(&p.Kept, "The snapshots of etcd in %s, which contain no volumes. The last one is %s, from %s.",
		place, record.Saved.Name, record.Saved.Time.UTC().Format(time.RFC3339))
	if !p.keepsKeys {
		add(&p.Warnings, "The snapshots cannot be restored without the cluster's CAs and keys. Save these first with: slipway backup FILE")
	}
	return err
}
