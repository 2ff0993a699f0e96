// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// operation is a request to the store and to a real API server.
type operation struct {
	// verb is create, get, list, update, patch (a JSON patch), merge (a merge patch), apply or delete.
	verb string
	// kind is a key of testKinds. A create without a name lets the server generate one; other verbs
	// without a name use the last generated one.
	kind, name string
	manager    string
	force      bool
	// status selects the subresource.
	status bool
	// complete starts from the valid object of the kind, instead of an empty one.
	complete bool
	// set lists fields as path=JSON, or path= to remove one. For a list it is the label selector.
	set []string
	// test is a test operation of a JSON patch: path=JSON.
	test string
	// uid and version are preconditions: "", right or wrong.
	uid, version string
	// policy is the deletion propagation policy.
	policy string
}

func (o operation) String() string {
	text := o.verb
	if o.status {
		text += " status of"
	}
	text += " " + o.kind + " " + o.name
	for _, part := range []struct {
		shown bool
		text  string
	}{
		{o.manager != "", "by " + o.manager}, {o.force, "force"}, {o.complete, "whole"}, {o.test != "", "test " + o.test},
		{o.uid != "", o.uid + " uid"}, {o.version != "", o.version + " version"}, {o.policy != "", o.policy},
	} {
		if part.shown {
			text += ", " + part.text
		}
	}
	if len(o.set) > 0 {
		text += ": " + strings.Join(o.set, "  ")
	}
	return text
}

// testTarget is a server under test, with the generated values that it has returned so far.
type testTarget struct {
	client.Client
	namespace string
	// seenUIDs are in the order of their first occurrence; latestUIDs are by kind and name.
	seenUIDs   []string
	latestUIDs map[string]string
	// seenVersions are the resource versions of each object, in order.
	seenVersions map[string][]string
	// generatedNames are by kind, in order.
	generatedNames map[string][]string
}

func newTestTarget(c client.Client, namespace string) *testTarget {
	return &testTarget{Client: c, namespace: namespace, latestUIDs: map[string]string{}, seenVersions: map[string][]string{}, generatedNames: map[string][]string{}}
}

// objectOf returns an object with nothing but kind and name.
func (s *testTarget) objectOf(kind, name string) *unstructured.Unstructured {
	of := testKinds[kind]
	object := &unstructured.Unstructured{Object: map[string]any{}}
	object.SetGroupVersionKind(of.kind)
	if name == "" {
		name = "some-none"
		if names := s.generatedNames[kind]; len(names) > 0 {
			name = names[len(names)-1]
		}
	}
	if of.clusterScoped {
		// Cluster-scoped objects of parallel sequences need different names.
		name = s.namespace + "-" + strings.TrimPrefix(name, s.namespace+"-")
	} else {
		object.SetNamespace(s.namespace)
	}
	object.SetName(name)
	return object
}

// requestBody returns the object that an operation sends.
func (s *testTarget) requestBody(o operation, from *unstructured.Unstructured) *unstructured.Unstructured {
	object := from.DeepCopy()
	if o.complete {
		whole := map[string]any{}
		must(utiljson.Unmarshal([]byte(testKinds[o.kind].validObject), &whole))
		maps.Copy(object.Object, whole)
	}
	for _, one := range o.set {
		path, value := s.parseField(one)
		if value == nil {
			unstructured.RemoveNestedField(object.Object, path...)
			continue
		}
		place := object.Object
		for _, step := range path[:len(path)-1] {
			below, ok := place[step].(map[string]any)
			if !ok {
				below = map[string]any{}
				place[step] = below
			}
			place = below
		}
		place[path[len(path)-1]] = value
	}
	if o.uid != "" {
		object.SetUID(s.uidFor(o))
	}
	if o.version != "" {
		object.SetResourceVersion(s.versionFor(o))
	}
	return object
}

// parseField splits path=JSON. $uid(Kind name) in the JSON is replaced by the UID of an object.
func (s *testTarget) parseField(text string) ([]string, any) {
	path, raw, _ := strings.Cut(text, "=")
	if raw == "" {
		return strings.Split(path, "."), nil
	}
	if before, after, ok := strings.Cut(raw, "$uid("); ok {
		of, rest, _ := strings.Cut(after, ")")
		uid := s.latestUIDs[of]
		if uid == "" {
			uid = "nobody"
		}
		raw = before + uid + rest
	}
	var value any
	must(utiljson.Unmarshal([]byte(raw), &value))
	return strings.Split(path, "."), value
}

func must(err error) {
	if err != nil {
		panic(err) // a mistake in the test's constants
	}
}

