// SPDX-License-Identifier: Apache-2.0

package api_test

import "fmt"

func invalidSelectorCases(kind, field string) []ruleCase {
	var cases []ruleCase
	for _, expression := range []string{
		"{key: pool, operator: Is, values: [a]}",
		"{key: pool, operator: In}",
		"{key: tier, operator: NotIn, values: []}",
		"{key: pool, operator: Exists, values: [a]}",
	} {
		cases = append(cases, rejected(kind, "one of "+field+".matchExpressions is not valid: use the operator In or NotIn with values",
			fmt.Sprintf("spec.%s={matchExpressions: [%s]}", field, expression)))
	}
	for _, selector := range []string{
		"matchExpressions: [{key: a b, operator: DoesNotExist}]",
		"matchExpressions: [{key: tier, operator: NotIn, values: [-a]}]",
		"matchLabels: {pool: a b}",
	} {
		cases = append(cases, rejected(kind, field+" asks for a label that cannot be", fmt.Sprintf("spec.%s={%s}", field, selector)))
	}
	return cases
}

// drainRuleSelectorCases test all four selectors of a MachineDrainRule.
func drainRuleSelectorCases() []ruleCase {
	var cases []ruleCase
	for _, selector := range []struct{ list, field string }{
		{"machines", "selector"}, {"machines", "clusterSelector"}, {"pods", "selector"}, {"pods", "namespaceSelector"},
	} {
		set := func(value string) string {
			return fmt.Sprintf("spec.%s=[{%s: {%s}}]", selector.list, selector.field, value)
		}
		invalidExpression := "one of " + selector.field + ".matchExpressions is not valid"
		cases = append(cases,
			rejected("MachineDrainRule", invalidExpression, set("matchExpressions: [{key: pool, operator: Is, values: [a]}]")),
			rejected("MachineDrainRule", invalidExpression, set("matchExpressions: [{key: pool, operator: In}]")),
			rejected("MachineDrainRule", "should match", set("matchExpressions: [{key: pool, operator: In, values: [a b]}]")),
			accepted("MachineDrainRule", set("matchExpressions: [{key: pool, operator: In, values: [a_B.c-1, '']}]")),
			rejected("MachineDrainRule", selector.field+" asks for a label that cannot be", set("matchLabels: {pool: a b}")))
	}
	return cases
}

// selectorMatchCases test that the selector must match the labels of the template, including the cluster name, which each
// Machine gets as a label.
func selectorMatchCases(kind string) []ruleCase {
	cases := []ruleCase{
		accepted(kind, "spec.selector.matchLabels={pool: a, cluster.x-k8s.io/cluster-name: base}"),
		rejected(kind, "cluster.x-k8s.io/cluster-name, which is clusterName on every Machine", "spec.selector.matchLabels={pool: a, cluster.x-k8s.io/cluster-name: other}"),
		rejected(kind, "put every label of selector.matchLabels into template.metadata.labels", "spec.selector.matchLabels={pool: a, tier: b}"),
	}
	set := func(expression string) string { return "spec.selector={matchExpressions: [{" + expression + "}]}" }
	for _, expression := range []string{
		"key: pool, operator: In, values: [b, a]",
		"key: pool, operator: NotIn, values: [b]",
		"key: tier, operator: NotIn, values: [a]",
		"key: pool, operator: Exists",
		"key: tier, operator: DoesNotExist",
		"key: cluster.x-k8s.io/cluster-name, operator: In, values: [base]",
		"key: cluster.x-k8s.io/cluster-name, operator: Exists",
	} {
		cases = append(cases, accepted(kind, set(expression)))
	}
	for _, expression := range []string{
		"key: pool, operator: In, values: [b]",
		"key: pool, operator: NotIn, values: [a]",
		"key: tier, operator: In, values: [a]",
		"key: tier, operator: Exists",
		"key: pool, operator: DoesNotExist",
		"key: cluster.x-k8s.io/cluster-name, operator: In, values: [other]",
	} {
		cases = append(cases, rejected(kind, "the entry of selector.matchExpressions that they do not fit", set(expression)))
	}
	return cases
}

func machineNamingCases(kind, spec string) []ruleCase {
	set := func(template string) string { return fmt.Sprintf("%s.machineNaming={template: %q}", spec, template) }
	cases := []ruleCase{accepted(kind, set("w.1-{{ .random }}"))}
	for _, template := range []string{"W-{{ .random }}", "w_{{ .random }}", "-{{ .random }}", "{{ .random }}-"} {
		cases = append(cases, rejected(kind, "outside of {{ }} use lower-case letters", set(template)))
	}
	return cases
}

