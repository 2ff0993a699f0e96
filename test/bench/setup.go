// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// writeSetup returns a folder for steps.sh with what the nodes of slipway create cluster get with some flags. The product's own code renders
// it, so a new default reaches the baselines too.
func (b *benchmark) writeSetup(ctx context.Context, version string, flags ...string) (string, error) {
	text, err := b.slipway(ctx, append([]string{"create", "cluster", clusterName, "--kubernetes-version", version, "--dry-run", "-o", "yaml"}, flags...)...)
	if err != nil {
		return "", err
	}
	files, err := setupFiles(text)
	if err != nil {
		return "", fmt.Errorf("render the baseline's files: %w", err)
	}
	folder, err := os.MkdirTemp(b.home, "baseline-")
	if err != nil {
		return "", err
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	return folder, err
}

// generated stands for the certificate authorities, which kubeadm generates in a baseline.
const generated = "generated\n"

func setupFiles(objects string) (map[string]string, error) {
	cluster, controlPlane, workers := &clusterv1.Cluster{}, &controlplanev1.KubeadmControlPlane{}, &bootstrapv1.KubeadmConfigTemplate{}
	for kind, object := range map[string]any{"Cluster": cluster, "KubeadmControlPlane": controlPlane, "KubeadmConfigTemplate": workers} {
		document, _ := cutKind(objects, kind)
		if err := yaml.Unmarshal([]byte(document), object); err != nil {
			return nil, err
		}
	}
	spec, ranges := controlPlane.Spec.KubeadmConfigSpec, cluster.Spec.ClusterNetwork
	entry, err := hardening.NewEntry(spec, rand.Reader)
	if err != nil {
		return nil, err
	}
	pair := bootstrap.KeyPair{Cert: []byte(generated), Key: []byte(generated)}
	in := bootstrap.Input{
		ClusterName: cluster.Name, KubernetesVersion: controlPlane.Spec.Version, ControlPlaneEndpoint: "endpoint.invalid:6443", OnHost: hardening.OnHosts(cluster),
		Network:      bootstrap.Network{PodCIDRs: ranges.Pods.CIDRBlocks, ServiceCIDRs: ranges.Services.CIDRBlocks, ServiceDomain: ranges.ServiceDomain},
		Certificates: bootstrap.Certificates{ClusterCA: pair, EtcdCA: pair, FrontProxyCA: pair, ServiceAccount: pair},
		Discovery:    bootstrap.Discovery{Token: "abcdef.0123456789abcdef", TokenTTL: time.Hour, CACertHashes: []string{"sha256:" + strings.Repeat("0", 64)}},
		Secrets:      map[bootstrap.SecretKey][]byte{bootstrap.DefaultsKey(cluster.Name): entry},
	}
	files := addonFiles(cluster)
	for in.Step, in.Spec = range map[bootstrap.Step]bootstrapv1.KubeadmConfigSpec{
		bootstrap.Init: spec, bootstrap.JoinControlPlane: spec, bootstrap.JoinWorker: workers.Spec.Template.Spec,
	} {
		if files[string(in.Step)], err = nodeScript(in); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// nodeScript has its files as plain text, in which steps.sh replaces the endpoint and the hash.
func nodeScript(in bootstrap.Input) (string, error) {
	rendered, err := bootstrap.Render(in)
	if err != nil {
		return "", err
	}
	steps, err := cloudconfig.Parse(rendered.Data, cloudconfig.Metadata{})
	var script strings.Builder
	for _, step := range cloudconfig.WithQuickStaticPods(cloudconfig.AdaptToContainers(steps)) {
		if file, ok := step.(cloudconfig.WriteFile); !ok {
			script.WriteString(cloudconfig.PlainScript([]cloudconfig.Step{step}))
		} else if string(file.Content) != generated {
			fmt.Fprintf(&script, "mkdir -p %s\ncat >%s <<'END'\n%s\nEND\n", path.Dir(file.Path), file.Path, file.Content)
		}
	}
	return script.String(), err
}

const dnsProbe = `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system}
spec: {template: {spec: {containers: [{name: coredns, readinessProbe: {periodSeconds: %d, failureThreshold: %d}}]}}}
`

// addonFiles has the objects that need a running add-on in last.yaml.
func addonFiles(cluster *clusterv1.Cluster) map[string]string {
	files, all := map[string]string{"network.yaml": network.Manifest()}, ""
	if addons.Selected(cluster, addons.Policies) {
		files["network.yaml"] = network.WithStartupProbe(network.WithPolicies())
	}
	files["network.yaml"] += fmt.Sprintf(dnsProbe, addons.DNSProbePeriod, addons.DNSProbeFailures)
	for _, name := range addons.Optional {
		if addons.Selected(cluster, name) {
			all += manifests.Manifest(name) + "\n---\n"
		}
	}
	files["last.yaml"], files["addons.yaml"] = cutKind(all, "APIService")
	if addons.Selected(cluster, addons.LoadBalancer) {
		pods, others := cutKind(files["addons.yaml"], "DaemonSet")
		files["addons.yaml"] = others + manifests.SpeakersKey(rand.Text()) + "---\n" + pods
		files["last.yaml"] += manifests.Pool([]string{"192.0.2.0/28"}, nil) // no Service asks for one
	}
	return files
}

// cutKind separates the documents of one kind from the others.
func cutKind(documents, kind string) (found, others string) {
	for document := range strings.SplitSeq(documents, "\n---\n") {
		if strings.Contains(document, "\nkind: "+kind+"\n") {
			found += document + "\n---\n"
		} else {
			others += document + "\n---\n"
		}
	}
	return found, others
}