func (s *testTarget) objectName(o operation) string {
	return o.kind + " " + strings.TrimPrefix(s.objectOf(o.kind, o.name).GetName(), s.namespace+"-")
}

func (s *testTarget) uidFor(o operation) types.UID {
	if uid := s.latestUIDs[s.objectName(o)]; o.uid == "right" && uid != "" {
		return types.UID(uid)
	}
	return "another"
}

func (s *testTarget) versionFor(o operation) string {
	seen := s.seenVersions[s.objectName(o)]
	switch {
	case len(seen) == 0:
		return "1"
	case o.version == "right":
		return seen[len(seen)-1]
	default:
		return seen[max(0, len(seen)-2)]
	}
}

// run sends the request and returns the object in the response.
func (s *testTarget) run(ctx context.Context, o operation) (*unstructured.Unstructured, error) {
	object := s.objectOf(o.kind, o.name)
	switch o.verb {
	case "create":
		if o.name == "" {
			object.SetName("")
			object.SetGenerateName("some-")
			if testKinds[o.kind].clusterScoped {
				object.SetGenerateName(s.namespace + "-some-")
			}
		}
		object = s.requestBody(o, object)
		err := s.Create(ctx, object, client.FieldOwner(o.manager))
		if err == nil && o.name == "" {
			s.generatedNames[o.kind] = append(s.generatedNames[o.kind], object.GetName())
		}
		return object, err
	case "get":
		return object, s.Get(ctx, client.ObjectKeyFromObject(object), object)
	case "update":
		err := s.Get(ctx, client.ObjectKeyFromObject(object), object)
		if err != nil && !apierrors.IsNotFound(err) {
			return object, err
		}
		object.SetResourceVersion("")
		object = s.requestBody(o, object)
		if o.status {
			return object, s.Status().Update(ctx, object, client.FieldOwner(o.manager))
		}
		return object, s.Update(ctx, object, client.FieldOwner(o.manager))
	case "patch", "merge":
		patch := s.patchFor(o)
		if o.status {
			return object, s.Status().Patch(ctx, object, patch, client.FieldOwner(o.manager))
		}
		return object, s.Patch(ctx, object, patch, client.FieldOwner(o.manager))
	case "apply":
		object = s.requestBody(o, object)
		if o.status {
			options := []client.SubResourceApplyOption{client.FieldOwner(o.manager)}
			if o.force {
				options = append(options, client.ForceOwnership)
			}
			return object, s.Status().Apply(ctx, client.ApplyConfigurationFromUnstructured(object), options...)
		}
		options := []client.ApplyOption{client.FieldOwner(o.manager)}
		if o.force {
			options = append(options, client.ForceOwnership)
		}
		return object, s.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), options...)
	case "delete":
		options := []client.DeleteOption{}
		if o.policy != "" {
			options = append(options, client.PropagationPolicy(o.policy))
		}
		required := client.Preconditions{}
		if o.uid != "" {
			uid := s.uidFor(o)
			required.UID = &uid
		}
		if o.version != "" {
			version := s.versionFor(o)
			required.ResourceVersion = &version
		}
		return nil, s.Delete(ctx, object, append(options, required)...)
	}
	return nil, errors.New("unknown verb: " + o.verb)
}

func (s *testTarget) patchFor(o operation) client.Patch {
	if o.verb == "merge" {
		change := map[string]any{}
		for _, one := range o.set {
			path, value := s.parseField(one)
			must(unstructured.SetNestedField(change, value, path...))
		}
		raw, err := json.Marshal(s.requestBody(operation{kind: o.kind, name: o.name, uid: o.uid, version: o.version}, &unstructured.Unstructured{Object: change}))
		must(err)
		return client.RawPatch(types.MergePatchType, raw)
	}
	steps := []map[string]any{}
	step := func(verb, text string) {
		path, value := s.parseField(text)
		if value == nil {
			steps = append(steps, map[string]any{"op": "remove", "path": "/" + strings.Join(path, "/")})
			return
		}
		steps = append(steps, map[string]any{"op": verb, "path": "/" + strings.Join(path, "/"), "value": value})
	}
	if o.test != "" {
		step("test", o.test)
	}
	if o.uid != "" {
		steps = append(steps, map[string]any{"op": "test", "path": "/metadata/uid", "value": s.uidFor(o)})
	}
	if o.version != "" {
		steps = append(steps, map[string]any{"op": "replace", "path": "/metadata/resourceVersion", "value": s.versionFor(o)})
	}
	for _, one := range o.set {
		step("add", one)
	}
	raw, err := json.Marshal(steps)
	must(err)
	return client.RawPatch(types.JSONPatchType, raw)
}

