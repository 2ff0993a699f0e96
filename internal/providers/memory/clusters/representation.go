// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/duration"
)

// representation is the form in which a client wants objects.
type representation int

const (
	fullObject representation = iota
	metadataOnly
	tableRows
)

// negotiate returns the first supported representation of an Accept header.
func negotiate(accept string) representation {
	for part := range strings.SplitSeq(accept, ",") {
		switch {
		case strings.Contains(part, "json") && strings.Contains(part, "as=Table"):
			return tableRows
		case strings.Contains(part, "json") && strings.Contains(part, "as=PartialObjectMetadata"):
			return metadataOnly
		case !strings.Contains(part, "as="):
			return fullObject
		}
	}
	return fullObject
}

func (f representation) object(k *kind, raw []byte) ([]byte, error) {
	switch f {
	case metadataOnly:
		whole := struct {
			Metadata json.RawMessage `json:"metadata"`
		}{}
		if err := json.Unmarshal(raw, &whole); err != nil {
			return nil, fmt.Errorf("decode object: %w", err)
		}
		return fmt.Appendf(nil, `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/v1","metadata":%s}`, whole.Metadata), nil
	case tableRows:
		return table(k, "", [][]byte{raw})
	default:
		return raw, nil
	}
}

func (f representation) list(k *kind, version uint64, states []*objectState) ([]byte, error) {
	items := make([][]byte, len(states))
	for i, state := range states {
		items[i] = state.raw
		if f == metadataOnly {
			var err error
			if items[i], err = f.object(k, state.raw); err != nil {
				return nil, err
			}
		}
	}
	listKind, apiVersion := k.Kind+"List", k.GroupVersion().String()
	switch f {
	case tableRows:
		return table(k, fmt.Sprint(version), items)
	case metadataOnly:
		listKind, apiVersion = "PartialObjectMetadataList", "meta.k8s.io/v1"
	}
	var text bytes.Buffer
	fmt.Fprintf(&text, `{"kind":%q,"apiVersion":%q,"metadata":{"resourceVersion":"%d"},"items":[`, listKind, apiVersion, version)
	for i, item := range items {
		if i > 0 {
			text.WriteByte(',')
		}
		text.Write(item)
	}
	text.WriteString("]}")
	return text.Bytes(), nil
}

// column is a column of a table, with a function for its cells.
type column struct {
	name string
	text func(*unstructured.Unstructured, time.Time) string
}

func field(path ...string) func(*unstructured.Unstructured, time.Time) string {
	return func(object *unstructured.Unstructured, _ time.Time) string {
		value, found, err := unstructured.NestedFieldNoCopy(object.Object, path...)
		if err != nil || !found {
			return "<none>"
		}
		return fmt.Sprint(value)
	}
}

func age(object *unstructured.Unstructured, now time.Time) string {
	return duration.HumanDuration(now.Sub(object.GetCreationTimestamp().Time))
}

// columns returns the most important columns for the most important kinds.
func columns(k *kind) []column {
	all := []column{{"Name", field("metadata", "name")}}
	switch k {
	case nodes:
		all = append(all, column{"Status", nodeState}, column{"Roles", nodeRoles})
	case pods:
		all = append(all, column{"Status", field("status", "phase")}, column{"Node", field("spec", "nodeName")})
	case deployments:
		all = append(all, column{"Ready", field("status", "readyReplicas")}, column{"Wanted", field("spec", "replicas")})
	}
	all = append(all, column{"Age", age})
	if k == nodes {
		all = append(all, column{"Version", field("status", "nodeInfo", "kubeletVersion")})
	}
	return all
}

func nodeState(object *unstructured.Unstructured, _ time.Time) string {
	state := "NotReady"
	conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
	for _, condition := range conditions {
		if fields, ok := condition.(map[string]any); ok && fields["type"] == "Ready" && fields["status"] == "True" {
			state = "Ready"
		}
	}
	if off, _, _ := unstructured.NestedBool(object.Object, "spec", "unschedulable"); off {
		state += ",SchedulingDisabled"
	}
	return state
}

func nodeRoles(object *unstructured.Unstructured, _ time.Time) string {
	var names []string
	for label := range object.GetLabels() {
		if role, ok := strings.CutPrefix(label, "node-role.kubernetes.io/"); ok {
			names = append(names, role)
		}
	}
	if len(names) == 0 {
		return "<none>"
	}
	return strings.Join(names, ",")
}

// table returns the rows that kubectl prints.
func table(k *kind, version string, items [][]byte) ([]byte, error) {
	created := metav1.Table{TypeMeta: metav1.TypeMeta{Kind: "Table", APIVersion: "meta.k8s.io/v1"}}
	created.ResourceVersion = version
	shown, now := columns(k), time.Now()
	for _, column := range shown {
		format := ""
		if column.name == "Name" {
			format = "name"
		}
		created.ColumnDefinitions = append(created.ColumnDefinitions, metav1.TableColumnDefinition{Name: column.name, Type: "string", Format: format})
	}
	for _, raw := range items {
		object, err := decoded(raw)
		if err != nil {
			return nil, err
		}
		row := metav1.TableRow{}
		for _, column := range shown {
			row.Cells = append(row.Cells, column.text(object, now))
		}
		metadata, err := metadataOnly.object(k, raw)
		if err != nil {
			return nil, err
		}
		row.Object = runtime.RawExtension{Raw: metadata}
		created.Rows = append(created.Rows, row)
	}
	return json.Marshal(created)
}
