// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// Selects reports whether settings are for a Cluster.
func Selects(object *configv1.ClusterSettings, cluster *clusterv1.Cluster) bool {
	spec := &object.Spec
	nameMatches := object.Namespace == cluster.Namespace && (spec.ClusterName == "" || spec.ClusterName == cluster.Name)
	if !nameMatches || !selectsClass(spec.ClassName, cluster.Spec.Topology.ClassRef.Name) || Removed(object) != "" {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(cmp.Or(spec.ClusterSelector, &metav1.LabelSelector{}))
	return err == nil && selector.Matches(labels.Set(cluster.Labels))
}

// selectsClass lets settings for the first version of a built-in class follow their Clusters to the current one. The change of the class
// would otherwise reset them.
func selectsClass(selected, class string) bool {
	return selected == "" || selected == class || class != "" && builtin.Latest(selected) == class
}

// Concerns reports whether settings are for a Cluster, have to take values back from it, or wait for its health after that.
func Concerns(object *configv1.ClusterSettings, cluster *clusterv1.Cluster) bool {
	if Selects(object, cluster) {
		return true
	}
	return object.Namespace == cluster.Namespace && (waves.Recorded(object, cluster.Name) ||
		strings.Contains(cluster.Annotations[keys.AppliedAnnotation], " "+SourceOf(object)+"\n"))
}

// SourceOf returns the source of the values for which an object is responsible.
func SourceOf(object *configv1.ClusterSettings) string {
	return Kind.Kind + "/" + cmp.Or(Removed(object), object.Name)
}

// Of returns the fields that an object sets.
func Of(object *configv1.ClusterSettings) Values {
	spec, values := object.Spec, Values{}
	set := func(field, text string) { values[field] = Value{text, SourceOf(object)} }
	for field, text := range map[string]string{
		effective.Provider: spec.Network.Provider, effective.Strategy: spec.UpdateStrategy, effective.Behavior: spec.Behavior,
		effective.Addresses: strings.Join(spec.LoadBalancer.Addresses, ","), effective.Subnet: spec.LoadBalancer.Subnet,
	} {
		if text != "" {
			set(field, text)
		}
	}
	for field, on := range map[string]*bool{
		effective.Encrypt: spec.Network.Encrypt, effective.NodeAddresses: spec.LoadBalancer.NodeAddresses,
		effective.ClosePorts: spec.Network.CloseInternalPorts, effective.Policies: spec.Network.Policies,
		effective.SafeDefaults: spec.SafeDefaults, effective.Workerless: spec.RunPodsWithoutWorkers,
		effective.Moves: spec.Volumes.MoveWithRollouts, effective.Outage: spec.Volumes.AllowOutage, effective.DrainOutage: spec.Drains.AllowOutage,
	} {
		if on != nil {
			set(field, strconv.FormatBool(*on))
		}
	}
	if spec.Addons != nil {
		ordered := slices.DeleteFunc(slices.Clone(addons.Optional), func(name string) bool { return !slices.Contains(*spec.Addons, name) })
		set(effective.Addons, cmp.Or(strings.Join(ordered, ","), effective.NoAddons))
	}
	if name := spec.Registries.SecretName; name != nil {
		set(effective.Registries, *name)
	}
	return values
}

// Selecting returns the settings for a Cluster: the highest priority first, and then by name.
func Selecting(all []configv1.ClusterSettings, cluster *clusterv1.Cluster) (own []*configv1.ClusterSettings) {
	for i := range all {
		if Selects(&all[i], cluster) {
			own = append(own, &all[i])
		}
	}
	slices.SortFunc(own, func(a, b *configv1.ClusterSettings) int {
		return cmp.Or(cmp.Compare(priority(b), priority(a)), cmp.Compare(a.Name, b.Name))
	})
	return own
}

func priority(object *configv1.ClusterSettings) int32 { return ptr.Deref(object.Spec.Priority, 0) }

// choice is the merged result of Selecting.
type choice struct {
	// values follow the first name after a conflict.
	values    Values
	ranks     map[string]int32
	conflicts map[string]error
}

func choose(own []*configv1.ClusterSettings) choice {
	c := choice{Values{}, map[string]int32{}, map[string]error{}}
	for _, object := range own {
		for field, value := range Of(object) {
			switch winner, found := c.values[field]; {
			case !found:
				c.values[field], c.ranks[field] = value, priority(object)
			case winner.Text != value.Text && c.ranks[field] == priority(object) && c.conflicts[field] == nil:
				c.conflicts[field] = fmt.Errorf("%s and %s differ in %s; give one of them a higher spec.priority, or remove the field from one",
					winner.Source, value.Source, field)
			}
		}
	}
	return c
}

func (c choice) firstConflict() error {
	if len(c.conflicts) == 0 {
		return nil
	}
	return c.conflicts[slices.Min(slices.Collect(maps.Keys(c.conflicts)))]
}

func named(all []configv1.ClusterSettings, name string) *configv1.ClusterSettings {
	for i := range all {
		if all[i].Name == name {
			return &all[i]
		}
	}
	return nil
}
