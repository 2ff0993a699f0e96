// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"go.yaml.in/yaml/v3"
)

var nodeConfiguration = kindLine("(?:Init|Join)Configuration")

// WithNodeAddress returns a copy of the steps in which the kubelet and the API server use an address, unless the user names another.
// By themselves they take that of the default route, or a virtual IP that the node holds.
func WithNodeAddress(steps []Step, address string) []Step {
	fitted, named := slices.Clone(steps), false
	for i, step := range fitted {
		if file, ok := step.(WriteFile); ok && nodeConfiguration.Match(file.Content) {
			named = named || bytes.Contains(file.Content, []byte("node-ip"))
			file.Content = addAdvertiseAddress(file.Content, address)
			fitted[i] = file
		}
	}
	if named {
		return fitted
	}
	return WithKubeletArgument(fitted, KubeletArgument{Name: "node-ip", Value: address})
}

// addAdvertiseAddress leaves a file that is not valid YAML as it is, for kubeadm to report.
func addAdvertiseAddress(content []byte, address string) []byte {
	var out bytes.Buffer
	decoder, encoder := yaml.NewDecoder(bytes.NewReader(content)), yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) && encoder.Close() == nil {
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
			*found = *value
		}
		return found
	}
	return value
}
