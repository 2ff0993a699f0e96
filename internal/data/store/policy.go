// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"context"
	"fmt"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

// KeyEntry is the entry of a policy's keySecret.
const KeyEntry = "key"

// PolicyFor returns the policy of a Cluster; nil if it has none, or if an earlier installation lacks the kind or the right to it.
func PolicyFor(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (*etcdv1.EtcdSnapshotPolicy, error) {
	list := &etcdv1.EtcdSnapshotPolicyList{}
	err := reader.List(ctx, list, client.InNamespace(cluster.Namespace))
	if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("list EtcdSnapshotPolicies: %w", err)
	}
	if found := snapshots.Selecting(list.Items, cluster); len(found) > 0 {
		return found[0], nil
	}
	return nil, nil
}

// Open returns the store of a policy, limited to the Clusters of its namespace. It does not contact the store, and needs no Close.
func Open(ctx context.Context, reader client.Reader, policy *etcdv1.EtcdSnapshotPolicy) (*Store, error) {
	return OpenFor(ctx, reader, etcdv1.EtcdSnapshotPolicyKind, policy, policy.Spec.Store)
}

// OpenFor is Open for a policy of any kind.
func OpenFor(ctx context.Context, reader client.Reader, kind string, policy metav1.Object, spec etcdv1.Store) (*Store, error) {
	store := Folder(spec.Folder)
	if s3 := spec.S3; s3 != nil {
		data, err := policySecret(ctx, reader, kind, policy, s3.CredentialsSecret)
		if err != nil {
			return nil, err
		}
		if store, err = Bucket(*s3, data); err != nil {
			return nil, fmt.Errorf("%s %s with Secret %s: %w", kind, policy.GetName(), s3.CredentialsSecret.Name, err)
		}
	} else {
		store.files = folder{path: spec.Folder, needsMarker: true}
	}
	store.namespace = policy.GetNamespace()
	return store, nil
}

// PolicyKey returns the private keys in the keySecret of a policy; nil if it names none.
func PolicyKey(ctx context.Context, reader client.Reader, policy *etcdv1.EtcdSnapshotPolicy) ([]age.Identity, error) {
	if policy == nil || policy.Spec.KeySecret.Name == "" {
		return nil, nil
	}
	data, err := policySecret(ctx, reader, etcdv1.EtcdSnapshotPolicyKind, policy, policy.Spec.KeySecret)
	if err != nil {
		return nil, err
	}
	key, err := backup.ReadKey(bytes.NewReader(data[KeyEntry]))
	if err != nil {
		return nil, fmt.Errorf("entry %q of Secret %s: %w", KeyEntry, policy.Spec.KeySecret.Name, err)
	}
	return key, nil
}

func policySecret(ctx context.Context, reader client.Reader, kind string, policy metav1.Object, ref etcdv1.SecretReference) (map[string][]byte, error) {
	secret := &corev1.Secret{}
	switch err := reader.Get(ctx, client.ObjectKey{Namespace: policy.GetNamespace(), Name: ref.Name}, secret); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("Secret %s of %s %s does not exist; create it in namespace %s", ref.Name, kind, policy.GetName(), policy.GetNamespace())
	case err != nil:
		return nil, fmt.Errorf("read Secret %s: %w", ref.Name, err)
	}
	return secret.Data, nil
}

// ReadIdentity returns the identity of a Cluster's control-plane machines with a configuration.
func ReadIdentity(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster, spec bootstrapv1.KubeadmConfigSpec) (snapshots.Identity, error) {
	return snapshots.NewIdentity(cluster.Name, spec, SecretsOf(ctx, reader, cluster))
}

// SecretsOf reads the Secrets in the namespace of a Cluster.
func SecretsOf(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) snapshots.SecretData {
	return func(name string) (map[string][]byte, error) {
		secret := &corev1.Secret{}
		if err := reader.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: name}, secret); client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("read Secret %s: %w", name, err)
		}
		return secret.Data, nil
	}
}
