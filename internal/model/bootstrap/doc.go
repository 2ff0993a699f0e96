// SPDX-License-Identifier: Apache-2.0

// Package bootstrap renders a kubeadm configuration as user data for a machine: a cloud-config or Ignition that writes
// kubeadm's configuration and the cluster's certificates and runs kubeadm init or kubeadm join.
//
// Render is a pure function of its Input. The package does not generate certificates or tokens, and does not
// read Secrets: the caller reads the Secrets in SecretKeys. Kubernetes before 1.31 gets kubeadm's v1beta3
// format, later versions get v1beta4.
//
// # Braces
//
// A cloud-config starts with "## template: jinja", so cloud-init renders all of it with Jinja before it parses the
// YAML. Users need this for instance data ({{ ds.meta_data.local_hostname }}), but it breaks commands and files
// with other braces (docker inspect -f '{{.State}}', ${#names[@]}). So these rules apply to each command, file
// and value:
//
//   - An expression that starts with a name of cloud-init's instance data (ds, v1 and others) is rendered by Jinja, and so
//     is a literal such as {{ '{{' }}.
//   - A text with a {% raw %} tag, or with a statement that uses instance data, was written for Jinja and is not changed.
//   - Any other {{, {% or {# reaches the machine unchanged.
//
// A provider that executes the cloud-config without Jinja has to render only two forms: expressions with
// instance data, and {{ '{{' }} (also '{%' and '{#'). Files with braces and without instance data are
// base64-encoded, so they do not depend on the renderer.
package bootstrap
