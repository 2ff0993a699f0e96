// SPDX-License-Identifier: Apache-2.0

package initkeys

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	folder     = "/etc/kubernetes/"
	pki        = folder + "pki/"
	configPath = "/run/kubeadm/kubeadm.yaml"
	configFlag = " --config " + configPath
)

var (
	// comparedVersion matches the versions whose kubeadm has passed TestFilesEqualKubeadms.
	comparedVersion = regexp.MustCompile(`^v1\.(36|37)\.\d+$`)
	plainInit       = regexp.MustCompile(`^kubeadm init( --ignore-preflight-errors=\S+)?` + configFlag + `( --v \d+)? && `)
	// ownCertificates matches the settings that can change a leaf.
	ownCertificates = regexp.MustCompile(`\b(certificatesDir|certificateValidityPeriod|encryptionAlgorithm|featureGates|localAPIEndpoint|skipPhases|` +
		`external|serverCertSANs|peerCertSANs)"?:|hostname-override`)
)

// settings has fields of the ClusterConfiguration and of the InitConfiguration.
type settings struct {
	ClusterName, ControlPlaneEndpoint, KubernetesVersion string
	NodeRegistration                                     struct{ Name string }
}

// Supply returns a copy of the steps in which kubeadm init finds certificates for the keys in stock, and generates only the others.
// The steps stay as they are if kubeadm's own result could differ. kubeadm also reports any error in them.
func (s *Stock) Supply(steps []cloudconfig.Step, node Node) []cloudconfig.Step {
	at, files := filesBeforeInit(steps)
	config, ok := readSettings(files[configPath], node)
	if !ok {
		return steps
	}
	all, script := leaves(node, config.ControlPlaneEndpoint), []string(nil)
	var skipped []string
	for i, key := range s.take() {
		leaf := all[i]
		ca, err := tls.X509KeyPair(files[pki+leaf.authority+".crt"], files[pki+leaf.authority+".key"])
		if err != nil || len(ca.Certificate) != 1 || ca.Leaf == nil {
			return steps
		}
		certificate, private, err := leaf.sign(node, ca, key)
		if err != nil {
			return steps
		}
		if path := pki + leaf.name; leaf.server == "" {
			script = append(script, fmt.Sprintf("[ -e %[1]s.crt ] || [ -e %[1]s.key ] || { %[2]s; %[3]s; }",
				path, write(path+".key", "077", private), write(path+".crt", "022", certificate)))
			continue
		}
		content, err := leaf.kubeconfig(config.ClusterName, ca.Leaf, certificate, private)
		if err != nil {
			return steps
		}
		path := folder + leaf.name + ".conf"
		script = append(script, fmt.Sprintf("[ -e %s ] || { %s; }", path, write(path, "077", content)))
		skipped = append(skipped, "kubeconfig/"+leaf.name) // these phases generate a key before they look for the file
	}
	if len(script) == 0 {
		return steps
	}
	command := steps[at].(cloudconfig.Command)
	if len(skipped) > 0 {
		command.Shell = strings.Replace(command.Shell, configFlag, configFlag+" --skip-phases="+strings.Join(skipped, ","), 1)
	}
	setup := cloudconfig.Setup{What: "write certificates for kubeadm", Script: strings.Join(script, "\n")}
	return slices.Concat(steps[:at], []cloudconfig.Step{setup, command}, steps[at+1:])
}

// write starts no process, unlike a cloudconfig.WriteFile.
func write(path, umask string, content []byte) string {
	return fmt.Sprintf("umask %s; printf %%s %s > %s", umask, shell.Literal(string(content)), path)
}

// filesBeforeInit returns no files unless kubeadm init is the first command: any other could change them, or the node's name or address.
func filesBeforeInit(steps []cloudconfig.Step) (at int, files map[string][]byte) {
	files = map[string][]byte{}
	for i, step := range steps {
		switch step := step.(type) {
		case cloudconfig.WriteFile:
			if files[step.Path] = step.Content; step.Append {
				delete(files, step.Path)
			}
		case cloudconfig.Setup:
			return 0, nil
		case cloudconfig.Command:
			if !plainInit.MatchString(step.Shell) {
				return 0, nil
			}
			return i, files
		}
	}
	return 0, nil
}

func readSettings(text []byte, node Node) (config settings, ok bool) {
	for document := range bytes.SplitSeq(text, []byte("\n---\n")) {
		if yaml.Unmarshal(document, &config) != nil {
			return config, false
		}
	}
	_, _, err := net.SplitHostPort(config.ControlPlaneEndpoint)
	name := config.NodeRegistration.Name
	return config, err == nil && config.ClusterName != "" && (name == "" || name == node.Name) &&
		comparedVersion.MatchString(config.KubernetesVersion) && !ownCertificates.Match(text)
}
