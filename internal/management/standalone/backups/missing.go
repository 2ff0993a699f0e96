// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// MissingKeys describes a cluster that could not be managed from a backup.
type MissingKeys struct {
	// Cluster is NAMESPACE/NAME.
	Cluster string `json:"cluster"`
	// Secrets are absent, or have a key that the control plane has refused.
	Secrets []string `json:"secrets"`
	// Kept are the files from before the loss, which the schedule does not delete.
	Kept []string `json:"kept,omitempty"`
}

func (m MissingKeys) String() string {
	namespace, name, _ := strings.Cut(m.Cluster, "/")
	text := fmt.Sprintf("the backup lacks keys of Cluster %s (Secret %s)", m.Cluster, strings.Join(m.Secrets, ", "))
	switch len(m.Kept) {
	case 0:
		text += ", so keep an earlier one"
	case 1:
		text += ", so " + m.Kept[0] + " from before is kept"
	default:
		text += fmt.Sprintf(", so %d backups from before are kept", len(m.Kept))
	}
	return text + "; if they are still lost, see: " + shell.Command("slipway why %s -n %s", "cluster/"+name, namespace)
}

// keySelection selects the keys of etcd that FindMissingKeys needs, so that a scheduled backup keeps no bootstrap data in memory.
type keySelection struct {
	// otherSecrets have only their names.
	otherSecrets []*unstructured.Unstructured
}

func (s *keySelection) wants(key string) bool {
	switch resource := path.Base(path.Dir(path.Dir(key))); resource {
	case "clusters", "kubeadmcontrolplanes", "volumepolicies", "etcdsnapshotpolicies", "hosts":
		return true
	case "secrets":
		isPair := func(purpose credentials.Purpose) bool {
			return strings.HasSuffix(key, credentials.SecretName("", purpose))
		}
		if slices.ContainsFunc(credentials.Purposes(), isPair) || isPair(credentials.APIServerEtcdClient) {
			return true
		}
		s.otherSecrets = append(s.otherSecrets, &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"namespace": path.Base(path.Dir(key)), "name": path.Base(key)},
		}})
	}
	return false
}

// FindMissingKeys returns the running clusters among the objects of a backup whose keys it lacks.
func FindMissingKeys(objects []*unstructured.Unstructured) (found []MissingKeys) {
	secrets := index[corev1.Secret](objects, schema.GroupKind{Kind: "Secret"})
	controlPlanes := index[controlplanev1.KubeadmControlPlane](objects, controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind).GroupKind())
	policies := values(index[storagev1.VolumePolicy](objects, volumetasks.PolicyKind.GroupKind()))
	namedKeys := protection.NamedKeys(protection.Fleet{
		ControlPlanes: values(controlPlanes), Hosts: values(index[hostsv1.Host](objects, hostsv1.GroupVersion.WithKind(hostsv1.HostKind).GroupKind())),
		SnapshotPolicies: values(index[etcdv1.EtcdSnapshotPolicy](objects, etcdv1.GroupVersion.WithKind(etcdv1.EtcdSnapshotPolicyKind).GroupKind())),
	})
	for key, cluster := range index[clusterv1.Cluster](objects, clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind()) {
		if !lifecycle.HasRun(cluster) || cluster.DeletionTimestamp != nil {
			continue
		}
		secret := func(name string) *corev1.Secret {
			return secrets[types.NamespacedName{Namespace: key.Namespace, Name: name}]
		}
		var names []string
		// Other kinds of control planes have other keys, or none.
		if ref := cluster.Spec.ControlPlaneRef; !ref.IsDefined() || ref.Kind == controlplanev1.KubeadmControlPlaneKind {
			controlPlane := cmp.Or(controlPlanes[types.NamespacedName{Namespace: key.Namespace, Name: ref.Name}], &controlplanev1.KubeadmControlPlane{})
			names = missingPairs(key.Name, controlPlane, secret)
		}
		others := namedKeys(cluster)
		if policy := volumetasks.PolicyOf(policies, cluster); policy != nil && policy.Spec.Backups != nil {
			others = append(others, volumetasks.KeyName(key.Name))
		}
		for _, name := range others {
			if name != "" && secret(name) == nil && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		if len(names) > 0 {
			found = append(found, MissingKeys{Cluster: key.String(), Secrets: names})
		}
	}
	slices.SortFunc(found, func(a, b MissingKeys) int { return cmp.Compare(a.Cluster, b.Cluster) })
	return found
}

func missingPairs(cluster string, controlPlane *controlplanev1.KubeadmControlPlane, secret func(string) *corev1.Secret) (names []string) {
	reported := controlPlane.Status.Conditions
	for _, purpose := range credentials.Required(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration) {
		name := credentials.SecretName(cluster, purpose)
		found := secret(name)
		refused := slices.ContainsFunc(outcomes.In(reported), func(o outcomes.Outcome) bool {
			return o.Reason == "InvalidCertificate" && o.Awaited.Name == name
		})
		hadEntry := purpose == credentials.ServiceAccount && conditions.Find(reported, hardening.SafeDefaultsCondition) != nil
		// A user's own CA may lack its private key on purpose.
		lostKey := found != nil && len(found.Data[credentials.KeyKey]) == 0 && metav1.GetControllerOfNoCopy(found) != nil &&
			metav1.GetControllerOfNoCopy(found).Kind == controlplanev1.KubeadmControlPlaneKind
		if found == nil || refused || lostKey || len(found.Data[credentials.CertKey]) == 0 || hadEntry && len(found.Data[hardening.Entry]) == 0 {
			names = append(names, name)
		}
	}
	return names
}

// index converts the objects of one kind. It leaves out any that this version cannot read.
func index[T any](objects []*unstructured.Unstructured, kind schema.GroupKind) map[types.NamespacedName]*T {
	found := map[types.NamespacedName]*T{}
	for _, object := range objects {
		if object.GroupVersionKind().GroupKind() != kind {
			continue
		}
		if typed := new(T); runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, typed) == nil {
			found[types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}] = typed
		}
	}
	return found
}

func values[T any](byName map[types.NamespacedName]*T) (all []T) {
	for _, object := range byName {
		all = append(all, *object)
	}
	return all
}
