// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// Print formats a plan for people and logs. It omits secrets, and prints Recheck relative to now.
func Print[Status any](p Plan[Status], now time.Time) string { return format(p, now, false) }

// PrintWithVariables is Print for golden tests, which also check the values that a Redactor hides.
func PrintWithVariables[Status any](p Plan[Status], now time.Time) string {
	return format(p, now, true)
}

func format[Status any](p Plan[Status], now time.Time, withVariables bool) string {
	var out strings.Builder
	fmt.Fprintf(&out, "outcome: %s\n", p.Outcome)
	if p.Outcome.Awaited.Name != "" {
		fmt.Fprintf(&out, "awaits: %s\n", p.Outcome.Awaited)
	}
	if p.Outcome.Planned {
		out.WriteString("planned: true\n")
	}
	if failed := p.Outcome.Failed; failed != (Cause{}) {
		fmt.Fprintf(&out, "failed: %s: %s\n", failed.Reason, failed.Message)
	}
	if p.Warning != (Warning{}) {
		fmt.Fprintf(&out, "warning: %s: %s\n", p.Warning.Reason, p.Warning.Message)
	}
	if len(p.Actions) > 0 {
		out.WriteString("actions:\n")
	}
	for _, action := range p.Actions {
		title := action.String()
		if patch, ok := action.(Patch); ok {
			title = patch.describe(withVariables)
		}
		fmt.Fprintf(&out, "- %s (%s)\n", title, action.GetReason())
		switch action := action.(type) {
		case Create:
			out.WriteString(indent(objectText(action.Object, action.Cluster.Name != "", withVariables)))
		case Apply:
			out.WriteString(indent(objectText(action.Object, action.Cluster.Name != "", withVariables)))
		}
	}
	status, err := yaml.Marshal(p.Status)
	if err != nil {
		fmt.Fprintf(&out, "status:\n%s", indent(fmt.Sprintf("cannot be printed: %v\n", err)))
	} else if text := string(status); text != "{}\n" && text != "null\n" {
		fmt.Fprintf(&out, "status:\n%s", indent(text))
	}
	if !p.Recheck.IsZero() {
		fmt.Fprintf(&out, "recheck: in %s\n", p.Recheck.Sub(now))
	}
	return out.String()
}

// secretFields may contain secrets in plain text: files and passwords of a bootstrap configuration, tokens,
// keys, and credentials for discovery.
var secretFields = map[string]bool{
	"content": true, "passwd": true, "token": true, "tlsBootstrapToken": true, "certificateKey": true, "authProvider": true, "exec": true,
	"additionalConfig": true,
}

// objectText formats an object without its secrets. Objects in a workload cluster come from manifests of
// users, which may have secrets in any field, so it prints only their metadata.
func objectText(object *unstructured.Unstructured, workload, withVariables bool) string {
	shown := object.DeepCopy().Object
	switch {
	case workload:
		for field := range shown {
			if field != "apiVersion" && field != "kind" && field != "metadata" {
				shown[field] = Redacted
			}
		}
	case object.GroupVersionKind().GroupKind() == schema.GroupKind{Kind: "Secret"}:
		for _, field := range []string{"data", "stringData"} {
			if values, ok := shown[field].(map[string]any); ok {
				for key := range values {
					values[key] = Redacted
				}
			}
		}
	default:
		if !withVariables {
			shown = RedactorFor(object).Value(nil, shown).(map[string]any)
		}
		redactSecrets(shown)
	}
	text, err := yaml.Marshal(shown)
	if err != nil {
		return fmt.Sprintf("cannot be printed: %v\n", err)
	}
	return string(text)
}

func redactSecrets(value any) {
	switch value := value.(type) {
	case map[string]any:
		for field, inner := range value {
			if _, flag := inner.(bool); secretFields[field] && !flag {
				value[field] = Redacted
				continue
			}
			redactSecrets(inner)
		}
	case []any:
		for _, inner := range value {
			redactSecrets(inner)
		}
	}
}

func indent(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString("    " + line)
	}
	return out.String()
}
