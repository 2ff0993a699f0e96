// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/version"
)

// The programs that take flags from kubeadm.
const (
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	Kubelet           = "kubelet"
)

//go:embed flags.txt
var flagsText string

// flagTypes has the type of each name, by the minor version and the first word of its line in flags.txt.
var flagTypes = sync.OnceValue(func() map[uint]map[string]map[string]string {
	all := map[uint]map[string]map[string]string{}
	for line := range strings.Lines(flagsText) {
		var set, kind string
		var first, last uint
		if _, err := fmt.Sscan(line, &set, &kind, &first, &last); err != nil || set == "#" {
			continue
		}
		for minor := first; minor <= last; minor++ {
			if all[minor] == nil {
				all[minor] = map[string]map[string]string{}
			}
			if all[minor][set] == nil {
				all[minor][set] = map[string]string{}
			}
			for _, name := range strings.Fields(line)[4:] {
				all[minor][set][name] = kind
			}
		}
	}
	return all
})

var flagName = regexp.MustCompile(`^[a-z][-_a-z0-9]*$`)

// Flags returns the flags with which a program does not start, with their names as paths. Values may be secret, so the findings have none.
// For a version that flags.txt lacks, only the form of names is checked.
func Flags(program, kubernetes string, flags map[string]string) (findings []Finding) {
	p := programFlags{name: program, version: kubernetes, values: map[string]string{}}
	if parsed, err := version.ParseGeneric(kubernetes); err == nil && parsed.Major() == 1 {
		p.known = flagTypes()[parsed.Minor()]
	}
	for name, value := range flags {
		p.values[strings.ReplaceAll(name, "_", "-")] = value
	}
	for _, name := range slices.Sorted(maps.Keys(p.values)) {
		if reason := p.problem(name); reason != "" {
			shown, _, _ := strings.Cut(strings.ReplaceAll(name, " ", "="), "=")
			findings = append(findings, Finding{Path: shown, Reason: reason})
		}
	}
	return findings
}

type programFlags struct {
	name, version string
	known         map[string]map[string]string
	values        map[string]string
}

