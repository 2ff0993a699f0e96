// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
)

var partComment = regexp.MustCompile(`^# Part of an? (\w+)(?:: ([\w.\[\]]+))?`)

// kinds are the CRDs of Slipway.
type kinds []*apiextensionsv1.CustomResourceDefinition

func (k kinds) checkBlock(block Block) error {
	if block.File() == "registries.yaml" {
		// registries.Parse would also need the certificates that the file names.
		decoder := yamlv3.NewDecoder(strings.NewReader(block.Text))
		decoder.KnownFields(true)
		return decoder.Decode(&registries.File{})
	}
	var errs []error
	for document := range strings.SplitSeq(block.Text, "\n---\n") {
		errs = append(errs, k.checkDocument(document, block.File() != ""))
	}
	return errors.Join(errs...)
}

func (k kinds) checkDocument(document string, isFile bool) error {
	var value any
	text, err := yaml.YAMLToJSONStrict([]byte(document))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &value); err != nil {
		return err
	}
	fields, _ := value.(map[string]any)
	switch part := partComment.FindStringSubmatch(document); {
	case part != nil:
		return k.checkPart(part[1], part[2], value)
	case fields["apiVersion"] != nil && fields["kind"] != nil:
		return k.checkObject(&unstructured.Unstructured{Object: fields})
	case isFile && fields["metadata"] == nil && fields["spec"] == nil:
		return nil
	}
	return errors.New(`no whole object: start it with "# Part of a KIND: PATH" or "# NAME.yaml"`)
}

// find returns a CRD with one version, by default the stored one.
func (k kinds) find(kind, version string) *apiextensionsv1.CustomResourceDefinition {
	for _, crd := range k {
		for i, each := range crd.Spec.Versions {
			if crd.Spec.Names.Kind == kind && (each.Name == version || version == "" && each.Storage) {
				found := *crd
				found.Spec.Versions = crd.Spec.Versions[i : i+1]
				return &found
			}
		}
	}
	return nil
}

func (k kinds) checkObject(object *unstructured.Unstructured) error {
	kind := object.GroupVersionKind()
	if scheme.Scheme.IsGroupRegistered(kind.Group) {
		return checkBuiltIn(kind, object.Object)
	}
	crd := k.find(kind.Kind, kind.Version)
	if crd == nil || crd.Spec.Group != kind.Group {
		// Other providers share the group of infrastructure.
		ours := func(crd *apiextensionsv1.CustomResourceDefinition) bool {
			return crd.Spec.Names.Kind == kind.Kind || crd.Spec.Group == kind.Group && !strings.HasPrefix(kind.Kind, "AWS")
		}
		if slices.ContainsFunc(k, ours) {
			return fmt.Errorf("%s has no kind %s", object.GetAPIVersion(), kind.Kind)
		}
		return nil
	}
	if err := checkFields(crd, object.Object); err != nil {
		return err
	}
	compiled, err := rules.New(kinds{crd})
	if err != nil {
		return err
	}
	return compiled.Validate(nil, object, "")
}

