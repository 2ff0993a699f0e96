// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The aspects in which the sides can differ.
const (
	aspectRefusal     = "refusal"
	aspectObject      = "object"
	aspectReplacement = "replacement"
	// aspectKeptDefault is a default that only Slipway has restored. All later objects of the case may differ because of it.
	aspectKeptDefault = "kept default"
	// aspectError is a side that does not settle, or a failure of the servers.
	aspectError = "error"
)

// difference is one difference after one edit.
type difference struct {
	seed   int
	edit   string
	aspect string
	// role names the object without the name of its group, such as "MachineDeployment bootstrap". path is its field.
	role, path string
	// upstream and slipway are the JSON values of the field, the messages of a refusal, or the causes of a replacement.
	// Empty means absent, accepted, or not replaced.
	upstream, slipway string
	// inputs are the objects after the edit.
	inputs inputs
}

var (
	groupName = regexp.MustCompile(`\[[^]]*\]`)
	listIndex = regexp.MustCompile(`/[0-9]+\b`)
)

// kind is equal for differences that probably have one cause.
func (d difference) kind() string {
	where := "both, with different values"
	switch {
	case d.slipway == "":
		where = "upstream only"
	case d.upstream == "":
		where = "Slipway only"
	}
	if d.aspect == aspectObject {
		return fmt.Sprintf("%s %s %s: %s", d.aspect, d.role, listIndex.ReplaceAllString(d.path, "/*"), where)
	}
	return strings.Join(strings.Fields(fmt.Sprintf("%s %s by %q: %s", d.aspect, d.role, d.edit, where)), " ")
}

func (d difference) String() string {
	shorten := func(text string) string {
		return fmt.Sprintf("%.600s", cmp.Or(strings.Join(strings.Fields(text), " "), "-"))
	}
	version := "v1beta2"
	if d.inputs.V1Beta1 {
		version = "v1beta1"
	}
	return fmt.Sprintf("%s\n    seed %d, edit %q in %s\n    upstream: %s\n    Slipway:  %s", d.kind(), d.seed, d.edit, version, shorten(d.upstream), shorten(d.slipway))
}

func compareObjects(theirs, ours state) (found []difference) {
	a, b := theirs.normalized(), ours.normalized()
	for _, role := range keysOfBoth(a, b) {
		compareValues("", present(a, role), present(b, role), func(path, upstream, slipway string) {
			found = append(found, difference{aspect: aspectObject, role: groupName.ReplaceAllString(role, ""), path: path, upstream: upstream, slipway: slipway})
		})
	}
	return found
}

func compareReplacements(theirs, ours map[string]string) (found []difference) {
	for _, role := range keysOfBoth(theirs, ours) {
		if theirs[role] != ours[role] {
			found = append(found, difference{aspect: aspectReplacement, role: groupName.ReplaceAllString(role, ""), upstream: theirs[role], slipway: ours[role]})
		}
	}
	return found
}

// absent is the value of a missing field, which differs from null.
type absent struct{}

func present[T any](fields map[string]T, key string) any {
	if value, found := fields[key]; found {
		return value
	}
	return absent{}
}

func keysOfBoth[T any](a, b map[string]T) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(sortedKeys(a), maps.Keys(b)))))
}

// compareValues reports the innermost fields that differ.
func compareValues(path string, a, b any, report func(path, a, b string)) {
	fieldsA, isObjectA := a.(object)
	fieldsB, isObjectB := b.(object)
	listA, _ := a.([]any)
	listB, _ := b.([]any)
	// One more label is the same difference with and without other labels.
	isMap := strings.HasSuffix(path, "/labels") || strings.HasSuffix(path, "/annotations") || path == "/spec/topology/variables"
	switch {
	case isObjectA && isObjectB, isMap && len(fieldsA)+len(fieldsB) > 0:
		for _, key := range keysOfBoth(fieldsA, fieldsB) {
			compareValues(path+"/"+key, present(fieldsA, key), present(fieldsB, key), report)
		}
	case len(listA) > 0 && len(listA) == len(listB):
		for i := range listA {
			compareValues(fmt.Sprint(path, "/", i), listA[i], listB[i], report)
		}
	case printed(a) != printed(b) && !sameName(a, b):
		report(path, printed(a), printed(b))
	}
}

func printed(value any) string {
	if _, missing := value.(absent); missing {
		return ""
	}
	return toJSON(value)
}

// summarize returns one text for each kind, with its seeds and the example of the smallest one.
func summarize(all []difference) (texts []string) {
	first, seeds := map[string]difference{}, map[string]map[int]bool{}
	for _, d := range all {
		kind := d.kind()
		if seeds[kind] == nil {
			first[kind], seeds[kind] = d, map[int]bool{}
		}
		if seeds[kind][d.seed] = true; d.seed < first[kind].seed {
			first[kind] = d
		}
	}
	for _, kind := range sortedKeys(first) {
		texts = append(texts, fmt.Sprintf("%s\n    all seeds: %v", first[kind], slices.Sorted(maps.Keys(seeds[kind]))))
	}
	return texts
}
