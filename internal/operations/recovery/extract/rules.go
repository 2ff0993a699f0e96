// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"maps"
	"path"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/etcd/contents"
)

// The kinds that have rules of their own, with their groups.
const (
	namespaceKind = "Namespace"
	accountKind   = "ServiceAccount"
	secretKind    = "Secret"
	configKind    = "ConfigMap"
	claimKind     = "PersistentVolumeClaim"
	volumeKind    = "PersistentVolume"
	serviceKind   = "Service"
	podKind       = "Pod"
	quotaKind     = "ResourceQuota"
	policyKind    = "NetworkPolicy.networking.k8s.io"
	jobKind       = "Job.batch"
	leaseKind     = "Lease.coordination.k8s.io"
	crdKind       = "CustomResourceDefinition.apiextensions.k8s.io"
)

func kindOf(o *unstructured.Unstructured) string { return o.GroupVersionKind().GroupKind().String() }

func text(o *unstructured.Unstructured, fields ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, fields...)
	return value
}

func has(o *unstructured.Unstructured, fields ...string) bool {
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, fields...)
	return value != nil
}

// stage is the order of a restore. Nothing that could generate a password or start on an empty volume comes before the data.
type stage int

const (
	containers stage = iota
	// accounts precede their tokens, which Kubernetes would delete otherwise.
	accounts
	// data includes the NetworkPolicies, without which no Pod may start either.
	data
	// settings are the other kinds of Kubernetes that run nothing.
	settings
	storage
	// customParts are the custom resources that others control. An operator that saw their owner first would create new ones.
	customParts
	custom
	workloads
	// quotas refuse objects until their use is counted.
	quotas
)

func stageOf(o *unstructured.Unstructured) stage {
	switch kind := kindOf(o); {
	case kind == namespaceKind || kind == crdKind:
		return containers
	case kind == accountKind:
		return accounts
	case kind == secretKind || kind == configKind || kind == volumeKind || kind == policyKind:
		return data
	case kind == claimKind:
		return storage
	case kind == quotaKind:
		return quotas
	case !contents.IsBuiltIn(o.GroupVersionKind().Group) && metav1.GetControllerOfNoCopy(o) != nil:
		return customParts
	case !contents.IsBuiltIn(o.GroupVersionKind().Group):
		return custom
	case kind == podKind || has(o, "spec", "template") || has(o, "spec", "jobTemplate"):
		return workloads
	}
	return settings
}

// The reasons to leave an object out.
const (
	regenerated = "because controllers create them again"
	finished    = "because they had finished, and would run again"
	deleted     = "because they were being deleted"
)

// whyLeftOut keeps all data, also if it has a controller: an operator would generate another password, and an empty volume. It also keeps
// custom resources, of which nothing is known.
func whyLeftOut(o *unstructured.Unstructured) string {
	kind, controller := kindOf(o), metav1.GetControllerOfNoCopy(o)
	switch {
	case kind == claimKind && controller != nil && controller.Kind == podKind:
		return regenerated
	case kind == claimKind: // also a deleted one, which its Pods keep for as long as they run
		return ""
	case o.GetDeletionTimestamp() != nil:
		return deleted
	case !contents.IsBuiltIn(o.GroupVersionKind().Group):
		return ""
	case kind == leaseKind || isBlankAccount(o) || isWrittenByKubernetes(o), controller != nil && stageOf(o) != data:
		return regenerated
	case hasFinished(o):
		return finished
	}
	return ""
}

