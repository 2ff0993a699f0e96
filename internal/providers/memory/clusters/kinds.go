// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"encoding/json"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// kind is a kind that a cluster serves.
type kind struct {
	schema.GroupVersionKind
	resource   string
	shortNames []string
	namespaced bool
	// subresources lists those other than status.
	subresources []string
}

func (k *kind) groupResource() schema.GroupResource {
	return schema.GroupResource{Group: k.Group, Resource: k.resource}
}

// builtInGroups lists the served groups and versions with their kinds as
// Kind/resource/shortname,shortname. "-" marks cluster-scoped kinds.
const builtInGroups = `
v1 ConfigMap/configmaps/cm Endpoints/endpoints/ep Event/events/ev LimitRange/limitranges/limits -Namespace/namespaces/ns -Node/nodes/no PersistentVolumeClaim/persistentvolumeclaims/pvc -PersistentVolume/persistentvolumes/pv Pod/pods/po PodTemplate/podtemplates ReplicationController/replicationcontrollers/rc ResourceQuota/resourcequotas/quota Secret/secrets ServiceAccount/serviceaccounts/sa Service/services/svc
admissionregistration.k8s.io/v1 -MutatingWebhookConfiguration/mutatingwebhookconfigurations -ValidatingAdmissionPolicy/validatingadmissionpolicies -ValidatingAdmissionPolicyBinding/validatingadmissionpolicybindings -ValidatingWebhookConfiguration/validatingwebhookconfigurations
apiextensions.k8s.io/v1 -CustomResourceDefinition/customresourcedefinitions/crd,crds
apps/v1 ControllerRevision/controllerrevisions DaemonSet/daemonsets/ds Deployment/deployments/deploy ReplicaSet/replicasets/rs StatefulSet/statefulsets/sts
autoscaling/v2 HorizontalPodAutoscaler/horizontalpodautoscalers/hpa
batch/v1 CronJob/cronjobs/cj Job/jobs
certificates.k8s.io/v1 -CertificateSigningRequest/certificatesigningrequests/csr
coordination.k8s.io/v1 Lease/leases
discovery.k8s.io/v1 EndpointSlice/endpointslices
networking.k8s.io/v1 -IngressClass/ingressclasses Ingress/ingresses/ing NetworkPolicy/networkpolicies/netpol
node.k8s.io/v1 -RuntimeClass/runtimeclasses
policy/v1 PodDisruptionBudget/poddisruptionbudgets/pdb
rbac.authorization.k8s.io/v1 -ClusterRoleBinding/clusterrolebindings -ClusterRole/clusterroles RoleBinding/rolebindings Role/roles
scheduling.k8s.io/v1 -PriorityClass/priorityclasses/pc
storage.k8s.io/v1 -CSIDriver/csidrivers -CSINode/csinodes CSIStorageCapacity/csistoragecapacities -StorageClass/storageclasses/sc -VolumeAttachment/volumeattachments
`

// builtIn are the kinds of builtInGroups, in the same order.
var builtIn = parseGroups(builtInGroups)

func parseGroups(text string) []*kind {
	var all []*kind
	for line := range strings.Lines(strings.TrimSpace(text)) {
		words := strings.Fields(line)
		version, err := schema.ParseGroupVersion(words[0])
		if err != nil {
			panic(err) // the text is constant
		}
		for _, word := range words[1:] {
			name, global := strings.CutPrefix(word, "-")
			parts := append(strings.Split(name, "/"), "")
			created := &kind{GroupVersionKind: version.WithKind(parts[0]), resource: parts[1], namespaced: !global}
			if parts[2] != "" {
				created.shortNames = strings.Split(parts[2], ",")
			}
			if parts[0] == "Pod" {
				created.subresources = []string{"eviction", "portforward"}
			}
			all = append(all, created)
		}
	}
	return all
}

// Kinds that this package reads or writes.
var (
	nodes, pods, namespaces   = mustBuiltInKind("Node"), mustBuiltInKind("Pod"), mustBuiltInKind("Namespace")
	configMaps, secrets       = mustBuiltInKind("ConfigMap"), mustBuiltInKind("Secret")
	budgets                   = mustBuiltInKind("PodDisruptionBudget")
	customResourceDefinitions = mustBuiltInKind("CustomResourceDefinition")
	deployments, daemonSets   = mustBuiltInKind("Deployment"), mustBuiltInKind("DaemonSet")
	roles, roleBindings       = mustBuiltInKind("Role"), mustBuiltInKind("RoleBinding")
	clusterRoleBindings       = mustBuiltInKind("ClusterRoleBinding")
)

