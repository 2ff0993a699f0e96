// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

type reference = clusterv1.ContractVersionedObjectReference

// state is a Snapshot with the facts that several decisions and conditions use.
type state struct {
	Snapshot
	template clusterv1.MachineSpec
	replicas int
	// config and infrastructure are nil if they do not exist, are templates or have another controller.
	config, infrastructure *contract.Object
	// providerIDs are sorted. They are from the infrastructure pool, or else the last ones that it reported.
	providerIDs   []string
	owned         []*clusterv1.Machine
	infraMachines map[reference]*contract.Object
	// hasMachines is true if Machines represent the hosts. The Machine controller then manages the Nodes.
	hasMachines bool
	// nodes have one of the providerIDs.
	nodes   []*corev1.Node
	counted hostCounts
}

func newState(snapshot Snapshot) state {
	pool := snapshot.Pool
	s := state{
		Snapshot: snapshot, template: pool.Spec.Template.Spec, replicas: int(ptr.Deref(pool.Spec.Replicas, 1)),
		config: usableObject(pool, snapshot.Bootstrap.Object), infrastructure: usableObject(pool, snapshot.Infrastructure.Object),
		providerIDs: slices.Sorted(slices.Values(pool.Spec.ProviderIDList)),
		owned:       machines.ControlledBy(snapshot.Machines, pool.UID), infraMachines: byReference(snapshot.InfraMachines.Value),
	}
	s.hasMachines = len(s.owned) > 0
	if s.infrastructure != nil {
		s.providerIDs = s.infrastructure.ProviderIDList()
		s.hasMachines = s.hasMachines || s.infrastructure.InfrastructureMachineKind() != ""
	}
	for _, node := range s.Nodes.Value {
		if s.listsHost(node.Spec.ProviderID) {
			s.nodes = append(s.nodes, node)
		}
	}
	s.counted = countHosts(s)
	return s
}

func (s state) listsHost(providerID string) bool {
	_, found := slices.BinarySearch(s.providerIDs, providerID)
	return found
}

func (s state) provisioned() bool {
	return s.infrastructure != nil && s.infrastructure.PoolProvisioned()
}

func usableObject(pool *clusterv1.MachinePool, object *contract.Object) *contract.Object {
	if object == nil || isTemplate(object.GetKind()) {
		return nil
	}
	if metav1.GetControllerOf(object) == nil || metav1.IsControlledBy(object, pool) {
		return object
	}
	return nil
}

func referenceTo(object plan.Object) reference {
	objectKind := object.GetObjectKind().GroupVersionKind()
	return reference{APIGroup: objectKind.Group, Kind: objectKind.Kind, Name: object.GetName()}
}

func byReference(objects []*contract.Object) map[reference]*contract.Object {
	indexed := make(map[reference]*contract.Object, len(objects))
	for _, object := range objects {
		indexed[referenceTo(object)] = object
	}
	return indexed
}

func clusterKey(pool *clusterv1.MachinePool) types.NamespacedName {
	return types.NamespacedName{Namespace: pool.Namespace, Name: pool.Spec.ClusterName}
}

// normalizedVersion returns a reported version as the version of a Machine; empty if it is invalid. Distributions add suffixes
// such as -eks-1a2b3c to the version of the pool, which make no host outdated.
func (s state) normalizedVersion(reported string) string {
	if s.template.Version != "" && (strings.HasPrefix(reported, s.template.Version+"-") || strings.HasPrefix(reported, s.template.Version+"+")) {
		return s.template.Version
	}
	parsed, err := version.ParseSemantic(reported)
	if err != nil {
		return ""
	}
	return "v" + parsed.String()
}

// hasVersion reports whether a kubelet is up to date. Managed node groups choose the patch version, which can be newer.
func (s state) hasVersion(running string) bool {
	return s.template.Version == "" || running != "" && !versions.IsOlder(running, s.template.Version)
}

// readySince returns when a Node became Ready.
func readySince(node *corev1.Node) (since time.Time, ready bool) {
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition.LastTransitionTime.Time, condition.Status == corev1.ConditionTrue
		}
	}
	return time.Time{}, false
}
