// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// An extension gets all templates of a Cluster in one request. The builder asks for one at a time, with the names of other templates,
// which depend on their patched content. So it runs in passes: each finds the next builtins that each part of the cluster needs, and
// one round of calls patches all templates with them. A settled Cluster needs one round, and a new one three.

// Patched are the templates of a class with external patches, for each set of builtins that Compute uses.
type Patched struct {
	Templates         map[string]*unstructured.Unstructured
	Warnings, Secrets []string
}

// part is the infrastructure, the control plane or a group of workers, in one pass.
type part struct {
	// name is its key in the builtins; empty for the infrastructure.
	name   string
	group  Group
	of     use
	values map[string]any
	refs   []clusterv1.ClusterClassTemplateReference
	// missing is true if its templates are not known for these values. Later values of the pass follow from wrong content.
	missing bool
}

func (p *part) builtins() map[string]any {
	own, _ := p.values[builtinName].(map[string]any)[p.name].(map[string]any)
	return own
}

func newPart(of use, values map[string]any) *part {
	p := &part{of: of, values: maps.Clone(values)}
	p.values[builtinName] = copyJSON(values[builtinName]) // the builder changes the names in it
	switch {
	case of.controlPlane:
		p.name = "controlPlane"
	case of.deploymentClass != "":
		p.name, p.group = "machineDeployment", DeploymentGroup("")
	case of.poolClass != "":
		p.name, p.group = "machinePool", PoolGroup("")
	}
	p.group.Name, _ = p.builtins()["topologyName"].(string)
	return p
}

func (b *builder) keyOf(p *part, ref clusterv1.ClusterClassTemplateReference) string {
	return fmt.Sprint(b.earlierRules, ref, p.name, p.builtins())
}

// externallyPatched returns a template from Input.Patched. For a missing one, it records the part and returns a placeholder.
func (b *builder) externallyPatched(ref clusterv1.ClusterClassTemplateReference, of use, values map[string]any) *unstructured.Unstructured {
	asked := newPart(of, values)
	index := slices.IndexFunc(b.parts, func(p *part) bool { return p.name == asked.name && p.group == asked.group })
	if index < 0 {
		index, b.parts = len(b.parts), append(b.parts, asked)
	}
	p, found := b.parts[index], b.Patched.Templates[b.keyOf(asked, ref)]
	if !slices.Contains(p.refs, ref) {
		p.refs = append(p.refs, ref)
	}
	if !p.missing {
		p.values, p.missing = asked.values, found == nil
	}
	if b.Draft {
		// An inline patch may need the result of an external one.
		if inline, err := b.patched(b.Class, b.Templates[ref].Unstructured, ref.APIVersion, of, values); err == nil {
			return inline
		}
	}
	return cmp.Or(found, b.Templates[ref].Unstructured).DeepCopy()
}

func (b *builder) lacksPatches() bool {
	return !b.Draft && slices.ContainsFunc(b.parts, func(p *part) bool { return p.missing })
}

// AskPatches returns Input.Patched. It leaves errors that no patch causes to Compute.
func AskPatches(input Input, ask hooks.Asker) (Patched, error) {
	input.Patched = Patched{Templates: map[string]*unstructured.Unstructured{}}
	err := askByRules(&input, false, ask)
	if err == nil && mayHaveEarlierRules(input) {
		err = askByRules(&input, true, ask)
	}
	return input.Patched, err
}

func askByRules(input *Input, earlierRules bool, ask hooks.Asker) error {
	const maxRounds = 50 // each earlier template of a group that still has machines needs one
	var last *round
	for range maxRounds {
		b, invalid := newBuilder(*input, earlierRules)
		if invalid == nil {
			_, invalid = b.objects()
		}
		if invalid != nil {
			return nil
		}
		if !b.lacksPatches() {
			return last.validate()
		}
		if last != nil {
			b.evaluator = last.evaluator // all rounds share the limits
		}
		last = &round{builder: b, ask: ask}
		if err := last.patchAll(); err != nil {
			return err
		}
		input.Patched.Warnings, input.Patched.Secrets = b.warnings, slices.Sorted(maps.Keys(b.secrets.texts))
	}
	return fmt.Errorf("the external patches need more than %d rounds of calls: wait until the rollouts of earlier changes have ended", maxRounds)
}

