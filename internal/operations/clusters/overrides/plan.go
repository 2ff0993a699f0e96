// SPDX-License-Identifier: Apache-2.0

package overrides

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
)

// Conversion is the work that is left for a cluster.
type Conversion struct {
	// Moved are the annotations that go, and Kept the ones with an obstacle.
	Moved, Kept []Override
	// Objects are the ClusterSettings of this cluster alone, as the user's file should have them.
	Objects []*unstructured.Unstructured

	tree clustertree.Tree
	// wanted is the record that the controllers will write.
	wanted settings.Values
	edit   edit
}

// edit is the write of ClusterSettings; zero if the existing ones give all values.
type edit struct {
	// live is nil for a new object.
	live, object *unstructured.Unstructured
	fields       []string
}

// namespace has all ClusterSettings of a namespace. Edits start from the untyped form, which has the fields of later versions too.
type namespace struct {
	typed   []configv1.ClusterSettings
	untyped map[string]*unstructured.Unstructured
}

// with returns the namespace after the writes of objects.
func (n namespace) with(objects ...*unstructured.Unstructured) (namespace, error) {
	next := namespace{untyped: map[string]*unstructured.Unstructured{}}
	maps.Copy(next.untyped, n.untyped)
	for _, object := range objects {
		if object != nil {
			next.untyped[object.GetName()] = object
		}
	}
	for _, name := range slices.Sorted(maps.Keys(next.untyped)) {
		var typed configv1.ClusterSettings
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(next.untyped[name].Object, &typed); err != nil {
			return next, fmt.Errorf("read ClusterSettings %s: %w", name, err)
		}
		next.typed = append(next.typed, typed)
	}
	return next, nil
}

// plan takes each annotation without which the cluster keeps all its values, as the controllers' own rules predict.
func plan(tree clustertree.Tree, present namespace, found []Override) (Conversion, error) {
	cluster := tree.Cluster
	wanted, err := settings.Resolve(present.typed, cluster)
	if err != nil {
		return Conversion{}, fmt.Errorf("Cluster %s refuses its present ClusterSettings: %w", cluster.Name, err)
	}
	c, before, result := Conversion{tree: tree, wanted: wanted}, valuesOf(wanted.On(cluster)), present
	for _, o := range found {
		if o.Obstacle == "" {
			moved := append(slices.Clip(c.Moved), o)
			edit := place(present, cluster, moved)
			next, err := present.with(edit.object)
			if err != nil {
				return Conversion{}, err
			}
			wanted, refusal := settings.Resolve(next.typed, without(cluster, moved))
			o.Obstacle = difference(before, valuesOf(wanted.On(without(cluster, moved))))
			if refusal != nil {
				o.Obstacle = refusal.Error()
			}
			if o.Obstacle == "" {
				c.Moved, c.edit, c.wanted, result = moved, edit, wanted, next
				continue
			}
		}
		c.Kept = append(c.Kept, o)
	}
	for _, object := range settings.Selecting(result.typed, cluster) {
		if isOwn(object) {
			c.Objects = append(c.Objects, listing.Editable(result.untyped[object.Name]))
		}
	}
	return c, nil
}

// isOwn reports whether settings that select a Cluster do so whatever becomes of it, and select no other.
func isOwn(object *configv1.ClusterSettings) bool {
	return object.Spec.ClusterName != "" && object.Spec.ClassName == "" && object.Spec.ClusterSelector == nil && object.DeletionTimestamp == nil
}

func without(cluster *clusterv1.Cluster, moved []Override) *clusterv1.Cluster {
	changed := *cluster
	changed.Annotations = maps.Clone(cluster.Annotations)
	for _, o := range moved {
		delete(changed.Annotations, o.Name)
	}
	return &changed
}

