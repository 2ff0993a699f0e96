// SPDX-License-Identifier: Apache-2.0

package delivering

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Registries is a checked registries.yaml that contains its certificates; nil for none.
type Registries []byte

// ReadRegistries reads a file, and the files that it names relative to its folder.
func ReadRegistries(name string) (Registries, error) {
	text, err := readLimited(name)
	if err != nil {
		return nil, err
	}
	file, err := registries.Parse(text, func(other string) ([]byte, error) {
		if !filepath.IsAbs(other) {
			other = filepath.Join(filepath.Dir(name), other)
		}
		content, err := readLimited(other)
		if err != nil { // the path may be a key that was pasted into the wrong field
			err = fmt.Errorf("%s; name a file on this machine", operations.InnermostText(err))
		}
		return content, err
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return file.Text(), nil
}

func readLimited(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, registries.MaxSize+1))
}

func secretName(cluster client.Object) string { return cluster.GetName() + "-registries" }

// readSecret returns the Secret that the commands write for a Cluster; without a resource version if it is missing.
func readSecret(ctx context.Context, c client.Reader, cluster client.Object) (secret *corev1.Secret, foreign bool, _ error) {
	secret = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: cluster.GetNamespace(), Name: secretName(cluster)}}
	err := c.Get(ctx, client.ObjectKeyFromObject(secret), secret)
	return secret, err == nil && secret.Labels[clusterv1.ClusterNameLabel] != cluster.GetName(), client.IgnoreNotFound(err)
}

func foreignSecretError(cluster client.Object) error {
	return fmt.Errorf("Secret %s exists, and does not belong to the Cluster; to allow replacing it, run: %s", secretName(cluster),
		shell.Command("kubectl label secret %s -n %s --overwrite %s", secretName(cluster), cluster.GetNamespace(), clusterv1.ClusterNameLabel+"="+cluster.GetName()))
}

// Store writes the Secret, which is moved and deleted with its Cluster.
func (r Registries) Store(ctx context.Context, c client.Client, cluster client.Object) error {
	if r == nil {
		return nil
	}
	secret, foreign, err := readSecret(ctx, c, cluster)
	if err != nil || foreign {
		return cmp.Or(err, foreignSecretError(cluster))
	}
	metav1.SetMetaDataLabel(&secret.ObjectMeta, clusterv1.ClusterNameLabel, cluster.GetName())
	secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind("Cluster"), cluster, false)}
	secret.Data = map[string][]byte{registries.Key: r}
	if secret.ResourceVersion != "" {
		return c.Update(ctx, secret, operations.FieldOwner)
	}
	secret.Type = clusterv1.ClusterSecretType
	return c.Create(ctx, secret, operations.FieldOwner)
}

// Set replaces the settings of an existing Cluster, or removes them.
func (r Registries) Set(ctx context.Context, c client.Client, cluster *clusterv1.Cluster, now time.Time) error {
	if secret := effective.Of(cluster).RegistriesSecret; r == nil && !secret.Annotated && secret.Value != "" {
		return fmt.Errorf(`Cluster %s has its registries from ClusterSettings; set registries.secretName to "" there`, cluster.Name)
	}
	if err := r.Store(ctx, c, cluster); err != nil {
		return err
	}
	err := annotate(ctx, c, cluster, func(cluster *clusterv1.Cluster) error {
		metav1.SetMetaDataAnnotation(&cluster.ObjectMeta, registries.ChangedAnnotation, now.UTC().Format(time.RFC3339Nano))
		delete(cluster.Annotations, registries.Annotation)
		if effective.Of(cluster).RegistriesSecret.Value != secretName(cluster) { // otherwise ClusterSettings name the Secret, and stay in charge
			r.Annotate(cluster)
		}
		return nil
	})
	if err != nil || r != nil {
		return err
	}
	secret, foreign, err := readSecret(ctx, c, cluster)
	if err != nil || foreign {
		return err
	}
	return client.IgnoreNotFound(c.Delete(ctx, secret))
}

// Annotate makes a Cluster name its Secret.
func (r Registries) Annotate(cluster client.Object) {
	if r != nil {
		nameSecret(cluster, secretName(cluster))
	}
}

func nameSecret(cluster client.Object, name string) {
	all := map[string]string{}
	maps.Copy(all, cluster.GetAnnotations())
	all[registries.Annotation] = name
	cluster.SetAnnotations(all)
}

// PrepareCreation completes the manifest of create cluster. A new Cluster names its Secret from the start, so no machine begins without it.
// An existing one keeps its settings, which an apply without the annotation would remove.
func (r Registries) PrepareCreation(ctx context.Context, c client.Reader, manifest client.Object) error {
	live := &clusterv1.Cluster{}
	err := c.Get(ctx, client.ObjectKeyFromObject(manifest), live)
	exists, named := err == nil, live.Annotations[registries.Annotation]
	if named != "" {
		nameSecret(manifest, named)
	}
	if err = client.IgnoreNotFound(err); err != nil || r == nil {
		return err
	}
	secret, foreign, err := readSecret(ctx, c, manifest)
	switch {
	case err != nil || foreign:
		return cmp.Or(err, foreignSecretError(manifest))
	case exists && (named != secret.Name || secret.ResourceVersion != "" && !bytes.Equal(secret.Data[registries.Key], r)):
		return fmt.Errorf("Cluster %s already exists with other registry settings; change them with: %s", live.Name,
			shell.Command("slipway registries set FILE --cluster %s%s", live.Name, operations.NamespaceFlag(live.Namespace)))
	}
	r.Annotate(manifest)
	return nil
}
