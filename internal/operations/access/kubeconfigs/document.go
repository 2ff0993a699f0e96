// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"
)

// section is a list of named entries. Its value is the key of an entry's body, and the key of the list is the plural.
type section string

const (
	clusters   section = "cluster"
	users      section = "user"
	contexts   section = "context"
	extensions section = "extension"

	// markName is the extension with the Cluster of a merged entry. kubectl keeps extensions when it edits a file.
	markName = "slipway"
)

// document is edited as YAML, because client-go would drop comments and unknown fields. config is its meaning before the edits.
type document struct {
	text   []byte
	file   yamlv3.Node
	config *clientcmdapi.Config
}

func invalid(cause any) error {
	return fmt.Errorf("it is not a valid kubeconfig (%v); correct it first", cause)
}

func parse(text []byte) (*document, error) {
	d := &document{text: text}
	decoder := yamlv3.NewDecoder(bytes.NewReader(text))
	err := decoder.Decode(&d.file)
	if errors.Is(err, io.EOF) { // at most comments
		err = yamlv3.Unmarshal(slices.Concat(text, []byte("\napiVersion: v1\nkind: Config\n")), &d.file)
	} else if err == nil {
		for err == nil {
			var further any
			if err = decoder.Decode(&further); further != nil {
				return nil, errors.New("it has several YAML documents, and kubectl reads only the first; move the others to files of their own")
			}
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, invalid(err)
	}
	if len(d.file.Content) == 0 || d.root().Kind != yamlv3.MappingNode {
		return nil, invalid("it has no fields")
	}
	// This error can quote credentials.
	if d.config, err = clientcmd.Load(text); err != nil {
		return nil, invalid("a wrong apiVersion, kind or value, or a repeated name; kubectl config view has the details")
	}
	return d, nil
}

func (d *document) root() *yamlv3.Node { return d.file.Content[0] }

func (d *document) defines(s section, name string) bool {
	return s == clusters && d.config.Clusters[name] != nil || s == users && d.config.AuthInfos[name] != nil || s == contexts && d.config.Contexts[name] != nil
}

func (d *document) refersTo(s section, name, exceptContext string) bool {
	for own, c := range d.config.Contexts {
		if own == exceptContext {
			continue
		}
		if s == clusters && c.Cluster == name || s == users && c.AuthInfo == name {
			return true
		}
	}
	return s == contexts && d.config.CurrentContext == name
}

func (d *document) body(s section, name string) *yamlv3.Node {
	return field(entry(d.root(), s, name), string(s))
}

// marked returns the names of the entries of a Cluster.
func (d *document) marked(s section, id string) (names []string) {
	for _, each := range entries(d.root(), s) {
		if markOf(field(each, string(s))) == id {
			names = append(names, value(each, "name"))
		}
	}
	return names
}

func markOf(body *yamlv3.Node) string {
	return value(field(entry(body, extensions, markName), string(extensions)), "clusterUID")
}

// put sets fields of an entry. An entry of the same Cluster keeps its other fields, such as a namespace or a proxy.
func (d *document) put(s section, name, id string, fields *yamlv3.Node) {
	body := d.body(s, name)
	isNew := markOf(body) != id
	if isNew {
		body = mapping()
		setEntry(d.root(), s, name, body)
	}
	for pair := range slices.Chunk(fields.Content, 2) {
		setField(body, pair[0].Value, pair[1])
	}
	if isNew {
		setEntry(body, extensions, markName, mapping(scalar("clusterUID"), scalar(id)))
	}
}

// encode checks that kubectl finds the edited entries, and reads all others as before. YAML anchors could spread an edit.
func (d *document) encode(edited map[section]string) ([]byte, error) {
	text, err := d.format()
	if err != nil {
		return nil, err
	}
	after, err := parse(text)
	hasEdits := err == nil && after.defines(contexts, edited[contexts]) && after.defines(clusters, edited[clusters]) && after.defines(users, edited[users])
	if hasEdits {
		for _, config := range []*clientcmdapi.Config{d.config, after.config} {
			delete(config.Clusters, edited[clusters])
			delete(config.AuthInfos, edited[users])
			delete(config.Contexts, edited[contexts])
		}
		if reflect.DeepEqual(d.config, after.config) {
			return text, nil
		}
	}
	return nil, errors.New("the merge would change other entries, as through a YAML anchor; choose another file with --output-file")
}

func (d *document) format() ([]byte, error) {
	var out bytes.Buffer
	encoder := yamlv3.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	if err := errors.Join(encoder.Encode(&d.file), encoder.Close()); err != nil || !json.Valid(d.text) {
		return out.Bytes(), err
	}
	compact, err := yaml.YAMLToJSON(out.Bytes())
	if err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(json.RawMessage(compact), "", "  ")
	return append(text, '\n'), err
}
