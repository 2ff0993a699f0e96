// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"regexp"
	"strings"
)

var (
	readsFile = regexp.MustCompile(`^(config|[-a-z]+-(file|cafile|certfile|keyfile)|(authentication|authorization|encryption-provider|cloud)-config|` +
		`kubelet-(certificate-authority|client-certificate|client-key))$`)
	kubeletReadsFile = regexp.MustCompile(`^(client-ca-file|tls-(cert|private-key)-file|image-credential-provider-config|resolv-conf)$`)
	mounted          = regexp.MustCompile(`^/(etc/(kubernetes/pki|ssl/certs|ca-certificates|pki/ca-trust|pki/tls/certs)|usr/(local/)?share/ca-certificates)/`)
)

// ReadsFile reports whether the value of a flag is a file that the program needs.
func ReadsFile(program, flag string) bool {
	switch program {
	case Kubelet:
		return kubeletReadsFile.MatchString(flag)
	case Etcd:
		return strings.HasSuffix(flag, "-file")
	}
	return readsFile.MatchString(flag)
}

// Sees reports whether a program sees a file of its machine through the volumes that kubeadm gives its Pod by default.
func Sees(program, file string) bool {
	switch program {
	case Kubelet:
		return true
	case Etcd:
		return strings.HasPrefix(file, "/etc/kubernetes/pki/etcd/") || strings.HasPrefix(file, "/var/lib/etcd/")
	case Scheduler:
		return false
	}
	return mounted.MatchString(file)
}