func isWrittenByKubernetes(o *unstructured.Unstructured) bool {
	writers := o.GetManagedFields()
	return len(writers) > 0 && !slices.ContainsFunc(writers, func(entry metav1.ManagedFieldsEntry) bool {
		return !slices.Contains([]string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"}, entry.Manager)
	})
}

// isBlankAccount is true for the ServiceAccount that Kubernetes gives each namespace, until somebody changes it.
func isBlankAccount(o *unstructured.Unstructured) bool {
	const typeAndMetadata = 3
	return kindOf(o) == accountKind && o.GetName() == "default" && len(o.Object) == typeAndMetadata && len(o.GetLabels())+len(o.GetAnnotations()) == 0
}

func hasFinished(o *unstructured.Unstructured) bool {
	switch phase := corev1.PodPhase(text(o, "status", "phase")); kindOf(o) {
	case podKind:
		return phase == corev1.PodSucceeded || phase == corev1.PodFailed
	case jobKind:
		return isTrue(o, string(batchv1.JobComplete)) || isTrue(o, string(batchv1.JobFailed))
	}
	return false
}

func isTrue(o *unstructured.Unstructured, condition string) bool {
	field, _, _ := unstructured.NestedFieldNoCopy(o.Object, "status", "conditions")
	all, _ := field.([]any)
	return slices.ContainsFunc(all, func(one any) bool {
		entry, _ := one.(map[string]any)
		return entry["type"] == condition && entry["status"] == string(metav1.ConditionTrue)
	})
}

// manifestOf returns an object without what belonged to its earlier life: its identity, its status, and its ties to others by UID.
func manifestOf(saved *unstructured.Unstructured) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: saved.DeepCopy().Object}
	delete(o.Object, "status")
	delete(o.Object, "metadata")
	o.SetNamespace(saved.GetNamespace())
	o.SetName(saved.GetName())
	labels, annotations := saved.GetLabels(), saved.GetAnnotations()
	remove := func(fields ...string) { unstructured.RemoveNestedField(o.Object, fields...) }
	switch kindOf(o) {
	case "Deployment.apps", "DaemonSet.apps":
		delete(annotations, "deployment.kubernetes.io/revision")
		delete(annotations, "deprecated.daemonset.template.generation")
	case secretKind:
		if text(o, "type") == string(corev1.SecretTypeServiceAccountToken) { // Kubernetes fills it for the new ServiceAccount
			remove("data")
			delete(annotations, corev1.ServiceAccountUIDKey)
		}
	case podKind:
		remove("spec", "nodeName")
		remove("spec", "ephemeralContainers")
	case jobKind:
		if manual, _, _ := unstructured.NestedBool(o.Object, "spec", "manualSelector"); !manual {
			remove("spec", "selector")
			for _, label := range []string{batchv1.ControllerUidLabel, "controller-uid"} {
				remove("spec", "template", "metadata", "labels", label)
				delete(labels, label)
			}
		}
		if ofPods, _, _ := unstructured.NestedStringMap(o.Object, "spec", "template", "metadata", "labels"); maps.Equal(labels, ofPods) {
			labels = nil // they are the default
		}
	case volumeKind:
		remove("spec", "claimRef", "uid")
		remove("spec", "claimRef", "resourceVersion")
	case claimKind:
		remove("spec", "volumeName")
		maps.DeleteFunc(annotations, func(key, _ string) bool {
			return slices.Contains([]string{"pv.kubernetes.io", "volume.kubernetes.io", storagev1.GroupVersion.Group}, path.Dir(key))
		})
	}
	if len(labels) > 0 {
		o.SetLabels(labels)
	}
	if len(annotations) > 0 {
		o.SetAnnotations(annotations)
	}
	if finalizers := saved.GetFinalizers(); len(finalizers) > 0 && saved.GetDeletionTimestamp() == nil {
		o.SetFinalizers(finalizers)
	}
	return o
}

// withoutClusterIPs lets the API server choose the addresses of a Service. It reports whether the manifest had any.
func withoutClusterIPs(o *unstructured.Unstructured) bool {
	if address := text(o, "spec", "clusterIP"); kindOf(o) != serviceKind || address == "" || address == corev1.ClusterIPNone {
		return false
	}
	unstructured.RemoveNestedField(o.Object, "spec", "clusterIP")
	unstructured.RemoveNestedField(o.Object, "spec", "clusterIPs")
	return true
}

// withoutNodePorts is withoutClusterIPs for the ports on the Nodes.
func withoutNodePorts(o *unstructured.Unstructured) (had bool) {
	if kindOf(o) != serviceKind {
		return false
	}
	field, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "ports")
	ports, _ := field.([]any)
	for _, one := range ports {
		port, _ := one.(map[string]any)
		had = had || port["nodePort"] != nil
		delete(port, "nodePort")
	}
	unstructured.RemoveNestedField(o.Object, "spec", "healthCheckNodePort")
	return had
}

// updateOf returns the object that replaces a live one. The API server keeps the present addresses and ports of a Service.
func updateOf(live, manifest *unstructured.Unstructured) *unstructured.Unstructured {
	update := manifest.DeepCopy()
	withoutClusterIPs(update)
	withoutNodePorts(update)
	update.SetResourceVersion(live.GetResourceVersion())
	update.SetOwnerReferences(live.GetOwnerReferences())
	update.SetFinalizers(live.GetFinalizers())
	return update
}

// essence leaves out the fields that the cluster chooses or adds.
func essence(o *unstructured.Unstructured) map[string]any {
	manifest := manifestOf(o)
	manifest.SetFinalizers(nil)
	withoutClusterIPs(manifest)
	withoutNodePorts(manifest)
	return manifest.Object
}