func checkBuiltIn(kind schema.GroupVersionKind, fields map[string]any) error {
	typed, err := scheme.Scheme.New(kind)
	if err != nil {
		return err
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(fields, typed, true)
}

// checkPart omits the CEL rules, which may read fields that the page does not show.
func (k kinds) checkPart(kind, path string, value any) error {
	for _, step := range slices.Backward(strings.Fields(strings.ReplaceAll(path, ".", " "))) {
		name, isEntry := strings.CutSuffix(step, "[]")
		if isEntry {
			value = []any{value}
		}
		value = map[string]any{name: value}
	}
	fields, ok := value.(map[string]any)
	if !ok {
		return errors.New("a list needs its path")
	}
	if crd := k.find(kind, ""); crd != nil {
		return checkFields(crd, fields)
	}
	for known := range scheme.Scheme.AllKnownTypes() {
		if known.Kind == kind && known.Version == "v1" {
			return checkBuiltIn(known, fields)
		}
	}
	return fmt.Errorf("there is no kind %s", kind)
}

// checkFields sets the defaults, and reports unknown fields and invalid values, but no missing field.
func checkFields(crd *apiextensionsv1.CustomResourceDefinition, fields map[string]any) error {
	written, internal := crd.Spec.Versions[0].Schema.OpenAPIV3Schema, &apiextensions.JSONSchemaProps{}
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(written, internal, nil); err != nil {
		return err
	}
	structural, structuralErr := structuralschema.NewStructural(internal)
	validator, _, validatorErr := validation.NewSchemaValidator(internal)
	_, _, unknown, metadataErr := objectmeta.GetObjectMetaWithOptions(fields, objectmeta.ObjectMetaOptions{ReturnUnknownFieldPaths: true})
	if err := errors.Join(structuralErr, validatorErr, metadataErr); err != nil {
		return err
	}
	unknown = append(unknown, pruning.PruneWithOptions(fields, structural, true, structuralschema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})...)
	if len(unknown) > 0 {
		return fmt.Errorf("%s has no field %s", crd.Spec.Names.Kind, strings.Join(unknown, ", "))
	}
	defaulting.Default(fields, structural)
	return validation.ValidateCustomResource(nil, fields, validator).Filter(field.NewErrorTypeMatcher(field.ErrorTypeRequired)).ToAggregate()
}

func TestYAMLBlocks(t *testing.T) {
	crds, err := deploy.CRDs()
	must(t, err)
	checked := 0
	for name, page := range pages(t) {
		blocks, _ := Parse(page)
		for _, block := range blocks {
			if block.Language != "yaml" && block.Language != "yml" && !strings.HasPrefix(block.Text, "apiVersion:") {
				continue
			}
			checked++
			if err := kinds(crds).checkBlock(block); err != nil {
				t.Errorf("%s:%d: %v", name, block.Line, err)
			}
		}
	}
	if checked == 0 {
		t.Error("the manual has no YAML")
	}
}

func TestMistakesInYAML(t *testing.T) {
	crds, err := deploy.CRDs()
	must(t, err)
	const plane = "apiVersion: controlplane.cluster.x-k8s.io/v1beta2\nkind: KubeadmControlPlane\nmetadata: {name: a}\n" +
		"spec: {replicas: 3, version: v1.30.0, machineTemplate: {spec: {infrastructureRef: {apiGroup: a.io, kind: ATemplate, name: a}}}}"
	with := func(from, to string) string { return strings.Replace(plane, from, to, 1) }
	for _, test := range [][2]string{
		{plane, ""},
		{plane + "\n---\n" + with("replicas", "replica"), "no field spec.replica"},
		{with("replicas: 3", "replicas: 2"), "etcd"}, // a CEL rule
		{with("version: v1.30.0,", ""), "spec.version: Required"},
		{with("{name: a}", "{name: a, label: {}}"), "metadata.label"},
		{with("v1beta2", "v2"), "has no kind"},
		{with("controlplane.", "control."), "has no kind"},
		{with("Kubeadm", "Kube"), "has no kind"},
		{plane + "\nspec: {}", "already set"},
		{"apiVersion: v1\nkind: ConfigMap\ndate: {}", "date"},
		{"spec: {}", "no whole object"},
		{"# cluster.yaml\nspec: {}", "no whole object"},
		{"# registries.yaml\nmirror: {}", "mirror"},
		{"# Part of a Cluster: spec.topology.workers.machineDeployments[]\nreplicas: 2", ""},
		{"# Part of a Cluster: spec\npaused: 1", "boolean"},
		{"# Part of a Cluster\npaused: true", "no field paused"},
		{"# Part of a Deployment: spec\nreplica: 1", "replica"},
		{"# Part of a Clutter\nspec: {}", "no kind"},
	} {
		expectError(t, test[0], kinds(crds).checkBlock(Block{Text: test[0]}), test[1])
	}
}
