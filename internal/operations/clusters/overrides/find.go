// SPDX-License-Identifier: Apache-2.0

package overrides

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Override is an annotation that takes precedence over a field of ClusterSettings.
type Override struct {
	keys.Key
	// Text is the value of the field, in the format of the record. It is empty if the annotation only asks for the default.
	Text string
	// Obstacle explains why the annotation stays; empty if it is converted.
	Obstacle string
}

// needsField is true for registries without a name too, because only that takes a cluster out of shared ones.
func (o Override) needsField() bool { return o.Text != "" || o.Field == effective.Registries }

// find returns the overrides of a cluster. classHasStrategy is true if its class would put that annotation back.
func find(tree clustertree.Tree, classHasStrategy bool) (found []Override) {
	for _, key := range keys.Annotations {
		if key.Field == "" {
			continue
		}
		has := func(object metav1.Object) bool {
			_, annotated := object.GetAnnotations()[key.Name]
			return annotated
		}
		switch {
		case key.IsOn(clusterv1.ClusterKind):
			if has(tree.Cluster) {
				found = append(found, ofCluster(tree, key))
			}
		case key.Field == effective.Strategy:
			if strategy, annotated := ofOwners(tree, key, classHasStrategy); annotated {
				found = append(found, strategy)
			}
		case tree.ControlPlane == nil || !has(tree.ControlPlane):
		case key.Field == effective.Behavior:
			found = append(found, Override{Key: key, Obstacle: "no field means only that; behavior: ClusterAPI also changes other defaults"})
		case !tree.Cluster.Spec.Topology.IsDefined(): // with a class, the annotation is no choice of this cluster
			found = append(found, Override{Key: key, Obstacle: "it has had its effect when the cluster was created, and no file can change that"})
		}
	}
	return found
}

func ofCluster(tree clustertree.Tree, key keys.Key) Override {
	setting, o := effective.Of(tree.Cluster).Texts()[key.Field], Override{Key: key}
	if setting.Annotated {
		o.Text = withoutSpaces(setting.Value)
	}
	if setting.Err != nil {
		o.Obstacle = setting.Err.Error()
	} else if key.Field == effective.Addresses && o.Text != "" {
		o.Obstacle = addressObstacle(tree, o.Text)
	}
	return o
}

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

// addressObstacle is needed because the load balancer accepts the address of a Node only from the annotation.
func addressObstacle(tree clustertree.Tree, text string) string {
	ranges, err := addons.ParseRanges(text)
	if err != nil {
		return err.Error()
	}
	for _, machine := range tree.Machines {
		for _, entry := range machine.Status.Addresses {
			address, err := netip.ParseAddr(entry.Address)
			if err == nil && slices.ContainsFunc(ranges, addons.Range{First: address, Last: address}.Overlaps) {
				return fmt.Sprintf("it has the address of Machine %s, which ClusterSettings may not give to Services", machine.Name)
			}
		}
	}
	return ""
}

// ofOwners also looks at the owners without the annotation, because the field applies to all of them.
func ofOwners(tree clustertree.Tree, key keys.Key, classHasStrategy bool) (o Override, annotated bool) {
	o.Key = key
	var first string
	add := func(place, text string) {
		text = cmp.Or(text, effective.Default(key.Field))
		if o.Text == "" {
			o.Text, first = text, place
		} else if text != o.Text {
			o.Obstacle = cmp.Or(o.Obstacle, fmt.Sprintf("%s has %s and %s has %.40s, and ClusterSettings have one strategy for all", first, o.Text, place, text))
		}
	}
	for _, owner := range tree.SettingOwners() {
		strategy, err := inplace.StrategyOf(owner)
		if err != nil {
			o.Obstacle = cmp.Or(o.Obstacle, err.Error())
		}
		annotated = annotated || effective.Of(owner).UpdateStrategy.Annotated
		add(owner.Kind+"/"+owner.GetName(), string(strategy))
	}
	topology := tree.Cluster.Spec.Topology
	parts := []clusterv1.ObjectMeta{topology.ControlPlane.Metadata}
	for _, group := range topology.Workers.MachineDeployments {
		parts = append(parts, group.Metadata)
	}
	for _, part := range parts {
		if text, found := part.Annotations[key.Name]; found {
			annotated = true
			add("spec.topology", text)
		}
	}
	if classHasStrategy {
		o.Obstacle = "ClusterClass " + topology.ClassRef.Name + " sets it; remove it there first"
	}
	return o, annotated
}
