{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- /* Files of deploy. The CRDs are here, not in the folder crds, because Helm never updates that. */ -}}
{{- include "slipway.checks" . -}}
{{- $devKinds := or .Values.docker.enabled .Values.controllers.inMemoryClusters }}
{{- if .Values.crds.install }}
{{- $paths := list "files/inventory/providers.yaml" }}
{{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
{{- $paths = append $paths $path }}
{{- end }}
{{- range $path := $paths }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- $kind := $crd.spec.names.kind }}
{{- $wanted := true }}
{{- if hasPrefix "Helm" $kind }}
{{- $installed := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $crd.metadata.name }}
{{- $wanted = and (ne (toString $.Values.controllers.charts) "false") (not (dig "metadata" "labels" "cluster.x-k8s.io/provider" "" $installed)) }}
{{- end }}
{{- if and $wanted (or $.Values.docker.enabled (not (hasPrefix "Docker" $kind))) (or $devKinds (not (hasPrefix "Dev" $kind))) }}
{{- $_ := set $crd.metadata "annotations" (merge (dict "helm.sh/resource-policy" "keep") (default dict $crd.metadata.annotations)) }}
{{- with $.Files.Get (printf "files/v1beta1/%s" (base $path)) | fromYamlArray }}
{{- $_ := set $crd.spec "versions" (append $crd.spec.versions (set (index . 0).value "served" $.Values.crds.serveV1beta1)) }}
{{- $_ := set $crd.spec "conversion" (index . 1).value }}
{{- if $.Values.crds.serveV1beta1 }}
{{- $_ := set $crd.metadata.labels "cluster.x-k8s.io/v1beta1" (index . 2).value }}
{{- end }}
{{- end }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
---
{{ .Files.Get "files/v1beta1/webhook.yaml" }}
---
{{- $protection := .Files.Get "files/inventory/protection.yaml" }}
{{ if $devKinds }}{{ $protection }}{{ else }}{{ regexReplaceAll "\n *- infrastructure-docker" $protection "" }}{{ end }}
---
{{ .Files.Get "files/rbac/slipway-controllers.yaml" }}
{{- if not .Values.namespaces }}
---
{{ .Files.Get "files/rbac/slipway-controllers-namespaces.yaml" }}
{{- if .Values.share }}
---
{{ .Files.Get "files/rbac/slipway-controllers-sharing.yaml" }}
{{- end }}
{{- end }}
{{- range $namespace := .Values.namespaces }}
{{- range $role := list "slipway-controllers-own" "slipway-controllers" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ $namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
{{- end }}
{{- end }}