// round applies each patch to all templates, before the next one.
type round struct {
	*builder
	ask   hooks.Asker
	items []*item
}

type item struct {
	*part
	ref    clusterv1.ClusterClassTemplateReference
	holder hooks.HolderReference
	object *unstructured.Unstructured
}

func (r *round) patchAll() error {
	if err := r.prepareItems(); err != nil {
		return err
	}
	for i := range r.Class.Spec.Patches {
		if err := r.apply(&r.Class.Spec.Patches[i]); err != nil {
			return patchError(r.Class, r.Class.Spec.Patches[i].Name, err)
		}
	}
	for _, one := range r.items {
		result, err := afterPatches(r.Class, one.object.DeepCopy(), r.Templates[one.ref].GetAPIVersion())
		if err != nil {
			return err
		}
		// The first result stays, so that the passes end with an extension whose answers vary.
		if key := r.keyOf(one.part, one.ref); r.Patched.Templates[key] == nil {
			r.Patched.Templates[key] = result
		}
	}
	return nil
}

func (r *round) apply(patch *clusterv1.ClusterClassPatch) error {
	for _, one := range r.items {
		r.converted, r.size = one.object.GetAPIVersion() != r.Templates[one.ref].GetAPIVersion(), sizeOf(one.object.Object)
		if err := cmp.Or(r.addWork(r.size/256, stepsPerOperation), r.applyPatch(r.Class, patch, one.object, one.of, one.values)); err != nil {
			return err
		}
	}
	if patch.External == nil || patch.External.GeneratePatchesExtension == "" {
		return nil
	}
	handler, request := patch.External.GeneratePatchesExtension, r.request(patch)
	byUID := map[string]*item{}
	for i, one := range r.items {
		request.Items[i].UID, byUID[strconv.Itoa(i)] = strconv.Itoa(i), one
	}
	response, err := hooks.Ask[hooks.GeneratePatchesResponse](r.ask, hooks.GeneratePatches, handler, r.Cluster.Namespace, request)
	if err != nil {
		return r.withoutSecrets(err)
	}
	for _, change := range response.Items {
		if byUID[change.UID] == nil {
			return fmt.Errorf("extension %s has patched the unknown item %q", handler, hooks.Text(change.UID))
		}
		if err := r.applyExternal(change.Patch, byUID[change.UID].object); err != nil {
			return fmt.Errorf("extension %s: %w", handler, err)
		}
	}
	return nil
}

// applyExternal keeps changes of the spec, labels and annotations only.
func (r *round) applyExternal(patch hooks.Patch, object *unstructured.Unstructured) error {
	result, err := patch.Apply(object)
	if err != nil {
		return err
	}
	spec, isObject := result.Object["spec"].(map[string]any)
	if !isObject && object.Object["spec"] != nil || sizeOf(result.Object) > maxPatchedBytes {
		return fmt.Errorf("the patched %s has no spec, or more than %d bytes", object.GetKind(), maxPatchedBytes)
	}
	// An extension may add secrets of its own.
	before := map[string]bool{}
	eachString(object.Object, func(text string) { before[text] = true })
	eachString(spec, func(text string) {
		if !before[text] {
			r.secrets.texts[text] = true
		}
	})
	if isObject {
		object.Object["spec"] = spec
	}
	object.SetLabels(result.GetLabels())
	object.SetAnnotations(result.GetAnnotations())
	return r.addCopy(result.Object)
}

func (r *round) validate() error {
	for i := range r.Class.Spec.Patches {
		if patch := &r.Class.Spec.Patches[i]; patch.External != nil && patch.External.ValidateTopologyExtension != "" {
			_, err := hooks.Ask[hooks.Response](r.ask, hooks.ValidateTopology, patch.External.ValidateTopologyExtension, r.Cluster.Namespace, r.request(patch))
			if err != nil {
				return patchError(r.Class, patch.Name, r.withoutSecrets(err))
			}
		}
	}
	return nil
}

// withoutSecrets keeps the values that an extension quotes out of conditions, events and logs.
func (r *round) withoutSecrets(err error) error {
	var texts []string
	for _, text := range slices.Sorted(maps.Keys(r.secrets.texts)) {
		texts = append(append(texts, text), hooks.RedactedForms(text, err.Error())...)
	}
	return plan.WithoutTexts(err, texts)
}