// valuesOf leaves out the defaults, and the strategy, which the owners of Machines have.
func valuesOf(cluster metav1.Object) map[string]string {
	all, values := effective.Of(cluster), map[string]string{}
	for field, setting := range all.Texts() {
		if field != effective.Strategy && setting.Value != effective.Default(field) {
			values[field] = withoutSpaces(setting.Value)
		}
		if setting.Err != nil { // a misspelled annotation counts only while the correct one is missing
			values[field] = "unclear (" + setting.Err.Error() + ")"
		}
	}
	values["the wait for a Pod network"] = strconv.FormatBool(!all.OwnNetwork.Or(true))
	return values
}

func difference(before, after map[string]string) string {
	for _, field := range slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)))) {
		if before[field] != after[field] {
			return fmt.Sprintf("without it, %s would change from %s to %s", field, cmp.Or(before[field], "the default"), cmp.Or(after[field], "the default"))
		}
	}
	return ""
}

// place finds the object for the values that no ClusterSettings give yet. It must outrank all others with these fields, even if they agree
// today: a later edit of shared settings would be a conflict, and stop their waves. It never raises the priority of an existing object,
// whose other fields would then apply too.
func place(n namespace, cluster *clusterv1.Cluster, moved []Override) edit {
	selecting := settings.Selecting(n.typed, cluster)
	lacking := slices.DeleteFunc(slices.Clone(moved), func(o Override) bool {
		at := slices.IndexFunc(selecting, func(object *configv1.ClusterSettings) bool { return gives(object, o) })
		return !o.needsField() || at >= 0 && settings.Of(selecting[at])[o.Field].Text == o.Text
	})
	if len(lacking) == 0 {
		return edit{}
	}
	// leastPriority is the one with which an object decides on the lacking values.
	leastPriority := func(except *configv1.ClusterSettings) int64 {
		for _, object := range selecting {
			if object != except && slices.ContainsFunc(lacking, func(o Override) bool { return gives(object, o) }) {
				return int64(ptr.Deref(object.Spec.Priority, 0)) + 1
			}
		}
		return math.MinInt32
	}
	needsAddresses := slices.ContainsFunc(lacking, func(o Override) bool { return o.Field == effective.Addresses })
	e := edit{object: newObject(n, cluster, leastPriority(nil))}
	for _, object := range selecting {
		excludesAddresses := needsAddresses && ptr.Deref(object.Spec.LoadBalancer.NodeAddresses, false)
		if isOwn(object) && int64(ptr.Deref(object.Spec.Priority, 0)) >= leastPriority(object) && !excludesAddresses {
			e = edit{live: n.untyped[object.Name], object: listing.Editable(n.untyped[object.Name])}
			break
		}
	}
	for _, o := range lacking {
		e.fields = append(e.fields, o.Field)
		_ = unstructured.SetNestedField(e.object.Object, fieldValue(o), strings.Split("spec."+o.Field, ".")...) // the schema makes its parents maps
	}
	return e
}

func gives(object *configv1.ClusterSettings, o Override) bool {
	return settings.Of(object)[o.Field].Source != ""
}

func newObject(n namespace, cluster *clusterv1.Cluster, priority int64) *unstructured.Unstructured {
	name := cluster.Name
	for i := 2; n.untyped[name] != nil; i++ {
		name = fmt.Sprint(cluster.Name, "-settings-", i)
	}
	spec := map[string]any{"clusterName": cluster.Name}
	if priority > 0 {
		spec["priority"] = min(priority, math.MaxInt32) // a tie there is a conflict, which keeps the annotation
	}
	object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	object.SetGroupVersionKind(settings.Kind)
	object.SetNamespace(cluster.Namespace)
	object.SetName(name)
	return object
}

func fieldValue(o Override) any {
	switch {
	case o.Field == effective.Addons || o.Field == effective.Addresses:
		list := []any{}
		for item := range strings.SplitSeq(o.Text, ",") {
			if item != effective.NoAddons {
				list = append(list, item)
			}
		}
		return list
	case effective.Default(o.Field) == "false":
		return o.Text == "true"
	}
	return o.Text
}
