// SPDX-License-Identifier: Apache-2.0

// Package deploy contains the CustomResourceDefinitions that a management cluster needs before
// controllers can run. It does not connect to a server.
//
// api/gen/run.sh generates the files under crds from the types in module api. Do not edit them.
package deploy

import (
	"embed"
	"fmt"
	"io/fs"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

//go:embed crds/*.yaml inventory/providers.yaml
var crds embed.FS

// CRDs returns all CustomResourceDefinitions, ordered by file name. Callers can change them. An error
// means that an embedded file is invalid.
func CRDs() ([]*apiextensionsv1.CustomResourceDefinition, error) {
	parsed, err := parsedCRDs()
	if err != nil {
		return nil, err
	}
	copies := make([]*apiextensionsv1.CustomResourceDefinition, len(parsed))
	for i, definition := range parsed {
		copies[i] = definition.DeepCopy()
	}
	return copies, nil
}

// parsedCRDs parses once, because that takes a third of a second, and a start needs the CRDs five times.
var parsedCRDs = sync.OnceValues(readCRDs)

func readCRDs() ([]*apiextensionsv1.CustomResourceDefinition, error) {
	files, err := fs.Glob(crds, "crds/*.yaml")
	if err != nil {
		return nil, fmt.Errorf("list embedded CRDs: %w", err)
	}
	definitions := make([]*apiextensionsv1.CustomResourceDefinition, 0, len(files))
	for _, file := range files {
		definition, err := readCRD(file)
		if err != nil {
			return nil, err
		}
		definitions = append(definitions, definition)
	}
	return definitions, nil
}

// InventoryCRD returns the CustomResourceDefinition of clusterctl's kind Provider.
func InventoryCRD() (*apiextensionsv1.CustomResourceDefinition, error) {
	return readCRD("inventory/providers.yaml")
}

func readCRD(file string) (*apiextensionsv1.CustomResourceDefinition, error) {
	text, err := crds.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read embedded %s: %w", file, err)
	}
	definition := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.UnmarshalStrict(text, definition); err != nil {
		return nil, fmt.Errorf("parse embedded %s: %w", file, err)
	}
	if definition.Kind != "CustomResourceDefinition" || definition.Name == "" {
		return nil, fmt.Errorf("parse embedded %s: not a CustomResourceDefinition", file)
	}
	return definition, nil
}
