// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// Selects reports whether settings are for a Cluster.
func Selects(object *configv1.ClusterSettings, cluster *clusterv1.Cluster) bool {
	spec := object.Spec
	if object.Namespace != cluster.Namespace || spec.ClusterName != "" && spec.ClusterName != cluster.Name ||
		spec.ClassName != "" && spec.ClassName != cluster.Spec.Topology.ClassRef.Name {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(cmp.Or(spec.ClusterSelector, &metav1.LabelSelector{}))
	return err == nil && selector.Matches(labels.Set(cluster.Labels))
}

// IsNew reports whether a Cluster gets its settings without waves. A status that was lost, as in a move, makes no Cluster new.
func IsNew(cluster *clusterv1.Cluster) bool {
	initialized := conditions.Find(cluster.Status.Conditions, clusterv1.ControlPlaneInitializedCondition)
	return !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) && lifecycle.FirstUID(cluster) == cluster.UID &&
		(cluster.Spec.ControlPlaneEndpoint.Host == "" || initialized != nil && initialized.Status == metav1.ConditionFalse)
}

// Resolve returns the record of a Cluster after all waves. With an error, the Cluster must keep the one that it has.
func Resolve(all []configv1.ClusterSettings, cluster *clusterv1.Cluster) (Values, error) {
	var own []*configv1.ClusterSettings
	for i := range all {
		if Selects(&all[i], cluster) {
			own = append(own, &all[i])
		}
	}
	slices.SortFunc(own, func(a, b *configv1.ClusterSettings) int { return cmp.Compare(a.Name, b.Name) })
	given := Values{}
	for _, object := range own {
		values := Of(object)
		for _, field := range values.Fields() {
			if other, found := given[field]; found && other.Text != values[field].Text {
				return nil, fmt.Errorf("%s and %s differ in %s; remove the field from one of them, or select other Clusters", other.Source, values[field].Source, field)
			}
		}
		given = values.With(given)
	}
	merged := classDefaults(cluster).With(Recorded(cluster)).With(given)
	if merged[Provider].Text == OwnNetwork && strings.HasPrefix(merged[Policies].Source, clusterv1.ClusterClassKind) {
		merged[Policies] = Value{"false", merged[Policies].Source}
	}
	return merged, cmp.Or(checkNetwork(given[Provider], cluster), checkAddresses(given[Addresses], cluster))
}

// classDefaults are for new Clusters only, so a running one that changes to the class gets nothing.
func classDefaults(cluster *clusterv1.Cluster) Values {
	name := builtin.ClassOf(cluster)
	network, labelled := cluster.Labels[hosts.NetworkLabel]
	if name == "" || name == builtin.Memory || !IsNew(cluster) {
		return nil
	}
	of := func(text string) Value { return Value{text, clusterv1.ClusterClassKind + "/" + name} }
	values := Values{Provider: of(DefaultNetwork), Policies: of("true"), Workerless: of("true"), Addons: of("storage,load-balancer,metrics")}
	if name == builtin.Hosts {
		values[Addons], values[hosts.ClosePortsSetting] = of("storage,metrics"), of("true")
	}
	if labelled && network != hosts.DefaultNetwork || keys.Switch(cluster, addons.OwnNetworkAnnotation, true) {
		values[Provider] = of(OwnNetwork)
	}
	return values
}

func checkNetwork(wanted Value, cluster *clusterv1.Cluster) error {
	label := cluster.Labels[hosts.NetworkLabel]
	switch had, _ := keys.Applied(cluster, Provider); {
	case wanted.Text == DefaultNetwork && label != "" && label != hosts.DefaultNetwork:
		return fmt.Errorf("%s asks for Slipway's Pod network, and the label %s for another; remove one of them", wanted.Source, hosts.NetworkLabel)
	case wanted.Text == "", wanted.Text == had, IsNew(cluster), (wanted.Text == DefaultNetwork) == (label == hosts.DefaultNetwork):
		return nil
	}
	return fmt.Errorf("%s cannot change the Pod network of a running Cluster; remove %s, or select other Clusters", wanted.Source, Provider)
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
		return fmt.Errorf("%s of %s: %w", Addresses, wanted.Source, err)
	}
	return nil
}

// Awaited explains why a control plane must not create its first Machine yet; empty if it may. Some settings cannot be added later.
func Awaited(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, controlPlane metav1.Object) string {
	if len(all) == 0 && builtin.ClassOf(cluster) == "" || lifecycle.FirstUID(cluster) != cluster.UID {
		return ""
	}
	wanted, err := Resolve(all, cluster)
	if err != nil {
		return err.Error()
	}
	if !maps.Equal(wanted, Recorded(cluster)) || wanted[SafeDefaults].Text == "true" && Recorded(controlPlane)[SafeDefaults].Text != "true" ||
		LacksRanges(cluster) {
		return "waiting for the settings of Cluster " + cluster.Name
	}
	return ""
}

// LacksRanges reports whether a new Cluster of a built-in class still needs the default ranges for Pods or Services.
func LacksRanges(cluster *clusterv1.Cluster) bool {
	network := cluster.Spec.ClusterNetwork
	return builtin.ClassOf(cluster) != "" && IsNew(cluster) && (len(network.Pods.CIDRBlocks) == 0 || len(network.Services.CIDRBlocks) == 0)
}
