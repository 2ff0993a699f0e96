// SPDX-License-Identifier: Apache-2.0

package keys

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	// OwnPattern matches the keys of Slipway's domain. Below v1beta2.slipway.dev are the names of fields.
	OwnPattern = `^([a-z]+\.)?slipway\.dev/`
	// IsLabel follows the name of an annotation that a user has set as a label.
	IsLabel = " is set as a label; make it an annotation"
	// Policy is the name of the admission policy that warns of the same mistakes.
	Policy = "slipway-setting-warnings"
	// similarDomain allows one wrong, missing or extra letter, and two swapped ones.
	similarDomain = `(?i)^[^/]*(slip.{0,5}(dev|way)|[slip]{2}.?.?way|sliwpay)[^/]*/?`
)

// Kinds are the ones on which users set annotations. Other objects inherit some without effect.
var Kinds = []string{
	"Cluster", "ClusterClass", "KubeadmControlPlane", "MachineDeployment", "MachinePool", "MachineHealthCheck",
	"HelmChartProxy", "HelmReleaseProxy", "MaintenancePolicy", "Host",
}

// SimilarPattern matches the key and its misspellings: one slip leaves a half of the name intact. It is a regular expression, so that
// the API server and the controllers agree.
func (k Key) SimilarPattern() string {
	_, name, _ := strings.Cut(k.Name, "/")
	half, slack := (len(name)-1)/2, 1+len(name)/8
	rest := fmt.Sprintf(".{%d,%d}", len(name)-half-slack, len(name)-half+slack)
	return similarDomain + "(" + name[:half] + rest + "|" + rest + name[len(name)-half:] + ")$"
}

var (
	hasSimilarDomain = regexp.MustCompile(similarDomain).MatchString

	isOwn   = regexp.MustCompile(OwnPattern).MatchString
	similar = sync.OnceValue(func() map[string]*regexp.Regexp {
		all := map[string]*regexp.Regexp{}
		for _, key := range Annotations {
			if key.Role != Record {
				all[key.Name] = regexp.MustCompile(key.SimilarPattern())
			}
		}
		return all
	})
)

// isUnknown is quick for Kubernetes' keys, because controllers read settings in each reconcile.
func isUnknown(written string) bool {
	return !strings.Contains(written, "k8s.io/") && !strings.Contains(written, "kubernetes.io/") && byName[written].Name == ""
}

func resembles(written, name string) bool {
	return isUnknown(written) && similar()[name] != nil && similar()[name].MatchString(written)
}

// MayHaveMistakes is false if Read finds no misspelling and no label in place of any annotation.
func MayHaveMistakes(object metav1.Object) bool {
	for written := range object.GetAnnotations() {
		if isUnknown(written) && hasSimilarDomain(written) {
			return true
		}
	}
	for written := range object.GetLabels() {
		if strings.HasPrefix(written, "slipway.dev/") && byName[written].Role == Setting {
			return true
		}
	}
	return false
}

// Misspellings returns the unknown annotations of an object that resemble a setting or a request.
func Misspellings(object metav1.Object, name string) (found []string) {
	for written := range object.GetAnnotations() {
		if resembles(written, name) {
			found = append(found, written)
		}
	}
	slices.Sort(found)
	return found
}

func unknown(written string, meant []string) error {
	if len(meant) == 0 {
		return fmt.Errorf("the annotation %q is unknown; see docs/reference/names.md", written)
	}
	return fmt.Errorf("the annotation %q is unknown; did you mean %s?", written, strings.Join(meant, " or "))
}

// Mistakes describes the annotations of an object that Slipway does not understand.
func Mistakes(kind string, object metav1.Object) (found []string) {
	for written, value := range object.GetAnnotations() {
		if err := mistake(kind, written, value); err != nil {
			found = append(found, err.Error())
		}
	}
	for written := range object.GetLabels() {
		if byName[written].Role == Setting {
			found = append(found, written+IsLabel)
		}
	}
	slices.Sort(found)
	return found
}

func mistake(kind, written, value string) error {
	switch key, known := byName[written]; {
	case known && key.Role != Record && !key.IsOn(kind) && slices.Contains(Kinds, kind):
		return fmt.Errorf("the annotation %s has no effect here; it is for: %s", written, key.On)
	case known:
		return key.check(value)
	}
	var meant []string
	for _, key := range Annotations {
		if key.Role != Record && resembles(written, key.Name) {
			meant = append(meant, key.Name)
		}
	}
	if len(meant) > 0 || isOwn(written) {
		return unknown(written, meant)
	}
	return nil
}

// MistakesIn also checks the metadata in a spec, which a class or a template passes to other objects.
func MistakesIn(object *unstructured.Unstructured) []string {
	found := Mistakes(object.GetKind(), object)
	var walk func(any)
	walk = func(value any) {
		switch value := value.(type) {
		case map[string]any:
			found = append(found, Mistakes("", &unstructured.Unstructured{Object: value})...)
			for _, inner := range value {
				walk(inner)
			}
		case []any:
			for _, inner := range value {
				walk(inner)
			}
		}
	}
	walk(object.Object["spec"])
	slices.Sort(found)
	return slices.Compact(found)
}
