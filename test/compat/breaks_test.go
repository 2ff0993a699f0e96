// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"go/ast"
	"go/parser"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/slipway-project/slipway/deploy"
)

// These tests plant breaking and compatible changes and compare the reported breaks.

func compare(t *testing.T, broken func(recorded, present map[string]string) ([]string, error), was, is []fact) []string {
	t.Helper()
	recorded, err := bySubject(was)
	if err != nil {
		t.Fatal(err)
	}
	present, err := bySubject(is)
	if err != nil {
		t.Fatal(err)
	}
	found, err := broken(recorded, present)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("reported breaks (-want +got):\n%s", diff)
	}
}

// written returns a program with one package.
func written(t *testing.T, path, text string) *source {
	t.Helper()
	s := newSource()
	s.exports = mustLoad(t).exports
	file, err := parser.ParseFile(s.set, "written.go", text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.check(path, []*ast.File{file}); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestBreaksOfGo(t *testing.T) {
	t.Parallel()
	const path = apiModule + "/toys/v1"
	was := written(t, path, `package v1
		const Red, Blue = "red", "blue"
		type Toy struct { Name string `+"`json:\"name\"`"+`; Size int; hidden int }
		func (t *Toy) Play(times int) error { return nil }
		func (t Toy) Show() {}
		type Player interface { Play(int) error }
		func New(name string) *Toy { return nil }
		func Same(one int) {}`)
	is := written(t, path, `package v1
		const Red, Green = "crimson", "green"
		type Toy struct { Name string `+"`json:\"title\"`"+`; Size int64; Parts []string }
		func (t *Toy) Play(times int) error { return nil }
		func (t *Toy) Show() {}
		type Player interface { Play(int) error; Stop() }
		func New(name string, size int) *Toy { return nil }
		func Same(other int) {}`)
	expect(t, compare(t, equal, goFacts(was), goFacts(is)),
		`toys/v1.Blue: const untyped string = "blue" is gone`,
		"toys/v1.New: was func(string) *toys/v1.Toy, is func(string, int) *toys/v1.Toy",
		"toys/v1.Player: was type interface{Play(int) error}, is type interface{Play(int) error; Stop()}",
		`toys/v1.Red: was const untyped string = "red", is const untyped string = "crimson"`,
		"toys/v1.Toy is comparable is gone",
		"toys/v1.Toy.Name: was string as name, is string as title",
		"toys/v1.Toy.Show(): was func(), is func() of the pointer",
		"toys/v1.Toy.Size: was int, is int64",
	)
}

func TestBreaksOfNames(t *testing.T) {
	t.Parallel()
	const before = `package toys
		import (
			"os"
			metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
			"sigs.k8s.io/controller-runtime/pkg/client"
		)
		const variable, label = "TOYS_HOME", "toys.slipway.dev/colour"
		type reasons struct { yes, no string }
		func make(kind, reason string) metav1.Condition { return metav1.Condition{Type: kind, Reason: reason} }
		func choose(ready bool, from reasons) (string, string) {
			if ready { return from.yes, "AllIsWell" }
			return from.no, "NotAtAll"
		}
		func Status(ready bool) metav1.Condition {
			reason, _ := choose(ready, reasons{"Ready", "NotReady"})
			return make("Playable", reason)
		}
		func manager(parts ...string) string { all := ""; for _, part := range parts { all += part }; return all }
		func Owner(part string) client.FieldOwner { return client.FieldOwner(manager("toys", part)) }
		var _ = Owner("colour")
		func read(name string) string { return os.Getenv(name) }
		var _ = read(variable)`
	facts := func(text string) []fact {
		o := newOrigins(written(t, program+"/toys", text))
		return slices.Concat(o.qualifiedNames(), o.conditionFacts(), o.managerFacts(), o.variableFacts())
	}
	if diff := cmp.Diff(`condition Playable
environment variable TOYS_HOME
field manager of colour
field manager of toys
name toys.slipway.dev/colour
reason NotReady
reason Ready
`, formatFacts(facts(before))); diff != "" {
		t.Errorf("-wanted +found:\n%s", diff)
	}
	renamed := strings.NewReplacer("reasons", "words", "choose", "pick", "manager(", "join(", "variable", "place", "make(", "state(").Replace(before)
	expect(t, compare(t, equal, facts(before), facts(renamed)))
	after := strings.NewReplacer(`"NotReady"`, `"Unready"`, `"Playable"`, `"Ready"`, `Owner("colour")`, `Owner("color")`, "TOYS_HOME", "TOY_HOME", "dev/colour", "dev/color").Replace(before)
	expect(t, compare(t, equal, facts(before), facts(after)),
		"condition Playable is gone", "environment variable TOYS_HOME is gone", "field manager of colour is gone",
		"name toys.slipway.dev/colour is gone", "reason NotReady is gone")
}

func TestBreaksOfCommands(t *testing.T) {
	tree := func(change func(play *cobra.Command)) []fact {
		top := &cobra.Command{Use: "toys"}
		play := &cobra.Command{Use: "play NAME", Aliases: []string{"use"}, Args: cobra.MaximumNArgs(1), Run: func(*cobra.Command, []string) {}}
		top.AddCommand(play)
		change(play)
		return commandFacts(top, nil)
	}
	was := tree(func(play *cobra.Command) {
		play.Flags().IntP("times", "t", 1, "")
		play.Flags().String("with", "", "")
		play.Flags().String("to", "v1.37.1", "")
	})
	is := tree(func(play *cobra.Command) {
		play.Aliases, play.Args = nil, cobra.ExactArgs(1)
		play.Flags().Int("times", 2, "")
		play.Flags().String("to", "v1.38.0", "")
		play.Flags().Bool("again", false, "")
	})
	expect(t, compare(t, equal, was, is),
		`toys play --times: was int, default "1", is int, default "2"`,
		`toys play --with: string, default "" is gone`,
		"toys play -t: --times is gone",
		"toys play is also use is gone",
		"toys play takes no argument is gone",
	)
}

// machineSets returns the CRD of a kind with many forms of fields, after a change.
func machineSets(t *testing.T, change func(spec map[string]schema)) []fact {
	t.Helper()
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(definitions, func(one *definition) bool { return one.Spec.Names.Kind == "MachineSet" })
	change(definitions[at].Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"].Properties)
	return schemaFacts(definitions[at])
}

func TestBreaksOfSchemas(t *testing.T) {
	t.Parallel()
	number := func(value float64) *float64 { return &value }
	length := func(value int64) *int64 { return &value }
	toy := func(of schema) func(map[string]schema) {
		return func(spec map[string]schema) { spec["toy"] = of }
	}
	const at = "machinesets.cluster.x-k8s.io v1beta2.spec.toy: "
	words := func(all ...string) (values []apiextensionsv1.JSON) {
		for _, word := range all {
			values = append(values, apiextensionsv1.JSON{Raw: []byte(`"` + word + `"`)})
		}
		return values
	}
	for name, one := range map[string]struct {
		was, is schema
		want    []string
	}{
		"other type":        {schema{Type: "string"}, schema{Type: "integer"}, []string{at + `type was "string", is "integer"`}},
		"smaller maximum":   {schema{Maximum: number(9)}, schema{Maximum: number(7)}, []string{at + "maximum was 9, is 7"}},
		"new maximum":       {schema{}, schema{Maximum: number(7)}, []string{at + "new maximum 7"}},
		"greater minimum":   {schema{Minimum: number(0)}, schema{Minimum: number(1)}, []string{at + "minimum was 0, is 1"}},
		"shorter":           {schema{MaxLength: length(9)}, schema{MaxLength: length(8)}, []string{at + "maxLength was 9, is 8"}},
		"not empty":         {schema{}, schema{MinLength: length(1)}, []string{at + "minLength was 0, is 1"}},
		"new pattern":       {schema{Pattern: "^a*$"}, schema{Pattern: "^a+$"}, []string{at + `pattern was "^a*$", is "^a+$"`}},
		"narrower words":    {schema{Enum: words("a", "b")}, schema{Enum: words("a")}, []string{at + `no longer takes "b"`}},
		"new words":         {schema{}, schema{Enum: words("a")}, []string{at + `takes only ["a"] now`}},
		"new required":      {schema{}, schema{Required: []string{"part"}}, []string{at + "field part is required now"}},
		"other default":     {schema{Default: &words("a")[0]}, schema{Default: &words("b")[0]}, []string{at + `default was "a", is "b"`}},
		"new rule":          {schema{}, schema{XValidations: apiextensionsv1.ValidationRules{{Rule: "self > 1"}}}, []string{at + "new rule self > 1"}},
		"other list":        {schema{}, schema{XListType: new(string)}, []string{at + `list type was null, is ""`}},
		"no null any more":  {schema{Nullable: true}, schema{}, []string{at + "no longer takes null"}},
		"part gone":         {schema{Properties: map[string]schema{"part": {}}}, schema{}, []string{at[:len(at)-2] + ".part: is gone"}},
		"wider":             {schema{Maximum: number(7), MinLength: length(1), Pattern: "a", Enum: words("a"), Required: []string{"part"}}, schema{Maximum: number(9), Enum: words("a", "b")}, nil},
		"new part":          {schema{}, schema{Properties: map[string]schema{"part": {MaxLength: length(1)}}}, nil},
		"required, default": {schema{}, schema{Required: []string{"part"}, Properties: map[string]schema{"part": {Default: &words("a")[0]}}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, compare(t, narrower, machineSets(t, toy(one.was)), machineSets(t, toy(one.is))), one.want...)
		})
	}
	t.Run("field gone", func(t *testing.T) {
		gone := machineSets(t, func(spec map[string]schema) { delete(spec, "template") })
		expect(t, compare(t, narrower, machineSets(t, func(map[string]schema) {}), gone), "machinesets.cluster.x-k8s.io v1beta2.spec.template: is gone")
	})
}

func TestRecordIsWhole(t *testing.T) {
	t.Parallel()
	facts := sorted(ofDefinitions(t, schemaFacts))
	folded, err := fold(facts)
	if err != nil {
		t.Fatal(err)
	}
	if len(folded) > len(facts)/2 {
		t.Errorf("%d facts of %d are left: the parts that kinds share are repeated", len(folded), len(facts))
	}
	again, err := unfold(parseFacts(formatFacts(folded)))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(formatFacts(facts), formatFacts(again)); diff != "" {
		t.Errorf("written and read again (-before +after):\n%s", diff)
	}
}

func TestExceptionsCoverBreaks(t *testing.T) {
	allowed := newExceptions(exception{Broken: []string{"toys --times", "toys --with", "request to delete Toy a", "request to", "pol"}})
	expect(t, allowed.excuse([]string{"toys --times is gone", "toys is gone"}), "toys is gone")
	expect(t, allowed.excuse([]string{"request to delete Toy a: no", "request to delete Toy ab: no", "policy toys at 1: is new"}),
		"request to delete Toy ab: no", "policy toys at 1: is new")
	expect(t, allowed.unused(ofPrograms), "toys --with", "request to", "pol")
	expect(t, allowed.unused(ofRequests))
}

func TestRefusalsNameTheirDestructiveResult(t *testing.T) {
	request, policy := []string{"request to delete Toy a"}, []string{"policy toys at 1"}
	for _, one := range []struct {
		exception
		valid bool
	}{
		{exception{Broken: request}, false},
		{exception{Broken: request, RefusesNoMore: true}, false},
		{exception{Broken: request, Prevents: "lost toys"}, true},
		{exception{Broken: policy}, false},
		{exception{Broken: policy, Prevents: "lost toys", RefusesNoMore: true}, false},
		{exception{Broken: policy, Prevents: "lost toys"}, true},
		{exception{Broken: policy, RefusesNoMore: true}, true},
	} {
		one.Reason = "It is better."
		if err := one.validate(); (err == nil) != one.valid {
			t.Errorf("%+v: %v", one, err)
		}
	}
}

func TestBreaksOfPolicies(t *testing.T) {
	t.Parallel()
	facts := func(replacements ...string) []fact {
		return policyFacts(readObjects(t, filepath.Join("testdata", "toy-policy.yaml"), replacements...))
	}
	const policy, binding = "policy ValidatingAdmissionPolicy/toys: ", "policy ValidatingAdmissionPolicyBinding/toys: "
	subjects := map[string]bool{}
	for _, one := range []struct{ old, new, want string }{
		{"the toy is wrong", "wrong toy", ""},
		{"is too large", "does not fit", ""},
		{"'hint'", "'advice'", ""},
		{" > ", "   > ", ""},
		{"[CREATE]", "[CREATE, UPDATE]", policy + "differs in matchConstraints"},
		{"Ignore", "Fail", policy + "differs in failurePolicy"},
		{"'admin'", "'root'", policy + "differs in condition others"},
		{"'9'", "'8'", policy + "differs in variable limit"},
		{"validations:", "validations:\n  - expression: 'false'", policy + "differs in validation " + digest("false")},
		{"[Warn]", "[Deny]", binding + "differs in validationActions"},
		{"{name: toys} # of the binding", "{name: more}", "policy ValidatingAdmissionPolicyBinding/more: is new"},
	} {
		var got []string
		for _, message := range compare(t, otherPolicies, facts(), facts(one.old, one.new)) {
			subject, difference, _ := strings.Cut(message, separator)
			if subjects[subject] {
				t.Errorf("one exception would cover two changes: %s", subject)
			}
			subjects[subject] = true
			name, _, _ := strings.Cut(subject, " at ")
			got = append(got, name+separator+difference)
		}
		if strings.Join(got, "\n") != one.want {
			t.Errorf("%q instead of %q gives %q, want %q", one.new, one.old, got, one.want)
		}
	}
}

func TestChangesOfObjects(t *testing.T) {
	was := map[string]any{"spec": map[string]any{"replicas": int64(3), "parts": []any{"a", "b"}, "name": "one"}}
	same := map[string]any{"spec": map[string]any{"replicas": int64(3), "parts": []any{"a", "b"}, "name": "one", "new": true}}
	expect(t, changes("", was, same))
	other := map[string]any{"spec": map[string]any{"replicas": int64(2), "parts": []any{"a"}}}
	expect(t, changes("", was, other), ".spec.name was one, is <nil>", ".spec.parts was [a b], is [a]", ".spec.replicas was 3, is 2")
}