func mustBuiltInKind(name string) *kind {
	return builtIn[slices.IndexFunc(builtIn, func(k *kind) bool { return k.Kind == name })]
}

// kinds returns the built-in kinds and the kinds of the cluster's CustomResourceDefinitions.
func (o *objectStore) kinds() []*kind {
	o.mu.RLock()
	defer o.mu.RUnlock()
	defined := o.states[customResourceDefinitions.GroupKind()]
	if len(defined) == 0 {
		return builtIn
	}
	all := slices.Clone(builtIn)
	for _, existing := range defined {
		definition := &apiextensionsv1.CustomResourceDefinition{}
		if json.Unmarshal(existing.raw, definition) != nil {
			continue
		}
		names := definition.Spec.Names
		for _, version := range definition.Spec.Versions {
			if version.Served {
				all = append(all, &kind{
					GroupVersionKind: schema.GroupVersionKind{Group: definition.Spec.Group, Version: version.Name, Kind: names.Kind},
					resource:         names.Plural, shortNames: names.ShortNames, namespaced: definition.Spec.Scope == apiextensionsv1.NamespaceScoped,
				})
			}
		}
	}
	return all
}

// find returns nil for a resource that is not served.
func (o *objectStore) find(version schema.GroupVersion, resource string) *kind {
	for _, k := range o.kinds() {
		if k.resource == resource && k.GroupVersion() == version {
			return k
		}
	}
	return nil
}

var verbs = metav1.Verbs{"create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"}

// resourceList returns the resources of a group version; nil if it is not served.
func (o *objectStore) resourceList(version schema.GroupVersion) *metav1.APIResourceList {
	list := &metav1.APIResourceList{TypeMeta: metav1.TypeMeta{Kind: "APIResourceList", APIVersion: "v1"}, GroupVersion: version.String()}
	for _, k := range o.kinds() {
		if k.GroupVersion() != version {
			continue
		}
		list.APIResources = append(list.APIResources,
			metav1.APIResource{Name: k.resource, SingularName: strings.ToLower(k.Kind), Namespaced: k.namespaced, Kind: k.Kind, ShortNames: k.shortNames, Verbs: verbs},
			metav1.APIResource{Name: k.resource + "/status", Namespaced: k.namespaced, Kind: k.Kind, Verbs: metav1.Verbs{"get", "patch", "update"}})
		for _, sub := range k.subresources {
			entry := metav1.APIResource{Name: k.resource + "/" + sub, Namespaced: k.namespaced, Kind: "PodPortForwardOptions", Verbs: metav1.Verbs{"create", "get"}}
			if sub == "eviction" {
				entry.Group, entry.Version, entry.Kind, entry.Verbs = "policy", "v1", "Eviction", metav1.Verbs{"create"}
			}
			list.APIResources = append(list.APIResources, entry)
		}
	}
	if len(list.APIResources) == 0 {
		return nil
	}
	return list
}

// groupList returns all groups except the core group.
func (o *objectStore) groupList() *metav1.APIGroupList {
	list := &metav1.APIGroupList{TypeMeta: metav1.TypeMeta{Kind: "APIGroupList", APIVersion: "v1"}}
	for _, k := range o.kinds() {
		if k.Group == "" {
			continue
		}
		version := metav1.GroupVersionForDiscovery{GroupVersion: k.GroupVersion().String(), Version: k.Version}
		at := slices.IndexFunc(list.Groups, func(g metav1.APIGroup) bool { return g.Name == k.Group })
		switch {
		case at < 0:
			list.Groups = append(list.Groups, metav1.APIGroup{Name: k.Group, Versions: []metav1.GroupVersionForDiscovery{version}, PreferredVersion: version})
		case !slices.Contains(list.Groups[at].Versions, version):
			list.Groups[at].Versions = append(list.Groups[at].Versions, version)
		}
	}
	return list
}
