// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A clause is the part of an event about actions that differ only in their objects: "deleted Machines a and b because ...".
type clause struct {
	verb    string
	targets []plan.Ref
	// after follows the objects: " to 3", " in cluster demo".
	after  string
	reason string
}

// describeActions returns the text of the event for the actions of one plan. namespace is that of the event.
func describeActions(namespace string, actions []plan.Action) string {
	var clauses []clause
	for _, action := range actions {
		next := clauseOf(namespace, action)
		at := slices.IndexFunc(clauses, func(c clause) bool { return c.verb == next.verb && c.after == next.after && c.reason == next.reason })
		if at < 0 {
			clauses = append(clauses, next)
		} else {
			clauses[at].targets = append(clauses[at].targets, next.targets...)
		}
	}
	texts := make([]string, len(clauses))
	for i, c := range clauses {
		texts[i] = c.text(namespace)
	}
	sentence := strings.Join(texts, "; ")
	return strings.ToUpper(sentence[:1]) + sentence[1:]
}

const deletedVerb = "deleted"

func clauseOf(namespace string, action plan.Action) clause {
	target := action.Target()
	c := clause{targets: []plan.Ref{target}, reason: action.GetReason()}
	switch action := action.(type) {
	case plan.Create:
		c.verb = "created"
	case plan.Delete:
		c.verb = deletedVerb
	case plan.Evict:
		c.verb = "asked to evict" // a disruption budget may refuse
	case plan.Apply:
		c.verb = "applied"
		spec, _ := action.Object.Object["spec"].(map[string]any)
		if replicas, scales := spec["replicas"].(int64); scales && len(spec) == 1 {
			c.verb, c.after = "set the replicas of", fmt.Sprintf(" to %d", replicas)
		}
	case plan.Patch:
		c.verb = patchVerb(action)
	case plan.Operate:
		return clause{verb: describeOperation(namespace, action.Operation), reason: action.Reason}
	}
	if target.Cluster.Name != "" && target.Kind != "Node" {
		c.after += " in cluster " + target.Cluster.Name
	}
	return c
}

// patchVerb names the changed fields of the spec, but not their values, which are in the log.
func patchVerb(patch plan.Patch) string {
	var fields []string
	for _, operation := range patch.Operations {
		path, inSpec := strings.CutPrefix(operation.Path, "/spec/")
		if operation.Op == "test" || !inSpec {
			continue
		}
		if patch.Ref.Kind == "Node" && path == "unschedulable" {
			if operation.Value == true {
				return "cordoned"
			}
			return "uncordoned"
		}
		field, _, _ := strings.Cut(path, "/")
		if !slices.Contains(fields, "spec."+field) {
			fields = append(fields, "spec."+field)
		}
	}
	return "changed " + enumerate(fields) + " of"
}

// participles are for the verbs with which operations describe themselves. Events do not use the past tense for them, because many
// continue in the background.
var participles = map[string]string{
	"bootstrap": "bootstrapping", "build": "building", "call": "calling", "clean": "cleaning", "clear": "clearing", "close": "closing",
	"compact": "compacting", "copy": "copying", "create": "creating", "defragment": "defragmenting", "delete": "deleting",
	"deliver": "delivering", "end": "ending", "hand": "handing", "import": "importing", "install": "installing", "keep": "keeping",
	"load": "loading", "move": "moving", "point": "pointing", "prepare": "preparing", "reboot": "rebooting", "record": "recording",
	"reinstall": "reinstalling", "remove": "removing", "restart": "restarting", "restore": "restoring", "return": "returning",
	"roll": "rolling", "run": "running", "save": "saving", "send": "sending", "start": "starting", "stop": "stopping", "take": "taking",
	"uninstall": "uninstalling", "upgrade": "upgrading", "verify": "verifying",
}

// describeOperation turns "stop machine default/a" into "stopping machine a".
func describeOperation(namespace string, operation plan.Operation) string {
	if repair, ok := operation.(healing.Operation); ok && len(repair.Args) > 0 { // its text is a command line of the agent
		return fmt.Sprintf("running the repair step %q on Machine %s", repair.Args[0], repair.On.Name)
	}
	text := operation.String()
	for _, noun := range []string{"cluster ", "Cluster ", "machine ", "Machine ", operation.Target().Kind + " "} {
		text = strings.ReplaceAll(text, noun+namespace+"/", noun)
	}
	words := strings.Split(text, " ")
	if participles[words[0]] == "" {
		return "beginning to " + text
	}
	words[0] = participles[words[0]]
	if len(words) > 2 && words[1] == "or" && participles[words[2]] != "" {
		words[2] = participles[words[2]]
	}
	return strings.Join(words, " ")
}

var refersToOne = regexp.MustCompile(`\bits?\b`)

func (c clause) text(namespace string) string {
	text := c.verb
	if len(c.targets) > 0 {
		text += " " + c.objects(namespace) + c.after
	}
	if len(c.targets) > 1 && refersToOne.MatchString(c.reason) {
		text += ", each"
	}
	switch {
	case c.reason == "":
		return text
	case strings.HasPrefix(c.reason, "to "), strings.HasPrefix(c.reason, "so that "):
		return text + " " + c.reason
	}
	return text + " because " + c.reason
}

// objects counts the targets if they are many, unless they are deleted: then the event may be the last trace of their names.
func (c clause) objects(namespace string) string {
	const mostNames = 3
	kind := c.targets[0].Kind
	oneKind := !slices.ContainsFunc(c.targets, func(target plan.Ref) bool { return target.Kind != kind })
	if len(c.targets) > mostNames && c.verb != deletedVerb {
		if !oneKind {
			kind = "object"
		}
		return fmt.Sprintf("%d %s", len(c.targets), plural(kind))
	}
	names := make([]string, len(c.targets))
	for i, target := range c.targets {
		names[i] = target.Name
		if target.Namespace != "" && (target.Namespace != namespace || target.Cluster.Name != "") {
			names[i] = target.Namespace + "/" + target.Name
		}
		if !oneKind || len(names) == 1 {
			names[i] = target.Kind + " " + names[i]
		}
	}
	if oneKind && len(names) > 1 {
		return plural(kind) + " " + enumerate(names)
	}
	return enumerate(names)
}

func plural(kind string) string {
	switch {
	case strings.HasSuffix(kind, "ss"):
		return kind + "es"
	case strings.HasSuffix(kind, "s"):
		return kind
	case strings.HasSuffix(kind, "cy"), strings.HasSuffix(kind, "xy"):
		return strings.TrimSuffix(kind, "y") + "ies"
	}
	return kind + "s"
}

// enumerate returns "a, b and c".
func enumerate(items []string) string {
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:len(items)-1], ", ") + " and " + items[len(items)-1]
}

// withoutAdvice omits the last clause of a message, which names the next step, if a condition in the status has the whole message.
// The status may be nil.
func withoutAdvice(message string, status *unstructured.Unstructured) string {
	if status == nil {
		return message
	}
	field, _, _ := unstructured.NestedFieldNoCopy(status.Object, "status", "conditions")
	list, _ := field.([]any)
	inCondition := slices.ContainsFunc(list, func(item any) bool {
		condition, _ := item.(map[string]any)
		return condition["message"] == message
	})
	problem := message[:max(strings.LastIndex(message, "; "), 0)]
	inAside := strings.Count(problem, "(") != strings.Count(problem, ")") || strings.Count(problem, `"`)%2 != 0
	if !inCondition || problem == "" || inAside {
		return message
	}
	return problem
}
