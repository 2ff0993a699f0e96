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
	Etcd              = "etcd"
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

// Flags returns the flags with which a program does not start, with their names as paths. Values may be secret, so the findings have none,
// apart from the names of feature gates, plugins and labels. For a version that flags.txt lacks, only the form of names is checked.
func Flags(program, kubernetes string, flags map[string]string) (findings []Finding) {
	p := newProgramFlags(program, kubernetes, flags)
	for _, name := range slices.Sorted(maps.Keys(p.values)) {
		if reason := cmp.Or(p.nameProblem(name), p.valueProblem(name, p.values[name]), p.relationProblem(name)); reason != "" {
			findings = append(findings, flagFinding(name, reason))
		}
	}
	return findings
}

// flagFinding leaves out a value that was written into the name.
func flagFinding(name, reason string) Finding {
	shown, _, _ := strings.Cut(strings.ReplaceAll(name, " ", "="), "=")
	return Finding{Path: shown, Reason: reason}
}

// Knows reports whether flags.txt has a version of Kubernetes.
func Knows(kubernetes string) bool { return namesOf(kubernetes) != nil }

// Plugins returns the admission plugins of a version; none if it is unknown.
func Plugins(kubernetes string) []string {
	return slices.Sorted(maps.Keys(namesOf(kubernetes)["plugin"]))
}

// KubeletFlag returns the flag that is spelled like a field of the kubelet's configuration, in any known version; empty if there is none.
func KubeletFlag(field string) string {
	return kubeletFlags()[strings.ToLower(strings.ReplaceAll(field, ".", ""))]
}

var kubeletFlags = sync.OnceValue(func() map[string]string {
	flags := map[string]string{}
	for _, names := range flagTypes() {
		for flag := range names[Kubelet] {
			flags[strings.ReplaceAll(flag, "-", "")] = flag
		}
	}
	return flags
})

func namesOf(kubernetes string) map[string]map[string]string {
	if parsed, err := version.ParseGeneric(kubernetes); err == nil && parsed.Major() == 1 {
		return flagTypes()[parsed.Minor()]
	}
	return nil
}

type programFlags struct {
	name, version string
	known         map[string]map[string]string
	values        map[string]string
	// discreet keeps even the entries of lists out of the findings.
	discreet bool
}

func newProgramFlags(program, kubernetes string, flags map[string]string) programFlags {
	p := programFlags{name: program, version: kubernetes, known: namesOf(kubernetes), values: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(flags)) { // of two spellings, the program takes the last
		p.values[p.normal(name)] = flags[name]
	}
	return p
}

// normal returns a name as the program reads it.
func (p programFlags) normal(name string) string {
	if p.name == Etcd {
		return name
	}
	return strings.ReplaceAll(name, "_", "-")
}

func (p programFlags) nameProblem(name string) string {
	_, exists := p.known[p.name][name]
	switch {
	case strings.HasPrefix(name, "-"):
		return "write the name without its leading dashes"
	case strings.ContainsAny(name, "= "):
		return "write a flag as NAME: VALUE"
	case !flagName.MatchString(name), p.known != nil && !exists:
		return p.unknown(name)
	}
	return ""
}

