// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/disclosure"
)

// A current class may gain optional variables without a default, and patches that are off without them: its additions. They change no object
// of a Cluster that does not use them, so a class that an earlier version of Slipway has created counts as having them.

// The variables and patches with which the current classes were released. All others are additions.
var (
	firstVariables = strings.Fields(`endpoint endpointPort endpointType site hostSelector image certNames apiServerFlags controllerManagerFlags
		schedulerFlags kubeletFlags nodeLabels nodeTaints`)
	firstPatches = []string{"kubeadm", "endpoint", "site", "machines"}
)

type additions struct {
	variables []clusterv1.ClusterClassVariable
	patches   []clusterv1.ClusterClassPatch
	// reads has the added variables that each patch reads.
	reads  map[string][]string
	public []string
	// kubeletFlags is the released schema of that variable.
	kubeletFlags clusterv1.JSONSchemaProps
}

var fieldInTemplate = regexp.MustCompile(`\.\w+`)

var additionsByClass = sync.OnceValue(func() map[string]additions {
	all := map[string]additions{}
	for _, name := range Current {
		objects, class := Objects("", name), &clusterv1.ClusterClass{}
		utilruntime.Must(runtime.DefaultUnstructuredConverter.FromUnstructured(objects[len(objects)-1].Object, class))
		kubeletFlags := variableNamed(class, "kubeletFlags").Schema.OpenAPIV3Schema // before DeleteFunc changes the list
		a := additions{
			variables: slices.DeleteFunc(class.Spec.Variables, func(v clusterv1.ClusterClassVariable) bool { return slices.Contains(firstVariables, v.Name) }),
			patches:   slices.DeleteFunc(class.Spec.Patches, func(p clusterv1.ClusterClassPatch) bool { return slices.Contains(firstPatches, p.Name) }),
			reads:     map[string][]string{},
		}
		a.kubeletFlags = kubeletFlags
		for _, variable := range a.variables {
			if disclosure.IsPublic(class, variable.Name) {
				a.public = append(a.public, variable.Name)
			}
			for _, patch := range a.patches {
				text, _ := json.Marshal(patch) // an API type
				if slices.Contains(fieldInTemplate.FindAllString(string(text), -1), "."+variable.Name) {
					a.reads[patch.Name] = append(a.reads[patch.Name], variable.Name)
				}
			}
		}
		all[name] = a
	}
	return all
})

// AddedVariables returns the names of the variables that a current class has gained.
func AddedVariables(class string) (names []string) {
	for _, variable := range additionsByClass()[class].variables {
		names = append(names, variable.Name)
	}
	return names
}

// IsAddedPatch reports whether a patch of a class is an unchanged addition.
func IsAddedPatch(class *clusterv1.ClusterClass, patch clusterv1.ClusterClassPatch) bool {
	return slices.ContainsFunc(additionsByClass()[class.Name].patches, func(added clusterv1.ClusterClassPatch) bool {
		return added.Name == patch.Name && equality.Semantic.DeepEqual(added, patch)
	})
}

func (a additions) hasVariable(variable clusterv1.ClusterClassVariable) bool {
	return slices.ContainsFunc(a.variables, func(added clusterv1.ClusterClassVariable) bool {
		return added.Name == variable.Name && equality.Semantic.DeepEqual(added, variable)
	})
}

// isRestricted reports whether the owner of a class has removed or limited kubeletFlags. The additions that need no permission reach as far
// as that variable does, so they would give back a right that the owner has taken from the editors of Clusters.
func (a additions) isRestricted(class *clusterv1.ClusterClass) bool {
	own := variableNamed(class, "kubeletFlags")
	if own == nil {
		return true
	}
	schema := own.Schema.OpenAPIV3Schema
	schema.Description, schema.Example, schema.Default = a.kubeletFlags.Description, nil, nil
	return !equality.Semantic.DeepEqual(schema, a.kubeletFlags)
}

// UsersVariables returns the variables of an extended class that have the name of an addition, and a meaning of their user's choice.
func UsersVariables(class *clusterv1.ClusterClass) (names []string) {
	a := additionsByClass()[class.Name]
	for _, name := range AddedVariables(class.Name) {
		if variableNamed(class, name) != nil && slices.ContainsFunc(a.patches, func(patch clusterv1.ClusterClassPatch) bool {
			return slices.Contains(a.reads[patch.Name], name) && patchNamed(class, patch.Name) == nil
		}) {
			names = append(names, name)
		}
	}
	return names
}

