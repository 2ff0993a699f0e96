// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"net"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	utilsnet "k8s.io/utils/net"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

func (j *judge) nodeRegistration(at string, spec bootstrapv1.NodeRegistrationOptions) {
	j.check(at+".name", spec.Name, isNodeName, "is not a name for a Node; use letters, digits, '-' and '.', and begin and end with a letter or digit")
	j.check(at+".criSocket", spec.CRISocket, isSocket, "is not a socket; write it like unix:///run/containerd/containerd.sock")
	if spec.Taints != nil {
		for i, taint := range *spec.Taints {
			j.taint(fmt.Sprintf("%s.taints[%d]", at, i), taint)
		}
	}
	ignored := spec.IgnorePreflightErrors
	if slices.ContainsFunc(ignored, isAll) && !allTrue(ignored, isAll) {
		j.findings = append(j.findings, Finding{at + ".ignorePreflightErrors", strings.Join(ignored, ", "), "has all and single checks, which kubeadm refuses; keep one of the two"})
	}
}

func (j *judge) taint(at string, taint corev1.Taint) {
	j.check(at+".key", taint.Key, func(key string) bool { return len(validation.IsQualifiedName(key)) == 0 }, "is not a key of a taint; write it like example.com/dedicated")
	j.check(at+".value", taint.Value, func(value string) bool { return len(validation.IsValidLabelValue(value)) == 0 },
		"is not a value of a taint; use at most 63 letters, digits, '-', '_' and '.', and begin and end with a letter or digit")
	j.check(at+".effect", string(taint.Effect), isEffect, "is not an effect of a taint; use NoSchedule, PreferNoSchedule or NoExecute")
}

// localEndpoint checks the address at which an API server listens.
func (j *judge) localEndpoint(at string, spec bootstrapv1.APIEndpoint) {
	address := spec.AdvertiseAddress
	j.check(at+".advertiseAddress", address, isIP, "is not an IP address; give an address of the machine, or remove the field to have kubeadm detect it")
	if spec.BindPort != 0 && !isPort(strconv.Itoa(int(spec.BindPort))) {
		j.findings = append(j.findings, Finding{at + ".bindPort", strconv.Itoa(int(spec.BindPort)), "is not a port; use 1 to 65535"})
	}
	// By default, kube-apiserver exits if the families differ.
	arguments := j.Spec.ClusterConfiguration.APIServer.ExtraArgs
	for _, flag := range []string{"endpoint-reconciler-type", "service-cluster-ip-range", "advertise-address"} {
		if _, found := lastValue(arguments, flag); found {
			return
		}
	}
	services, _ := parseNetworks(ServicesPath, j.Network.ServiceCIDRs)
	ip := utilsnet.ParseIPSloppy(address)
	isSpecific := ip != nil && !ip.IsLoopback() && !ip.IsUnspecified()
	ofOtherFamily := len(services) > 0 && (ip.To4() != nil) != services[0].Addr().Is4()
	if isSpecific && ofOtherFamily {
		j.findings = append(j.findings, Finding{at + ".advertiseAddress", address,
			fmt.Sprintf("is of another IP family than the first network of Services, %s, and kube-apiserver does not start; use the same family for both", services[0])})
	}
}

var (
	tokenPattern = regexp.MustCompile(`^[a-z0-9]{6}\.[a-z0-9]{16}$`)
	groupPattern = regexp.MustCompile(`^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$`)
)

func (j *judge) bootstrapTokens(at string, tokens []bootstrapv1.BootstrapToken) {
	const authentication = "authentication"
	for i, token := range tokens {
		for n, usage := range token.Usages {
			j.check(fmt.Sprintf("%s[%d].usages[%d]", at, i, n), usage, func(usage string) bool { return usage == "signing" || usage == authentication },
				"is not a usage of a bootstrap token; use signing or authentication")
		}
		for n, group := range token.Groups {
			j.check(fmt.Sprintf("%s[%d].groups[%d]", at, i, n), group, groupPattern.MatchString, "is not a group for bootstrap tokens; write it like system:bootstrappers:example")
		}
		if len(token.Groups) > 0 && len(token.Usages) > 0 && !slices.Contains(token.Usages, authentication) {
			j.findings = append(j.findings, Finding{fmt.Sprintf("%s[%d].groups", at, i), strings.Join(token.Groups, ", "), "has no effect without the usage authentication; add it to usages, or remove the groups"})
		}
	}
}

func (j *judge) caCertPath(at, file string) {
	j.check(at, file, func(file string) bool { return path.IsAbs(file) && strings.HasSuffix(file, ".crt") }, "is not an absolute path that ends with .crt; write it like /etc/kubernetes/pki/ca.crt")
}

// discovery never shows a token.
func (j *judge) discovery(at string, spec bootstrapv1.Discovery) {
	if token := spec.TLSBootstrapToken; token != "" && !j.replaced(token) && !tokenPattern.MatchString(token) {
		j.findings = append(j.findings, Finding{Path: at + ".tlsBootstrapToken", Reason: "it is not of the form abcdef.0123456789abcdef; correct it, or remove it to use the token of the discovery"})
	}
	j.check(at+".file.kubeConfigPath", spec.File.KubeConfigPath, isFileOrHTTPS, "is neither a path nor an https:// URL; give one of the two")
}

// isNodeName accepts upper case, because kubeadm lowers it.
func isNodeName(name string) bool {
	return len(validation.IsDNS1123Subdomain(strings.ToLower(strings.TrimSpace(name)))) == 0
}

// isSocket accepts a path, because kubeadm adds the scheme.
func isSocket(socket string) bool {
	if !strings.HasPrefix(socket, "unix") {
		socket = "unix://" + socket
	}
	parsed, err := url.Parse(socket)
	return err == nil && parsed.Scheme == "unix"
}

func isFileOrHTTPS(text string) bool {
	parsed, err := url.Parse(text)
	return err == nil && (parsed.Scheme == "" || parsed.Scheme == "https")
}

func isEffect(effect string) bool {
	return slices.Contains([]corev1.TaintEffect{corev1.TaintEffectNoSchedule, corev1.TaintEffectPreferNoSchedule, corev1.TaintEffectNoExecute}, corev1.TaintEffect(effect))
}

func isHostPort(text string) bool {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host = text
	}
	return (port == "" || isPort(port)) && (isIP(host) || len(validation.IsDNS1123Subdomain(host)) == 0)
}

func isPort(text string) bool {
	number, err := strconv.ParseUint(text, 10, 16)
	return err == nil && number > 0
}

func isAll(check string) bool { return strings.EqualFold(check, "all") }

func allTrue(list []string, holds func(string) bool) bool {
	return !slices.ContainsFunc(list, func(item string) bool { return !holds(item) })
}
