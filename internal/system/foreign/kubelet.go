// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"
)

// KubeletUnreachable reports that the API server cannot connect to a kubelet.
func KubeletUnreachable(err error) bool { return errorHas(err, "error dialing backend") }

// KubeletLacksPod reports that a kubelet does not know the Pod of a request.
func KubeletLacksPod(err error) bool { return errorHas(err, "pod not found", "pod does not exist") }

// PodPortClosed reports that nothing listens at the port of a port-forward.
func PodPortClosed(err error) bool { return errorHas(err, "connection refused") }

var (
	// kubeletErrorLine matches errors of klog, also as JSON, of the command line, and of Go. Its groups omit the time and the process, with
	// which the condition would change at each restart.
	kubeletErrorLine = regexp.MustCompile(`^[EF]\d{4} [^\]]*\] (.*)$|^\{"ts":.*?("msg":.*"err":.*)\}$|^((?:Error|panic|fatal error): .*)$`)
	// kubeletFlagValue matches the kubelet's refusal of a flag's value, which it repeats in its reason. The value may be a secret.
	kubeletFlagValue = regexp.MustCompile(`invalid argument .* for \\?"(?:-\w, )?(--[\w-]+)\\?" flag: .*?("?)$`)
)

// KubeletError returns the error in a line of the kubelet's log.
func KubeletError(line string) (text string, found bool) {
	parts := kubeletErrorLine.FindStringSubmatch(line)
	if parts == nil {
		return "", false
	}
	return strings.Join(parts[1:], ""), true
}

// WithoutKubeletFlagValue removes the value from the kubelet's refusal of a flag.
func WithoutKubeletFlagValue(text string) string {
	return kubeletFlagValue.ReplaceAllString(text, "invalid value for ${1}${2}")
}