// Extended returns a class with the additions that it lacks at the ends of its lists; the class itself if it lacks none. A name that its user has
// taken stays theirs, and the additions that depend on that name are left out. A restricted class gains nothing. The caller must not change the result.
func Extended(class *clusterv1.ClusterClass) *clusterv1.ClusterClass {
	if class == nil {
		return nil
	}
	a := additionsByClass()[class.Name]
	lacksVariable := func(variable clusterv1.ClusterClassVariable) bool { return variableNamed(class, variable.Name) == nil }
	lacksPatch := func(patch clusterv1.ClusterClassPatch) bool { return patchNamed(class, patch.Name) == nil }
	if !slices.ContainsFunc(a.variables, lacksVariable) && !slices.ContainsFunc(a.patches, lacksPatch) || a.isRestricted(class) {
		return class
	}
	extended, barred := class.DeepCopy(), a.barredVariables(class)
	for _, variable := range a.variables {
		if !lacksVariable(variable) || barred[variable.Name] {
			continue
		}
		extended.Spec.Variables = append(extended.Spec.Variables, variable)
		if slices.Contains(a.public, variable.Name) && !disclosure.IsPublic(class, variable.Name) {
			list := strings.TrimPrefix(extended.Annotations[disclosure.Annotation]+","+variable.Name, ",")
			metav1.SetMetaDataAnnotation(&extended.ObjectMeta, disclosure.Annotation, list)
		}
	}
	for _, patch := range a.patches {
		if lacksPatch(patch) && !slices.ContainsFunc(a.reads[patch.Name], func(name string) bool { return barred[name] }) {
			extended.Spec.Patches = append(extended.Spec.Patches, patch)
		}
	}
	return extended
}

// barredVariables returns the added variables that cannot have their effect in a class. They share a patch with a name that its user has taken.
func (a additions) barredVariables(class *clusterv1.ClusterClass) map[string]bool {
	barred := map[string]bool{}
	for _, added := range a.variables {
		if own := variableNamed(class, added.Name); own != nil && !a.hasVariable(*own) {
			barred[added.Name] = true
		}
	}
	for range a.patches { // each round follows the dependencies one patch further
		for _, patch := range a.patches {
			own := patchNamed(class, patch.Name)
			if own != nil && !IsAddedPatch(class, *own) || slices.ContainsFunc(a.reads[patch.Name], func(name string) bool { return barred[name] }) {
				for _, name := range a.reads[patch.Name] {
					barred[name] = true
				}
			}
		}
	}
	return barred
}

// WithoutAdditions returns the spec of a class without the unchanged additions at the ends of its lists, which Extended restores.
func WithoutAdditions(class *clusterv1.ClusterClass) clusterv1.ClusterClassSpec {
	spec, a := class.Spec, additionsByClass()[class.Name]
	if a.isRestricted(class) {
		return spec
	}
	for len(spec.Variables) > 0 && a.hasVariable(spec.Variables[len(spec.Variables)-1]) {
		spec.Variables = spec.Variables[:len(spec.Variables)-1]
	}
	for len(spec.Patches) > 0 && IsAddedPatch(class, spec.Patches[len(spec.Patches)-1]) {
		spec.Patches = spec.Patches[:len(spec.Patches)-1]
	}
	return spec
}

// UsesAdditions reports whether a Cluster gives a value to an added variable of its class.
func UsesAdditions(cluster *clusterv1.Cluster) bool {
	added := AddedVariables(ClassOf(cluster))
	return slices.ContainsFunc(allVariables(cluster), func(variable clusterv1.ClusterVariable) bool { return slices.Contains(added, variable.Name) })
}

// allVariables returns the variables of a Cluster with all overrides.
func allVariables(cluster *clusterv1.Cluster) []clusterv1.ClusterVariable {
	topology := cluster.Spec.Topology
	given := slices.Concat(topology.Variables, topology.ControlPlane.Variables.Overrides)
	for _, group := range topology.Workers.MachineDeployments {
		given = append(given, group.Variables.Overrides...)
	}
	return given
}

func variableNamed(class *clusterv1.ClusterClass, name string) *clusterv1.ClusterClassVariable {
	if at := slices.IndexFunc(class.Spec.Variables, func(variable clusterv1.ClusterClassVariable) bool { return variable.Name == name }); at >= 0 {
		return &class.Spec.Variables[at]
	}
	return nil
}

func patchNamed(class *clusterv1.ClusterClass, name string) *clusterv1.ClusterClassPatch {
	if at := slices.IndexFunc(class.Spec.Patches, func(patch clusterv1.ClusterClassPatch) bool { return patch.Name == name }); at >= 0 {
		return &class.Spec.Patches[at]
	}
	return nil
}
