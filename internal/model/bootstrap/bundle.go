// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"strings"
)

const (
	signerName   = "ca-signer.crt"
	preparePhase = "control-plane-prepare"
)

// joinsWithBundle reports whether a control plane joins with several authorities in ca.crt.
func joinsWithBundle(in Input) bool { return in.RotatingAuthorities && in.Step == JoinControlPlane }

func certificatePath(in Input, name string) string {
	return path.Join(cmp.Or(in.Spec.ClusterConfiguration.CertificatesDir, defaultCertificatesDir), name)
}

// signerFile has only the certificate that belongs to ca.key.
func signerFile(in Input) (file, error) {
	first, _ := pem.Decode(in.Certificates.ClusterCA.Cert)
	if first == nil {
		return file{}, fmt.Errorf("Secret %s-ca, key tls.crt: it holds no PEM certificate; restore it", in.ClusterName)
	}
	return file{path: certificatePath(in, signerName), owner: rootOwner, permissions: "0640", content: string(pem.EncodeToMemory(first))}, nil
}

// bundleJoinCommand splits kubeadm join in two, to correct two of its files before they are used:
//   - kube-controller-manager refuses to start unless the file of its signer has exactly one certificate.
//   - admin.conf gets only the first authority, but kubeadm uses it with API servers of both.
func bundleJoinCommand(in Input, join string) string {
	settings := in.Spec.JoinConfiguration
	// The flag replaces the list in the configuration.
	join += " --skip-phases=" + quoteShell(strings.Join(append([]string{preparePhase}, settings.SkipPhases...), ","))
	// kubeadm refuses single checks beside "all".
	if !slices.ContainsFunc(settings.NodeRegistration.IgnorePreflightErrors, func(check string) bool { return strings.EqualFold(check, "all") }) {
		for _, component := range []string{"apiserver", "controller-manager", "scheduler"} {
			join += " --ignore-preflight-errors=FileAvailable--etc-kubernetes-manifests-kube-" + component + ".yaml"
		}
	}
	return strings.Join([]string{
		"kubeadm join phase " + preparePhase + " all --config " + configPath(in),
		`sed -i '/--cluster-signing-cert-file=/s|/ca\.crt|/` + signerName + `|' /etc/kubernetes/manifests/kube-controller-manager.yaml`,
		`sed -i "s|certificate-authority-data:.*|certificate-authority-data: $(base64 -w0 ` + quoteShell(certificatePath(in, "ca.crt")) + `)|" /etc/kubernetes/admin.conf`,
		join,
	}, " && ")
}
