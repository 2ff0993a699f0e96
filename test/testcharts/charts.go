// SPDX-License-Identifier: Apache-2.0

// Package testcharts has Helm charts that need no images, and a repository on loopback. It does not import Helm.
package testcharts

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
)

// Name is the name of all charts here.
const Name = "sample"

// Chart maps paths to the texts of files.
type Chart map[string]string

// Sample has the CRD widgets.sample.example.com, and a ConfigMap and a Widget with the release's name, whose data has the
// version and the value greeting. A hook before installations and upgrades creates the ConfigMap RELEASE-hook. The value
// "hold: true" adds a hook that never ends, the Job RELEASE-hold.
func Sample(version string) Chart {
	const content = `
metadata:
  name: {{ .Release.Name }}
data:
  version: {{ quote .Chart.Version }}
  greeting: {{ quote .Values.greeting }}
`
	return Chart{
		"Chart.yaml":               fmt.Sprintf("apiVersion: v2\nname: %s\nversion: %s\n", Name, version),
		"values.yaml":              "greeting: hello\nhold: false\n",
		"crds/widgets.yaml":        crd,
		"templates/configmap.yaml": "apiVersion: v1\nkind: ConfigMap" + content,
		"templates/widget.yaml":    "apiVersion: sample.example.com/v1\nkind: Widget" + content,
		"templates/hooks.yaml":     hooks,
	}
}

// Broken is Sample with an object that renders, and that the API server refuses.
func Broken(version string) Chart {
	chart := Sample(version)
	chart["templates/broken.yaml"] = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}-broken\ndata:\n  not a key: text\n"
	return chart
}

const crd = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.sample.example.com
spec:
  group: sample.example.com
  names: {kind: Widget, plural: widgets}
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
`

const hooks = `apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
data:
  version: {{ quote .Chart.Version }}
{{- if .Values.hold }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-hold
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: hook-succeeded
spec:
  suspend: true
  template:
    spec:
      restartPolicy: Never
      containers: [{name: hold, image: none.invalid/none}]
{{- end }}
`

// Version reads Chart.yaml.
func (c Chart) Version() string {
	return regexp.MustCompile(`(?m)^version: (.*)$`).FindStringSubmatch(c["Chart.yaml"])[1]
}

// Archive packages the chart. Equal charts give equal bytes.
func (c Chart) Archive() []byte {
	var archive bytes.Buffer
	packed := gzip.NewWriter(&archive)
	files := tar.NewWriter(packed)
	// Writes to memory do not fail.
	for _, name := range slices.Sorted(maps.Keys(c)) {
		_ = files.WriteHeader(&tar.Header{Name: Name + "/" + name, Mode: 0o644, Size: int64(len(c[name]))})
		_, _ = io.WriteString(files, c[name])
	}
	_, _ = files.Close(), packed.Close()
	return archive.Bytes()
}
