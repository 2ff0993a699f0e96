// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
)

var (
	classGroupKind = schema.GroupKind{Group: clusterGroup, Kind: clusterv1.ClusterClassKind}
	hostGroupKind  = hostsv1.GroupVersion.WithKind(hostsv1.HostKind).GroupKind()
)

// addUses names the pruned objects that remaining ones still need.
func (s *Simulator) addUses(ctx context.Context, source Source) error {
	p, users := &s.pruned, s.users()
	for _, object := range p.objects {
		name := objectName(object)
		if isKind(object, hostGroupKind) {
			s.addUseOfHost(object)
			continue
		}
		effect := "the deletion does not wait for that, so keep it in the files, or change the reference"
		if isKind(object, classGroupKind) {
			effect = "its deletion waits for that, so keep it in the files, or choose another class"
			// The copy lacks the Clusters of other namespaces.
			clusters, err := ClustersOfClasses(ctx, source.Reader, []types.NamespacedName{client.ObjectKeyFromObject(object)})
			if err != nil {
				return err
			}
			for _, key := range clusters {
				if !slices.Contains(source.Namespaces, key.Namespace) {
					users[name] = append(users[name], displayName(clusterv1.ClusterKind, key))
				}
			}
		}
		if len(users[name]) > 0 {
			message := "still in use by " + plan.JoinFirst(slices.Compact(slices.Sorted(slices.Values(users[name]))), namesShown, ", ")
			p.lose("%s is pruned, but %s; %s.", name, message, effect)
			p.block(object, inUseReason, message)
		}
	}
	return nil
}

func (s *Simulator) addUseOfHost(object *unstructured.Unstructured) {
	p, host := &s.pruned, &hostsv1.Host{}
	if !fromUnstructured(object, host) || host.Spec.Claim == nil || host.Spec.Claim.Phase == hostsv1.ClaimQuarantined {
		return
	}
	machine := types.NamespacedName{Namespace: host.Namespace, Name: host.Spec.Claim.Machine}
	if user := s.Store.Find(hostsv1.GroupVersion.WithKind(hostsv1.HostMachineKind).GroupKind(), machine); user != nil && !p.goesWithCluster(user) {
		message := "still in use by " + objectName(user)
		p.lose("%s is pruned, but %s; its deletion waits until you delete that Machine, whose successor needs another Host.", objectName(object), message)
		p.block(object, inUseReason, message)
	}
	for _, name := range referencesOf(object) {
		if p.names.Has(name) {
			p.lose("%s cannot be cleaned without %s, so Kubernetes and its data stay on it; prune the Secret in a later commit.", objectName(object), name)
		}
	}
}

// users returns the display names of the remaining objects, by the display names that they refer to.
func (s *Simulator) users() map[string][]string {
	users := map[string][]string{}
	add := func(user string, names ...string) {
		for _, name := range names {
			users[name] = append(users[name], user)
		}
	}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			mayUseOthers := object.GetNamespace() != "" && object.GetDeletionTimestamp() == nil && !repeatsItsOwner(object)
			if mayUseOthers && !s.pruned.goesWithCluster(object) {
				add(objectName(object), referencesOf(object)...)
			}
		}
	}
	all := s.allSettings()
	for _, cluster := range s.clusterObjects() {
		if cluster.DeletionTimestamp != nil {
			continue
		}
		user := displayName(clusterv1.ClusterKind, client.ObjectKeyFromObject(cluster))
		secret := func(name string) string {
			return displayName(secretKind.Kind, types.NamespacedName{Namespace: cluster.Namespace, Name: name})
		}
		wanted, _ := settings.Resolve(all, cluster) // the Cluster reports a refusal
		add(user, displayName(clusterv1.ClusterClassKind, topology.ClassOf(cluster)), secret(settings.InEffect(cluster, wanted)[effective.Registries].Value))
		for _, purpose := range credentials.Purposes() {
			add(user, secret(credentials.SecretName(cluster.Name, purpose)))
		}
	}
	return users
}

// repeatsItsOwner reports whether an object has copies of its owner's references, or of earlier ones.
func repeatsItsOwner(object *unstructured.Unstructured) bool {
	owner := metav1.GetControllerOf(object)
	return owner != nil && (object.GetKind() == clusterv1.MachineKind ||
		slices.Contains([]string{clusterv1.MachineKind, clusterv1.MachineDeploymentKind, helmv1.HelmChartProxyKind}, owner.Kind))
}

// referencesOf returns the display names in the spec of any kind. A reference has a kind and a name, or is in a field that is named after Secrets.
func referencesOf(object *unstructured.Unstructured) (names []string) {
	add := func(kind, namespace, name string) {
		if kind != "" && name != "" {
			names = append(names, displayName(kind, types.NamespacedName{Namespace: cmp.Or(namespace, object.GetNamespace()), Name: name}))
		}
	}
	var walk func(field string, value any)
	walk = func(field string, value any) {
		implied := ""
		if strings.Contains(strings.ToLower(field), "secret") {
			implied = secretKind.Kind
		} else if field == "customHAProxyConfigTemplateRef" {
			implied = configMapKind.Kind
		}
		switch value := value.(type) {
		case string:
			add(implied, "", value)
		case []any:
			for _, item := range value {
				walk(field, item)
			}
		case map[string]any:
			text := func(key string) string { found, _ := value[key].(string); return found }
			add(cmp.Or(text("kind"), implied), text("namespace"), text("name"))
			for key, inner := range value {
				if key != "variables" { // their values are the users' own
					walk(key, inner)
				}
			}
		}
	}
	walk("", object.Object["spec"])
	return names
}
