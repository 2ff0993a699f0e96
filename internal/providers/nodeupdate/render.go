// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// render returns the work of the agent.
func render(on target, prepare inplace.Prepare, in bootstrap.Input, facts protocol.Facts) (protocol.Work, error) {
	endpoint := bootstrapv1.APIEndpoint{AdvertiseAddress: on.node.Address}
	if found, err := netip.ParseAddrPort(facts.Endpoint); err == nil {
		endpoint = bootstrapv1.APIEndpoint{AdvertiseAddress: found.Addr().String(), BindPort: int32(found.Port())}
	} else if machines.IsControlPlane(on.machine) {
		return protocol.Work{}, fmt.Errorf("%s has no manifest of kubeadm for its API server; replace the machine", on.node.Name)
	}
	update, err := bootstrap.RenderUpdate(in, prepare.Old, on.machine.Status.NodeRef.Name, endpoint)
	if err != nil {
		return protocol.Work{}, err
	}
	metadata := on.node.Updater.Metadata()
	steps, stepsErr := cloudconfig.Parse(update.Changes, metadata)
	before, beforeErr := cloudconfig.Parse(update.OldPaths, metadata)
	after, afterErr := cloudconfig.Parse(update.NewPaths, metadata)
	if err := cmp.Or(stepsErr, beforeErr, afterErr); err != nil {
		return protocol.Work{}, err
	}
	owned, configuration := pathsOf(after), ""
	// Hosts of earlier versions lack these patches, which must not cause a restart.
	steps = on.node.Updater.Adapt(steps)
	if facts.QuickProbes || prepare.From != prepare.To {
		steps = cloudconfig.WithQuickStaticPods(steps)
	}
	steps = slices.DeleteFunc(steps, func(step cloudconfig.Step) bool {
		file, _ := step.(cloudconfig.WriteFile)
		if file.Path == bootstrap.UpdateConfigPath {
			configuration = string(file.Content)
		}
		return file.Path == bootstrap.UpdateConfigPath
	})
	work := controlPlaneWork(on, prepare, owned)
	work.NodeName, work.Previous, work.Owned = on.machine.Status.NodeRef.Name, prepare.From, owned
	others, kernel := cloudconfig.TakeKernelFiles(steps)
	work.Kubeadm, work.Files, work.Kernel = configuration+"---\n"+facts.Kubelet, cloudconfig.PlainScript(others), kernel
	work.Secrets, work.SecretPaths = secretsOf(prepare, in)
	// The provider's patches in /run only feed kubeadm.
	work.Written = slices.DeleteFunc(pathsOf(steps), func(path string) bool { return !slices.Contains(owned, path) })
	work.Removed = slices.DeleteFunc(pathsOf(before), func(path string) bool { return slices.Contains(owned, path) })
	hadPatch := func(path string) bool {
		return strings.HasPrefix(path, protocol.PatchesFolder+"/") && slices.Contains(pathsOf(before), path)
	}
	if facts.KubeletIsOwn && slices.ContainsFunc(slices.Concat(work.Written, work.Removed), hadPatch) {
		return protocol.Work{}, fmt.Errorf("%s cannot read the ConfigMap kubelet-config, without which its kubelet would keep the old settings; "+
			"the update continues when the cluster's API answers", on.node.Name)
	}
	return work, nil
}

// secretsOf returns the new contents of the files from Secrets, and the paths at which the node has the old ones.
func secretsOf(prepare inplace.Prepare, in bootstrap.Input) (contents [][]byte, paths []string) {
	for _, file := range prepare.New.Files {
		if from := file.ContentFrom.Secret; from.Name != "" {
			contents = append(contents, hardening.Decode(in.Secrets[bootstrap.SecretKey{Name: from.Name, Key: from.Key}], file.Encoding))
		}
	}
	for _, file := range prepare.Old.Files {
		if file.ContentFrom.Secret.Name != "" {
			paths = append(paths, file.Path)
		}
	}
	return contents, paths
}

func pathsOf(steps []cloudconfig.Step) (paths []string) {
	for _, step := range steps {
		if file, ok := step.(cloudconfig.WriteFile); ok {
			paths = append(paths, file.Path)
		}
	}
	return paths
}

// controlPlaneWork is empty for a worker.
func controlPlaneWork(on target, prepare inplace.Prepare, owned []string) (work protocol.Work) {
	if !machines.IsControlPlane(on.machine) {
		return work
	}
	cluster := prepare.New.ClusterConfiguration
	if len(cluster.Etcd.External.Endpoints) == 0 {
		work.Components = []string{"etcd"}
	}
	work.Components = append(work.Components, "kube-apiserver", "kube-controller-manager", "kube-scheduler")
	// Other names renew all certificates, because the controllers take the expiry of the API server's for that of all.
	work.Names = bootstrap.NamesDiffer(prepare.Old, prepare.New)
	if work.Names || (prepare.Renew || prepare.From != prepare.To) && !slices.ContainsFunc(owned, bootstrap.IsRenewed) {
		work.Certificates = cmp.Or(cluster.CertificatesDir, "/etc/kubernetes/pki")
	}
	from, fromErr := versions.Parse(prepare.From)
	to, err := versions.Parse(prepare.To)
	work.Minor = err != nil || fromErr != nil || from.Minor() != to.Minor()
	return work
}
