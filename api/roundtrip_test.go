// SPDX-License-Identifier: Apache-2.0

// Package api_test verifies the wire format of the types. It has tests only.
package api_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	ipamv1 "github.com/slipway-project/slipway/api/ipam/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
)

func scheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		helmv1.AddToScheme,
		clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme, ipamv1.AddToScheme,
		hostsv1.AddToScheme, etcdv1.AddToScheme, runtimev1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, storagev1.AddToScheme,
	} {
		if err := add(s); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// fill sets every field below a value to a non-zero value: lists get two elements, maps one. Types that contain themselves
// are filled twice, so parents are the types of the structs around the value.
func fill(value reflect.Value, next *int, parents ...reflect.Type) {
	*next++
	switch special := value.Addr().Interface().(type) {
	case *metav1.TypeMeta:
		return
	case *metav1.ObjectMeta:
		special.Name, special.Labels = fmt.Sprintf("name-%d", *next), map[string]string{"number": fmt.Sprint(*next)}
		return
	case *metav1.ListMeta:
		special.ResourceVersion = fmt.Sprint(*next)
		return
	case *metav1.Time:
		*special = metav1.Unix(int64(*next), 0)
		return
	case *intstr.IntOrString:
		*special = intstr.FromString(fmt.Sprintf("%d%%", *next))
		return
	case *resource.Quantity:
		*special = *resource.NewQuantity(int64(*next), resource.DecimalSI)
		return
	case *clusterv1.JSON:
		special.Raw = []byte(`{"a":[1,"two",null]}`)
		return
	case *clusterv1.VariableSchema:
		// A schema is either decoded or malformed.
		fill(reflect.ValueOf(&special.OpenAPIV3Schema).Elem(), next, parents...)
		return
	case *bootstrapv1.BootstrapTokenString:
		special.ID, special.Secret = "abcdef", "0123456789abcdef"
		return
	}
	switch value.Kind() {
	case reflect.Struct:
		if first := slices.Index(parents, value.Type()); first >= 0 && slices.Contains(parents[first+1:], value.Type()) {
			return
		}
		parents = append(slices.Clip(parents), value.Type())
		for i := range value.NumField() {
			if value.Type().Field(i).IsExported() {
				fill(value.Field(i), next, parents...)
			}
		}
	case reflect.Pointer:
		value.Set(reflect.New(value.Type().Elem()))
		fill(value.Elem(), next, parents...)
	case reflect.Slice:
		value.Set(reflect.MakeSlice(value.Type(), 2, 2))
		for i := range 2 {
			fill(value.Index(i), next, parents...)
		}
	case reflect.Map:
		key, element := reflect.New(value.Type().Key()).Elem(), reflect.New(value.Type().Elem()).Elem()
		fill(key, next, parents...)
		fill(element, next, parents...)
		value.Set(reflect.MakeMap(value.Type()))
		value.SetMapIndex(key, element)
	case reflect.String:
		value.SetString(fmt.Sprintf("text-%d", *next))
	case reflect.Bool:
		value.SetBool(true)
	case reflect.Uint8:
		value.SetUint(uint64(*next % 200))
	case reflect.Int32, reflect.Int64:
		value.SetInt(int64(*next))
	default:
		panic(fmt.Sprintf("no way to fill a %s", value.Type()))
	}
}

// TestRoundTrip verifies for every kind that encoding loses nothing, that copies are deep, and that an empty object has
// a short encoding.
func TestRoundTrip(t *testing.T) {
	s := scheme(t)
	kinds := 0
	for kind := range s.AllKnownTypes() {
		if strings.HasSuffix(kind.Kind, "Options") || kind.Kind == "WatchEvent" || kind.Version != "v1beta2" && kind.Version != "v1alpha1" {
			continue
		}
		kinds++
		t.Run(kind.Kind, func(t *testing.T) {
			original, read := newOf(t, s, kind), newOf(t, s, kind)
			next := 0
			fill(reflect.ValueOf(original).Elem(), &next)
			text, err := json.Marshal(original)
			if err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal(text, read); err != nil {
				t.Fatal(err)
			}
			if !equality.Semantic.DeepEqual(original, read) {
				again, _ := json.Marshal(read)
				t.Errorf("decoding loses data: %s", firstDifference(string(text), string(again)))
			}
			duplicate := original.DeepCopyObject()
			fill(reflect.ValueOf(original).Elem(), &next)
			if !equality.Semantic.DeepEqual(duplicate, read) {
				t.Error("changing the original changed the copy")
			}
			empty, err := json.Marshal(newOf(t, s, kind))
			if err != nil || len(empty) > 120 || strings.Contains(string(empty), "conditions") {
				t.Errorf("an empty object is encoded as %s (%v)", empty, err)
			}
		})
	}
	if kinds != 82 {
		t.Errorf("%d kinds and lists are registered, want 82", kinds)
	}
}

func newOf(t *testing.T, s *runtime.Scheme, kind schema.GroupVersionKind) runtime.Object {
	t.Helper()
	object, err := s.New(kind)
	if err != nil {
		t.Fatal(err)
	}
	return object
}

// firstDifference returns the surroundings of the first difference between two texts.
func firstDifference(a, b string) string {
	at := 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	around := func(text string) string { return text[max(0, at-60):min(len(text), at+60)] }
	return fmt.Sprintf("...%s... became ...%s...", around(a), around(b))
}

// conditioned is implemented by all kinds with conditions.
type conditioned interface {
	GetConditions() []metav1.Condition
	SetConditions(conditions []metav1.Condition)
}

func TestConditions(t *testing.T) {
	for _, object := range []conditioned{
		&clusterv1.Cluster{}, &clusterv1.Machine{}, &clusterv1.MachineSet{}, &clusterv1.MachineDeployment{},
		&clusterv1.MachinePool{}, &infrav1.DevMachinePool{}, &infrav1.DockerMachinePool{},
		&bootstrapv1.KubeadmConfig{}, &controlplanev1.KubeadmControlPlane{}, &addonsv1.ClusterResourceSet{},
		&infrav1.DockerCluster{}, &infrav1.DockerMachine{}, &hostsv1.Host{}, &hostsv1.HostCluster{}, &hostsv1.HostMachine{},
	} {
		object.SetConditions([]metav1.Condition{{Type: clusterv1.ReadyCondition}})
		if got := object.GetConditions(); len(got) != 1 || got[0].Type != "Ready" {
			t.Errorf("%T: conditions are %v", object, got)
		}
	}
}

// TestConditionNames verifies that the constant of a condition type or reason is named after its value, followed by
// Condition or Reason.
func TestConditionNames(t *testing.T) {
	files, err := filepath.Glob("*/v1beta2/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("find files: %v, %v", files, err)
	}
	files = append(files, "hosts/v1alpha1/names.go")
	seen := 0
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(node ast.Node) bool {
			spec, ok := node.(*ast.ValueSpec)
			if !ok || spec.Type != nil || len(spec.Values) != 1 {
				return true
			}
			literal, ok := spec.Values[0].(*ast.BasicLit)
			name := spec.Names[0].Name
			if !ok || !strings.HasSuffix(name, "Condition") && !strings.HasSuffix(name, "Reason") {
				return true
			}
			seen++
			value, err := strconv.Unquote(literal.Value)
			if err != nil || name != value+"Condition" && name != value+"Reason" {
				t.Errorf("%s: constant %s has the value %s", file, name, literal.Value)
			}
			return true
		})
	}
	if seen < 100 {
		t.Errorf("found only %d constants", seen)
	}
}

func TestBootstrapToken(t *testing.T) {
	for text, want := range map[string]string{
		`"abcdef.0123456789abcdef"`: "",
		`""`:                        "",
		`"abcdef"`:                  "parse bootstrap token: want six",
		`"ABCDEF.0123456789abcdef"`: "parse bootstrap token: want six",
		`5`:                         "parse bootstrap token",
	} {
		var token bootstrapv1.BootstrapTokenString
		err := json.Unmarshal([]byte(text), &token)
		if want == "" {
			if again, _ := json.Marshal(token); err != nil || string(again) != text {
				t.Errorf("%s: decoded and encoded again as %s: %v", text, again, err)
			}
		} else if err == nil || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: want an error with %q, got %v", text, want, err)
		} else if strings.Contains(fmt.Sprint(err), "0123456789") {
			t.Errorf("%s: the error repeats the token: %v", text, err)
		}
	}
}
