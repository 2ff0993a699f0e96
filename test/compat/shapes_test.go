// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"
)

// shapeFacts returns the files of a running management cluster and the outputs for programs, by
// names, fields and types of values.
func (m *management) shapeFacts() []fact {
	m.Helper()
	var facts []fact
	err := filepath.WalkDir(m.home, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(m.home, path)
		if err != nil || name == "." || strings.HasPrefix(entry.Name(), ".") {
			return err // files with a leading dot are temporary
		}
		if entry.IsDir() {
			if name == "etcd" || name == "logs" {
				facts = append(facts, fact{subject: fileSubject + name + "/"})
				return fs.SkipDir
			}
			return nil
		}
		facts = append(facts, fact{subject: fileSubject + name})
		switch filepath.Ext(name) {
		case ".json", ".yaml", ".kubeconfig", "":
			if name == "reconciles" { // slots of fixed size, which only the process itself reads
				return nil
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			facts = append(facts, documentFacts("file "+name, text)...)
		}
		return nil
	})
	if err != nil {
		m.Fatal(err)
	}
	for _, command := range []string{"version", "status", "get clusters --namespace team-a", "describe cluster kept --namespace team-a", "get kubeconfig kept --namespace team-a"} {
		output := m.slipway(append(strings.Fields(command), "--output", "json")...)
		facts = append(facts, documentFacts(outputSubject+command, output)...)
	}
	return sorted(facts)
}

func documentFacts(name string, text []byte) []fact {
	var document any
	if err := yaml.Unmarshal(text, &document); err != nil {
		return []fact{{name, "no document"}}
	}
	return valueFacts(name+" ", document)
}

// valueFacts merges the elements of a list into one shape.
func valueFacts(path string, value any) []fact {
	switch value := value.(type) {
	case map[string]any:
		var facts []fact
		for name, field := range value {
			if name != "managedFields" {
				facts = append(facts, valueFacts(path+"."+name, field)...)
			}
		}
		return facts
	case []any:
		var facts []fact
		for _, element := range value {
			facts = append(facts, valueFacts(path+"[]", element)...)
		}
		return facts
	case nil:
		return nil
	default:
		return []fact{{path, fmt.Sprintf("%T", value)}}
	}
}
