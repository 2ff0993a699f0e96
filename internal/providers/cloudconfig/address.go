// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	nodeConfiguration = kindLine("(?:Init|Join)Configuration")
	// nodeIPArgument matches the argument in kubeadm's list or map, or as a flag. The same word may be part of a label or a comment.
	nodeIPArgument = regexp.MustCompile(`(?m)^[^#\n]*(?:name: *["']?node-ip["']?[ \t\r]*(?:[,}]|$)|[ {]["']?node-ip["']?:|--node-ip[= ])`)
)

// WithNodeAddress returns a copy of the steps in which the kubelet uses these addresses and the API server the first, unless the user names others.
// By themselves they take that of the default route, or a virtual IP that the node holds.
func WithNodeAddress(steps []Step, addresses ...string) []Step {
	fitted, named := slices.Clone(steps), false
	for i, step := range fitted {
		if file, ok := step.(WriteFile); ok && (file.Path == "/etc/default/kubelet" || nodeConfiguration.Match(file.Content)) {
			named = named || nodeIPArgument.Match(file.Content)
			file.Content = addAdvertiseAddress(file.Content, addresses[0])
			fitted[i] = file
		}
	}
	if named {
		return fitted
	}
	return WithKubeletArgument(fitted, KubeletArgument{Name: "node-ip", Value: strings.Join(addresses, ",")})
}

// KeepNodeAddress is WithNodeAddress for an update in place.
func KeepNodeAddress(steps []Step, addresses ...string) []Step {
	adapted := WithNodeAddress(steps, addresses...)
	if len(adapted) > len(steps) {
		return adapted
	}
	// The user names an address now, which that of the bootstrap would override.
	remove := `[ ! -e /etc/default/kubelet ] || sed -i -E 's/--node-ip=` + strings.Join(addresses, ",") + `( |("))/\2/' /etc/default/kubelet`
	return slices.Insert(adapted, 0, Step(Command{Shell: remove}))
}

// addAdvertiseAddress leaves a file as it is that describes no control plane, or is not valid YAML, which kubeadm reports.
func addAdvertiseAddress(content []byte, address string) []byte {
	var out bytes.Buffer
	decoder, encoder := yaml.NewDecoder(bytes.NewReader(content)), yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	for found := false; ; {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) && found && encoder.Close() == nil {
			return out.Bytes()
		}
		if err != nil {
			return content
		}
		root := document.Content[0]
		if root.Tag == "!!null" {
			continue
		}
		var controlPlane *yaml.Node
		switch kind := field(root, "kind"); {
		case kind != nil && kind.Value == "InitConfiguration":
			controlPlane = root
		case kind != nil && kind.Value == "JoinConfiguration":
			controlPlane = field(root, "controlPlane")
		}
		if controlPlane != nil && controlPlane.Kind == yaml.MappingNode {
			found = true
			endpoint := defaultField(controlPlane, "localAPIEndpoint", &yaml.Node{Kind: yaml.MappingNode})
			defaultField(endpoint, "advertiseAddress", &yaml.Node{Kind: yaml.ScalarNode, Value: address})
		}
		if encoder.Encode(&document) != nil {
			return content
		}
	}
}

// field returns the value of a key in a mapping; nil if there is none.
func field(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; mapping.Kind == yaml.MappingNode && i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return nil
}

// defaultField sets a key that is missing, null or an empty string, and returns its value.
func defaultField(mapping *yaml.Node, key string, value *yaml.Node) *yaml.Node {
	switch found := field(mapping, key); {
	case found == nil && mapping.Kind == yaml.MappingNode:
		mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	case found != nil:
		if found.Kind == yaml.ScalarNode && (found.Value == "" || found.Tag == "!!null") {
			found.Kind, found.Tag, found.Style, found.Value = value.Kind, "", 0, value.Value // its anchor stays
		}
		return found
	}
	return value
}