func (p programFlags) problem(name string) string {
	kind, exists := p.known[p.name][name]
	switch value := p.values[name]; {
	case strings.HasPrefix(name, "-"):
		return "write the name without its leading dashes"
	case strings.ContainsAny(name, "= "):
		return "write a flag as NAME: VALUE"
	case !flagName.MatchString(name), p.known != nil && !exists:
		return p.unknown(name)
	case p.name == Kubelet && strings.ContainsAny(value, " \t\n") && !strings.ContainsAny(value, `"'\`):
		return "the kubelet's service splits its flags at spaces: remove them from the value"
	default:
		return cmp.Or(typeProblem(kind, name, value), p.listProblem(name, value), p.meaningProblem(name, value))
	}
}

func (p programFlags) unknown(name string) string {
	text := fmt.Sprintf("%s %s has no such flag: ", p.name, p.version)
	if other := nearest(name, p.known[p.name]); other != "" {
		return text + "did you mean " + other + "?"
	}
	if p.name == Kubelet {
		return text + "remove it; a setting of its configuration file needs a ClusterClass of your own, with a file in /etc/kubernetes/kubelet.conf.d"
	}
	return text + "remove it"
}

// nearest returns a name that differs only in case, dashes, and two adjacent letters at most; empty if there is none.
func nearest(name string, known map[string]string) (best string) {
	plain := func(text string) string { return strings.ToLower(strings.ReplaceAll(text, "-", "")) }
	least := 3
	for _, other := range slices.Sorted(maps.Keys(known)) {
		a, b := plain(name), plain(other)
		for a != "" && b != "" && a[0] == b[0] {
			a, b = a[1:], b[1:]
		}
		for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
			a, b = a[:len(a)-1], b[:len(b)-1]
		}
		if distance := max(len(a), len(b)); distance < least && 2*distance < len(name) {
			best, least = other, distance
		}
	}
	return best
}

func typeProblem(kind, name, value string) string {
	var err error
	var example string
	switch kind {
	case "bool":
		example = "true or false"
		_, err = strconv.ParseBool(value)
	case "int":
		example = "a whole number"
		_, err = strconv.ParseInt(value, 0, 64)
	case "float":
		example = "a number"
		_, err = strconv.ParseFloat(value, 64)
	case "duration":
		example = "a time with a unit up to hours, such as 30s or 48h"
		_, err = time.ParseDuration(value)
	case "ports":
		example = "a range such as 30000-32767"
		_, err = utilnet.ParsePortRange(value)
	case "ip":
		if value != "" && !isIP(strings.TrimSpace(value)) {
			return "the value must be an IP address"
		}
	case "map":
		sign, form := "=", "KEY=VALUE"
		if name == "eviction-hard" || name == "eviction-soft" {
			sign, form = "<", "memory.available<500Mi"
		}
		if !allTrue(items(value), func(item string) bool { return strings.Contains(item, sign) }) {
			return "write the value like " + form + ", with commas between several"
		}
	}
	if err != nil {
		return "the value must be " + example
	}
	return ""
}

func items(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// listProblem checks the lists of feature gates, admission plugins and labels, which have no secrets.
func (p programFlags) listProblem(name, value string) string {
	for _, item := range items(value) {
		key, setting, _ := strings.Cut(item, "=")
		key, setting = strings.TrimSpace(key), strings.TrimSpace(setting)
		switch {
		case name == "node-labels":
			if reason := NodeLabelProblem(key, setting); reason != "" {
				return reason
			}
		case p.known == nil:
		case name == "feature-gates":
			key = strings.TrimPrefix(key, "kube:")
			on, err := strconv.ParseBool(setting)
			switch locked, exists := p.known["gate"][key]; {
			case err != nil:
				return "write the value like Name=true, with commas between several"
			case !exists:
				return fmt.Sprintf("Kubernetes %s has no feature gate %q: correct or remove it", p.version, key)
			case locked == strconv.FormatBool(!on):
				return fmt.Sprintf("the feature gate %s is always %s in Kubernetes %s: remove it", key, locked, p.version)
			}
		case name == "enable-admission-plugins", name == "disable-admission-plugins":
			if _, exists := p.known["plugin"][item]; !exists {
				return fmt.Sprintf("Kubernetes %s has no admission plugin %q: correct or remove it, and write no spaces", p.version, item)
			}
		}
	}
	return ""
}

var flagChoices = map[string][]string{
	"tls-min-version":         {"VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"},
	"logging-format":          {"text", "json"},
	"cgroup-driver":           {"systemd", "cgroupfs"},
	"cpu-manager-policy":      {"none", "static"},
	"topology-manager-policy": {"none", "best-effort", "restricted", "single-numa-node"},
	"cloud-provider":          {"external"},
}

// meaningProblem checks values that a program parses, and then refuses.
func (p programFlags) meaningProblem(name, value string) string {
	choices := flagChoices[name]
	switch {
	case value == "":
	case choices != nil && p.known != nil && !slices.Contains(choices, value):
		return "the value must be one of " + strings.Join(choices, ", ")
	case name == "oidc-issuer-url" && !isHTTPS(value):
		return "the value must begin with https://"
	case name == "oidc-issuer-url" && p.values["oidc-client-id"] == "", name == "oidc-client-id" && p.values["oidc-issuer-url"] == "":
		return "set both oidc-issuer-url and oidc-client-id"
	case name == "eviction-soft" && p.values["eviction-soft-grace-period"] == "":
		return "also set eviction-soft-grace-period, such as memory.available=1m"
	case name == "anonymous-auth" && p.name == APIServer:
		if on, _ := strconv.ParseBool(value); !on {
			return "kubeadm joins nodes and checks the health of API servers without credentials: remove it"
		}
	}
	return ""
}

// kubeletLabels are in the domains of Kubernetes, and yet a kubelet may set them.
var kubeletLabels = regexp.MustCompile(`^((.+\.)?(kubelet|node)\.kubernetes\.io/.*|kubernetes\.io/(hostname|os|arch)|` +
	`beta\.kubernetes\.io/(os|arch|instance-type)|(topology|failure-domain\.beta)\.kubernetes\.io/(zone|region))$`)

var reservedLabels = regexp.MustCompile(`^(.+\.)?(kubernetes|k8s)\.io/`)

// NodeLabelProblem explains why a kubelet does not start with a label; empty if it does.
func NodeLabelProblem(key, value string) string {
	if reservedLabels.MatchString(key) && !kubeletLabels.MatchString(key) {
		return fmt.Sprintf("a kubelet may not set the label %q: use a domain of your own, or node.kubernetes.io", key)
	}
	return LabelProblem(key, value)
}

// LabelProblem explains why a key and a value are invalid for a label or a taint; empty if they are valid.
func LabelProblem(key, value string) string {
	if len(validation.IsQualifiedName(key)) > 0 {
		return fmt.Sprintf("%q is not a valid key: write it like rack or example.com/rack", key)
	}
	if len(validation.IsValidLabelValue(value)) > 0 {
		return fmt.Sprintf("%q is not a valid value of %s: use at most 63 letters, digits, '-', '_' and '.', and begin and end with a letter or digit", value, key)
	}
	return ""
}
