// SPDX-License-Identifier: Apache-2.0

// Package controllers contains the manifest that runs the controllers as Pods.
package controllers

import (
	_ "embed"
	"fmt"
	"strings"

	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

//go:embed controllers.yaml
var manifest string

// Objects returns the Deployment with its budget and Services, in their Go types. Callers can change them.
func Objects() ([]client.Object, error) {
	var objects []client.Object
	for document := range strings.SplitSeq(manifest, "\n---\n") {
		decoded, _, err := scheme.Codecs.UniversalDeserializer().Decode([]byte(document), nil, nil)
		if err != nil {
			return nil, fmt.Errorf("parse embedded controllers.yaml: %w", err)
		}
		objects = append(objects, decoded.(client.Object))
	}
	return objects, nil
}
