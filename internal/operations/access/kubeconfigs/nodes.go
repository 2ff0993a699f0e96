// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"
)

// scalar quotes a name that kubectl would read as another type, such as no or 010.
func scalar(text string) *yamlv3.Node {
	node := &yamlv3.Node{Kind: yamlv3.ScalarNode, Tag: "!!str", Value: text}
	var plain any
	if yaml.Unmarshal([]byte(text), &plain) != nil || plain != any(text) {
		node.Style = yamlv3.DoubleQuotedStyle
	}
	return node
}

func mapping(keysAndValues ...*yamlv3.Node) *yamlv3.Node {
	return &yamlv3.Node{Kind: yamlv3.MappingNode, Content: keysAndValues}
}

// field returns nil if the node is no mapping with that key.
func field(node *yamlv3.Node, key string) *yamlv3.Node {
	if node == nil || node.Kind != yamlv3.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(node.Content, 2) {
		if pair[0].Value == key {
			return pair[1]
		}
	}
	return nil
}

func value(node *yamlv3.Node, key string) string {
	return ptr.Deref(field(node, key), yamlv3.Node{}).Value
}

func setField(node *yamlv3.Node, key string, to *yamlv3.Node) {
	if old := field(node, key); old != nil {
		to.LineComment = old.LineComment
		node.Content[slices.Index(node.Content, old)] = to
		return
	}
	node.Content = append(node.Content, scalar(key), to)
}

func entries(parent *yamlv3.Node, s section) []*yamlv3.Node {
	return ptr.Deref(field(parent, string(s)+"s"), yamlv3.Node{}).Content
}

func entry(parent *yamlv3.Node, s section, name string) *yamlv3.Node {
	for _, each := range entries(parent, s) {
		if value(each, "name") == name {
			return each
		}
	}
	return nil
}

func setEntry(parent *yamlv3.Node, s section, name string, body *yamlv3.Node) {
	if found := entry(parent, s, name); found != nil {
		setField(found, string(s), body)
		return
	}
	if len(entries(parent, s)) == 0 {
		setField(parent, string(s)+"s", &yamlv3.Node{Kind: yamlv3.SequenceNode})
	}
	list := field(parent, string(s)+"s")
	list.Content = append(list.Content, mapping(scalar("name"), scalar(name), scalar(string(s)), body))
}