// result returns the error or the object in the response, and the object that is stored afterwards.
func (s *testTarget) result(ctx context.Context, o operation) map[string]any {
	if o.verb == "list" {
		return s.list(ctx, o)
	}
	object, err := s.run(ctx, o)
	shown := map[string]any{"refused": errorText(err)}
	if err == nil && object != nil {
		shown["answered"] = s.comparable(o.kind, object)
	}
	existing := s.objectOf(o.kind, o.name)
	switch err := s.Get(ctx, client.ObjectKeyFromObject(existing), existing); {
	case err == nil:
		shown["stored"] = s.comparable(o.kind, existing)
		if reflect.DeepEqual(shown["stored"], shown["answered"]) {
			shown["stored"] = "the same"
		}
	case existing.GetName() != "":
		shown["stored"] = errorText(err)
	}
	return shown
}

// listOptions select the objects that belong to a sequence.
func (s *testTarget) listOptions(kind string) *client.ListOptions {
	if testKinds[kind].clusterScoped {
		return &client.ListOptions{}
	}
	return &client.ListOptions{Namespace: s.namespace}
}

func errorText(err error) string {
	var status apierrors.APIStatus
	switch {
	case err == nil:
		return ""
	case errors.As(err, &status):
		return fmt.Sprintf("%d %s", status.Status().Code, status.Status().Reason)
	default:
		return err.Error()
	}
}

func (s *testTarget) list(ctx context.Context, o operation) map[string]any {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(testKinds[o.kind].kind)
	selector, err := labels.Parse(strings.Join(o.set, ","))
	must(err)
	options := s.listOptions(o.kind)
	options.LabelSelector = selector
	err = s.List(ctx, list, options)
	result := map[string]any{"refused": errorText(err)}
	result["sorted"] = slices.IsSortedFunc(list.Items, func(a, b unstructured.Unstructured) int { return strings.Compare(a.GetName(), b.GetName()) })
	var items []map[string]any
	for i := range list.Items {
		if !testKinds[o.kind].clusterScoped || strings.HasPrefix(list.Items[i].GetName(), s.namespace+"-") {
			items = append(items, s.comparable(o.kind, &list.Items[i]))
		}
	}
	// Generated names sort differently on each side.
	slices.SortFunc(items, func(a, b map[string]any) int { return strings.Compare(nameOf(a), nameOf(b)) })
	result["items"] = items
	return result
}

func nameOf(result map[string]any) string {
	name, _, _ := unstructured.NestedString(result, "metadata", "name")
	return name
}

// comparable replaces the values that differ between two servers: UIDs, versions and generated names by
// their order, times by a constant.
func (s *testTarget) comparable(kind string, object *unstructured.Unstructured) map[string]any {
	object = object.DeepCopy()
	key := kind + " " + strings.TrimPrefix(object.GetName(), s.namespace+"-")
	if uid := string(object.GetUID()); uid != "" {
		s.latestUIDs[key] = uid
		if !slices.Contains(s.seenUIDs, uid) {
			s.seenUIDs = append(s.seenUIDs, uid)
		}
	}
	version := object.GetResourceVersion()
	if !slices.Contains(s.seenVersions[key], version) {
		s.seenVersions[key] = append(s.seenVersions[key], version)
	}
	metadata, _ := object.Object["metadata"].(map[string]any)
	metadata["resourceVersion"] = fmt.Sprintf("number %d", 1+slices.Index(s.seenVersions[key], version))
	for _, field := range []string{"creationTimestamp", "deletionTimestamp"} {
		if metadata[field] != nil {
			metadata[field] = "a time"
		}
	}
	managers, _ := metadata["managedFields"].([]any)
	for _, one := range managers {
		if entry, ok := one.(map[string]any); ok && entry["time"] != nil {
			entry["time"] = "a time"
		}
	}
	slices.SortFunc(managers, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	raw, err := json.Marshal(object.Object)
	must(err)
	text := string(raw)
	for i, uid := range s.seenUIDs {
		text = strings.ReplaceAll(text, uid, fmt.Sprintf("uid %d", i+1))
	}
	for i, name := range s.generatedNames[kind] {
		text = strings.ReplaceAll(text, `"`+name+`"`, fmt.Sprintf(`"generated %d"`, i+1))
	}
	text = strings.ReplaceAll(text, s.namespace, "ns")
	result := map[string]any{}
	must(utiljson.Unmarshal([]byte(text), &result))
	return result
}
