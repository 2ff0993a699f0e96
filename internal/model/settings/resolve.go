// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// IsNew reports whether a Cluster gets its settings without waves. A status that was lost, as in a move, makes no Cluster new.
func IsNew(cluster *clusterv1.Cluster) bool {
	initialized := conditions.Find(cluster.Status.Conditions, clusterv1.ControlPlaneInitializedCondition)
	return !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) && lifecycle.FirstUID(cluster) == cluster.UID &&
		(cluster.Spec.ControlPlaneEndpoint.Host == "" || initialized != nil && initialized.Status == metav1.ConditionFalse)
}

// Resolve returns the record of a Cluster after all waves. With an error, the Cluster must keep the one that it has.
func Resolve(all []configv1.ClusterSettings, cluster *clusterv1.Cluster) (Values, error) {
	own := Selecting(all, cluster)
	chosen := choose(own)
	values := chosen.values
	staying, outranking := kept(all, cluster, chosen)
	merged := classDefaults(cluster).With(staying).With(values).With(outranking).With(markers(own, cluster))
	for _, field := range []string{effective.Policies, effective.Encrypt} {
		if merged[effective.Provider].Text == effective.OwnNetwork && isOfClass(merged[field]) {
			merged[field] = Value{"false", merged[field].Source}
		}
	}
	return merged, cmp.Or(chosen.firstConflict(), checkNetwork(values[effective.Provider], cluster), checkAddresses(values[effective.Addresses], cluster))
}

// namedEndpoint is the field of a line in the record of a Cluster that began with an endpoint of the type Name.
const namedEndpoint = "endpointType"

func isOfClass(value Value) bool { return strings.HasPrefix(value.Source, clusterv1.ClusterClassKind) }

// classDefaults of a first version are for new Clusters only, so a running one that changes to such a class gets nothing.
func classDefaults(cluster *clusterv1.Cluster) Values {
	name, isNew := builtin.ClassOf(cluster), IsNew(cluster)
	if name == "" || builtin.Latest(name) == builtin.Memory || !isNew && !builtin.IsCurrent(cluster) {
		return nil
	}
	of := func(text string) Value { return Value{text, clusterv1.ClusterClassKind + "/" + name} }
	values := Values{
		effective.Provider: of(effective.DefaultNetwork), effective.Policies: of("true"), effective.Workerless: of("true"),
		effective.Addons: of("storage,load-balancer,metrics"),
	}
	if builtin.Latest(name) == builtin.Hosts {
		values[effective.Addons], values[effective.ClosePorts] = of("storage,metrics"), of("true")
	}
	// The endpoint of a running Cluster cannot change, so an edit of the variable must not switch its encryption.
	_, recorded := Recorded(cluster)[namedEndpoint]
	variableDecides := isNew || !HasRecord(cluster)
	if recorded && !isNew || variableDecides && builtin.HasNamedEndpoint(cluster) {
		values[namedEndpoint] = of(string(hostsv1.EndpointName))
		values[effective.Addons], values[effective.NodeAddresses], values[effective.Encrypt] = of("storage,load-balancer,metrics"), of("true"), of("true")
	}
	network, labelled := cluster.Labels[hosts.NetworkLabel]
	own := effective.Of(cluster).OwnNetwork
	switch had, recorded := Recorded(cluster)[effective.Provider]; {
	case !isNew && recorded: // a running Cluster has the network with which it began
		values[effective.Provider] = of(had.Text)
	case (labelled || !isNew) && network != hosts.DefaultNetwork, own.Or(true) && (own.Annotated || own.Err != nil):
		values[effective.Provider] = of(effective.OwnNetwork)
	}
	return values
}

func checkNetwork(wanted Value, cluster *clusterv1.Cluster) error {
	label, wantsDefault := cluster.Labels[hosts.NetworkLabel], wanted.Text == effective.DefaultNetwork
	switch had := Recorded(cluster)[effective.Provider].Text; {
	case wantsDefault && features.OfOtherProvider(cluster.Spec.InfrastructureRef.Kind):
		return nil // it has no effect there, and must not hold back the other settings
	case wantsDefault && label != "" && label != hosts.DefaultNetwork:
		return fmt.Errorf("%s asks for Slipway's Pod network, and the label %s for another; remove one of them", wanted.Source, hosts.NetworkLabel)
	case wanted.Text == "", wanted.Text == had, IsNew(cluster), wantsDefault == (label == hosts.DefaultNetwork):
		return nil
	}
	return fmt.Errorf("%s cannot change the Pod network of a running Cluster; remove %s, or select other Clusters", wanted.Source, effective.Provider)
}

func checkAddresses(wanted Value, cluster *clusterv1.Cluster) error {
	if wanted.Text == "" {
		return nil
	}
	ranges, err := addons.ParseRanges(wanted.Text)
	if endpoint, invalid := netip.ParseAddr(cluster.Spec.ControlPlaneEndpoint.Host); invalid == nil &&
		slices.ContainsFunc(ranges, addons.Range{First: endpoint, Last: endpoint}.Overlaps) {
		err = fmt.Errorf("%s is the endpoint of the API; leave it out", endpoint)
	}
	if err != nil {
		return fmt.Errorf("%s of %s: %w", effective.Addresses, wanted.Source, err)
	}
	return nil
}

// Share returns the next record of a running Cluster, with the part of the wanted one that an object rolls out: its own values, and the
// defaults in place of the values that it has given. A nil object gets the rest, which are the defaults of the class.
func Share(object *configv1.ClusterSettings, recorded, wanted Values) Values {
	var own Values
	if object != nil {
		own = Of(object)
	}
	next := recorded.With(nil)
	for field := range recorded.With(wanted) {
		from, to := recorded[field], wanted[field]
		responsible := cmp.Or(to.Object(), from.Object())
		value, sets := own[field]
		switch {
		case object == nil && responsible != "":
		case object != nil && Kind.Kind+"/"+responsible != SourceOf(object) && !(sets && to.Object() != "" && value.Text == to.Text):
		case to.Source == "":
			delete(next, field)
		default:
			next[field] = to
		}
	}
	return next
}
