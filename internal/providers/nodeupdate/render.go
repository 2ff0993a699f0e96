// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// work has the files of an attempt by name, and the paths on the node that it changes.
type work struct {
	files            map[string]string
	written, removed []string
}

// render uses the facts of the command begin.
func render(on target, prepare inplace.Prepare, in bootstrap.Input, facts map[string]string) (work, error) {
	endpoint := bootstrapv1.APIEndpoint{AdvertiseAddress: on.node.Address}
	if found, err := netip.ParseAddrPort(strings.Trim(facts["endpoint"], `"'`)); err == nil {
		endpoint = bootstrapv1.APIEndpoint{AdvertiseAddress: found.Addr().String(), BindPort: int32(found.Port())}
	} else if machines.IsControlPlane(on.machine) {
		return work{}, fmt.Errorf("%s has no manifest of kubeadm for its API server; replace the machine", on.node.Name)
	}
	update, err := bootstrap.RenderUpdate(in, prepare.Old, on.machine.Status.NodeRef.Name, endpoint)
	if err != nil {
		return work{}, err
	}
	metadata := on.node.Updater.Metadata()
	steps, stepsErr := cloudconfig.Parse(update.Changes, metadata)
	before, beforeErr := cloudconfig.Parse(update.OldPaths, metadata)
	after, afterErr := cloudconfig.Parse(update.NewPaths, metadata)
	if err := cmp.Or(stepsErr, beforeErr, afterErr); err != nil {
		return work{}, err
	}
	owned, configuration := pathsOf(after), ""
	steps = slices.DeleteFunc(on.node.Updater.Adapt(steps), func(step cloudconfig.Step) bool {
		file, _ := step.(cloudconfig.WriteFile)
		if file.Path == bootstrap.UpdateConfigPath {
			configuration = string(file.Content)
		}
		return file.Path == bootstrap.UpdateConfigPath
	})
	result := work{
		// The provider's patches in /run only feed kubeadm.
		written: slices.DeleteFunc(pathsOf(steps), func(path string) bool { return !slices.Contains(owned, path) }),
		removed: slices.DeleteFunc(pathsOf(before), func(path string) bool { return slices.Contains(owned, path) }),
	}
	result.files = map[string]string{
		path.Base(access.UpdateScript): script(), access.UpdateUnit: unitText, "settings": settings(on, prepare, owned),
		"kubeadm.yaml": configuration + "---\n" + kubeletConfiguration(facts), "files.sh": cloudconfig.PlainScript(steps),
		"owned": lines(owned), "written": lines(result.written), "removed": lines(result.removed),
	}
	return result, nil
}

func lines(list []string) string { return strings.Join(list, "\n") + "\n" }

func pathsOf(steps []cloudconfig.Step) (paths []string) {
	for _, step := range steps {
		if file, ok := step.(cloudconfig.WriteFile); ok {
			paths = append(paths, file.Path)
		}
	}
	return paths
}

// kubeletConfiguration prefers that of the cluster, because the node's own includes the old patches.
func kubeletConfiguration(facts map[string]string) string {
	var shared corev1.ConfigMap
	_ = json.Unmarshal([]byte(decode(facts["shared"])), &shared) // empty if the API has never answered
	return cmp.Or(shared.Data["kubelet"], decode(facts["local"]))
}

// settings returns the variables of the script. The components are in the order of their start.
func settings(on target, prepare inplace.Prepare, owned []string) string {
	var components, certificates, minor string
	if cluster := prepare.New.ClusterConfiguration; machines.IsControlPlane(on.machine) {
		if components = "kube-apiserver kube-controller-manager kube-scheduler"; len(cluster.Etcd.External.Endpoints) == 0 {
			components = "etcd " + components
		}
		if (prepare.Renew || prepare.From != prepare.To) && !slices.ContainsFunc(owned, bootstrap.IsRenewed) {
			certificates = cmp.Or(cluster.CertificatesDir, "/etc/kubernetes/pki")
		}
		from, fromErr := versions.Parse(prepare.From)
		if to, err := versions.Parse(prepare.To); err != nil || fromErr != nil || from.Minor() != to.Minor() {
			minor = "true"
		}
	}
	return fmt.Sprintf("node=%s previous=%s components=%s certificates=%s minor=%s\n",
		shell.Literal(on.machine.Status.NodeRef.Name), shell.Literal(prepare.From), shell.Literal(components), shell.Literal(certificates), minor)
}