func (p programFlags) valueProblem(name, value string) string {
	if p.name == Kubelet && strings.ContainsAny(value, " \t\n") && !strings.ContainsAny(value, `"'\`) {
		return "the kubelet's service splits its flags at spaces: remove them from the value"
	}
	return cmp.Or(typeProblem(p.known[p.name][name], name, value), p.listProblem(name, value), p.meaningProblem(name, value))
}

func (p programFlags) unknown(name string) string {
	text := strings.TrimSpace(p.name+" "+p.version) + " has no such flag: "
	if p.name == Etcd && p.version != "" {
		text = "the etcd of Kubernetes " + p.version + " has no such flag: "
	}
	if other := Nearest(name, slices.Sorted(maps.Keys(p.known[p.name]))); other != "" {
		return text + "did you mean " + other + "?"
	}
	if _, stable := p.known[p.name][strings.TrimPrefix(name, "experimental-")]; stable {
		return text + "did you mean " + strings.TrimPrefix(name, "experimental-") + "?"
	}
	switch {
	case p.name == Kubelet && p.discreet:
		return text + "remove it; a setting of its configuration file belongs into a patch for kubeletconfiguration"
	case p.name == Kubelet:
		return text + "remove it; a setting of its configuration file belongs into the variable kubeletConfig"
	}
	return text + "remove it"
}

// Nearest returns a name that differs only in case, dashes, and two adjacent letters at most; empty if there is none.
func Nearest(name string, known []string) (best string) {
	plain := func(text string) string { return strings.ToLower(strings.ReplaceAll(text, "-", "")) }
	least := 3
	for _, other := range known {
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
	case "uint":
		example = "a whole number without a unit or a sign"
		_, err = strconv.ParseUint(value, 0, 64)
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

// listProblem checks the lists of feature gates, admission plugins and labels.
func (p programFlags) listProblem(name, value string) string {
	for i, item := range items(value) {
		reason, kind := p.itemProblem(name, item)
		if reason != "" && p.discreet {
			return fmt.Sprintf("entry %d is no %s that %s accepts: correct or remove it", i+1, kind, strings.TrimSpace(p.name+" "+p.version))
		} else if reason != "" {
			return reason
		}
	}
	return ""
}

func (p programFlags) itemProblem(name, item string) (reason, kind string) {
	key, setting, _ := strings.Cut(item, "=")
	key, setting = strings.TrimSpace(key), strings.TrimSpace(setting)
	switch {
	case name == "node-labels":
		return NodeLabelProblem(key, setting), "label"
	case p.known == nil:
	case name == "feature-gates":
		reason = "write the value like Name=true, with commas between several"
		if on, err := strconv.ParseBool(setting); err == nil {
			reason = GateProblem(p.name, p.version, strings.TrimPrefix(key, "kube:"), on)
		}
		return reason, "setting of a feature gate"
	case name == "enable-admission-plugins", name == "disable-admission-plugins":
		if _, exists := p.known["plugin"][item]; !exists {
			return fmt.Sprintf("Kubernetes %s has no admission plugin %q: correct or remove it, and write no spaces", p.version, item), "admission plugin"
		}
	}
	return "", ""
}

// GateProblem explains why a program does not start with a feature gate; empty if it does, or if the version is unknown.
func GateProblem(program, kubernetes, gate string, on bool) string {
	gates, owner := namesOf(kubernetes)["gate"], "Kubernetes "+kubernetes
	if program == Etcd {
		gates, owner = namesOf(kubernetes)["etcd-gate"], "the etcd of "+owner
	}
	switch locked, exists := gates[gate]; {
	case gates == nil:
	case !exists:
		return fmt.Sprintf("%s has no feature gate %q: correct or remove it", owner, gate)
	case locked == strconv.FormatBool(!on):
		return fmt.Sprintf("the feature gate %s is always %s in %s: remove it", gate, locked, owner)
	}
	return ""
}

// Choices returns the values of a flag; nil if it takes others too.
func Choices(program, flag string) []string {
	if program == Etcd {
		return etcdChoices[flag]
	}
	return flagChoices[flag]
}

var flagChoices = map[string][]string{
	"tls-min-version":         {"VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"},
	"logging-format":          {"text", "json"},
	"cgroup-driver":           {"systemd", "cgroupfs"},
	"cpu-manager-policy":      {"none", "static"},
	"topology-manager-policy": {"none", "best-effort", "restricted", "single-numa-node"},
	"topology-manager-scope":  {"container", "pod"},
	"hairpin-mode":            {"promiscuous-bridge", "hairpin-veth", "none"},
	"cloud-provider":          {"external"},
}

// meaningProblem checks values that a program parses, and then refuses.
func (p programFlags) meaningProblem(name, value string) string {
	choices := Choices(p.name, name)
	switch {
	case value == "":
	case choices != nil && p.known != nil && !slices.Contains(choices, value):
		return "the value must be one of " + strings.Join(choices, ", ")
	case name == "oidc-issuer-url" && !isHTTPS(value):
		return "the value must begin with https://"
	case name == "auto-compaction-retention" && typeProblem("uint", name, value) != "" && typeProblem("duration", name, value) != "":
		return "the value must be a whole number, or a time with a unit up to hours, such as 30m"
	}
	return ""
}

// relationProblem checks a flag against the others, and against the Pod that kubeadm writes.
func (p programFlags) relationProblem(name string) string {
	value := p.values[name]
	switch {
	case value == "":
	case p.name == Etcd:
		return p.etcdRelationProblem(name)
	case p.name != APIServer:
	case strings.HasPrefix(name, "oidc-") && p.values["authentication-config"] != "":
		return "the API server refuses it together with authentication-config: describe the issuer under jwt in that file"
	case (name == "authorization-mode" || strings.HasPrefix(name, "authorization-webhook-")) && p.values["authorization-config"] != "":
		return "the API server refuses it together with authorization-config: list all authorizers in that file"
	case name == "oidc-issuer-url" && p.values["oidc-client-id"] == "", name == "oidc-client-id" && p.values["oidc-issuer-url"] == "":
		return "set both oidc-issuer-url and oidc-client-id"
	case name == "anonymous-auth":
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