// metadataCases test the labels and annotations of a template. The selector needs the requiredLabels.
func metadataCases(kind, path, requiredLabels string) []ruleCase {
	set := func(labels, more string) string {
		return path + "={labels: {" + requiredLabels + labels + "}" + more + "}"
	}
	return []ruleCase{
		accepted(kind, set("example.com/a_B.c: x_Y.z-1, empty: ''", `, annotations: {Example.com/A: "any thing"}`)),
		rejected(kind, "the key of one of the labels is not valid", set("-a: b", "")),
		rejected(kind, "the value of one of the labels is not valid", set("a: b c", "")),
		rejected(kind, "the key of one of the annotations is not valid", set("a: b", ", annotations: {a/b/c: d}")),
	}
}

const differentTimeouts = "the same value in initConfiguration and joinConfiguration"

func controlPlaneCases(kind, spec string) []ruleCase {
	clusterConfiguration := spec + ".kubeadmConfigSpec.clusterConfiguration="
	timeout := func(configuration string, seconds int) string {
		return fmt.Sprintf("%s.kubeadmConfigSpec.%s={timeouts: {controlPlaneComponentHealthCheckSeconds: %d}}", spec, configuration, seconds)
	}
	rollout := spec + ".rollout={before: {certificatesExpiryDays: 30}}"
	return []ruleCase{
		rejected(kind, "no certificate outlives the CA that signs it", clusterConfiguration+"{certificateValidityPeriodDays: 501, caCertificateValidityPeriodDays: 500}"),
		accepted(kind, clusterConfiguration+"{certificateValidityPeriodDays: 500, caCertificateValidityPeriodDays: 500}"),
		accepted(kind, clusterConfiguration+"{certificateValidityPeriodDays: 1095}"),
		rejected(kind, "every new machine would be due for replacement at once", clusterConfiguration+"{certificateValidityPeriodDays: 30}", rollout),
		accepted(kind, clusterConfiguration+"{certificateValidityPeriodDays: 31}", rollout),
		accepted(kind, clusterConfiguration+"{imageRepository: r}", rollout),
		rejected(kind, differentTimeouts, timeout("initConfiguration", 60)),
		rejected(kind, differentTimeouts, timeout("joinConfiguration", 60)),
		rejected(kind, differentTimeouts, timeout("initConfiguration", 60), timeout("joinConfiguration", 61)),
		accepted(kind, timeout("initConfiguration", 60), timeout("joinConfiguration", 60)),
		rejected(kind, "must be a version of CoreDNS", clusterConfiguration+"{dns: {imageTag: latest}}"),
		accepted(kind, clusterConfiguration+"{dns: {imageTag: v1.14.2_custom.1}}"),
	}
}

// cloudConfigOnly are fields that format ignition does not support, with the error.
var cloudConfigOnly = []struct{ set, want string }{
	{"users=[{name: u, inactive: true}]", "users with inactive true cannot be made with format ignition"},
	{"files=[{path: /a, content: a, encoding: gzip}]", "files with encoding gzip or gzip+base64 cannot be written with format ignition"},
	{"files=[{path: /a, content: a, encoding: gzip+base64}]", "files with encoding gzip or gzip+base64 cannot be written with format ignition"},
	{`bootCommands=["true"]`, "bootCommands cannot be run with format ignition"},
	{"diskSetup={partitions: [{device: /dev/sdb, layout: true, tableType: mbr}]}", "diskSetup.partitions can have a tableType of gpt only"},
	{"diskSetup={filesystems: [{device: /dev/sdb, filesystem: ext4, replaceFS: ntfs}]}", "diskSetup.filesystems cannot have replaceFS or partition"},
	{"diskSetup={filesystems: [{device: /dev/sdb, filesystem: ext4, partition: auto}]}", "diskSetup.filesystems cannot have replaceFS or partition"},
}

func ignitionCases(kind, configSpec string) []ruleCase {
	format := configSpec + ".format=ignition"
	var cases []ruleCase
	for _, field := range cloudConfigOnly {
		cases = append(cases, rejected(kind, field.want, format, configSpec+"."+field.set))
	}
	for _, supported := range []string{
		"users=[{name: u, inactive: false}]",
		"files=[{path: /a, content: a, encoding: base64}]",
		"diskSetup={partitions: [{device: /dev/sdb, layout: true, tableType: gpt}]}",
		"diskSetup={filesystems: [{device: /dev/sdb, filesystem: ext4, label: l}]}",
	} {
		cases = append(cases, accepted(kind, format, configSpec+"."+supported))
	}
	return cases
}

func cloudConfigCases() []ruleCase {
	var cases []ruleCase
	for _, field := range cloudConfigOnly {
		cases = append(cases, accepted("KubeadmConfig", "spec."+field.set))
	}
	return cases
}
