// SPDX-License-Identifier: Apache-2.0

package core

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

const clusterCAFile = "/etc/kubernetes/pki/ca.crt"

// authority is the view that an instance has of one authority, as PEM.
type authority struct {
	trusted string
	// signers may have signed the instance's own certificates.
	signers []string
}

// InstallAuthorities reads the authorities of a control plane from its bootstrap data. A worker gets them from cluster-info,
// and its certificate from any machine of the control plane.
func (c *WorkloadCluster) InstallAuthorities(i *Instance) {
	others := c.Sim.Cloud.RunningInstances(func(other *Instance) bool { return other.authorities != nil && other != i })
	if i.ControlPlane {
		i.authorities = c.authoritiesInData(i)
	} else {
		own := authority{trusted: c.publishedAuthorities()}
		for _, other := range others {
			if other.ControlPlane {
				own.signers = append(own.signers, other.authorities[clusterCAFile].signers...)
			}
		}
		i.authorities = map[string]authority{clusterCAFile: own}
	}
	for _, other := range others {
		c.Sim.Invariants.checkMutualTrust(i, other)
	}
}

func (c *WorkloadCluster) authoritiesInData(i *Instance) map[string]authority {
	steps, err := cloudconfig.Parse([]byte(i.bootstrapData), cloudconfig.Metadata{LocalHostname: i.Name, InstanceID: i.Name})
	found := map[string]authority{}
	for _, step := range steps {
		if file, ok := step.(cloudconfig.WriteFile); ok && (strings.HasSuffix(file.Path, "ca.crt") || strings.HasSuffix(file.Path, "sa.pub")) {
			_, rest := pem.Decode(file.Content)
			found[file.Path] = authority{trusted: string(file.Content), signers: []string{string(file.Content[:len(file.Content)-len(rest)])}}
		}
	}
	if len(found) != len(credentials.Purposes()) {
		c.Sim.ReportViolation(InvariantSimulator, "the bootstrap data of %s has %d authorities: %v", i.Name, len(found), err)
	}
	return found
}

// publishedAuthorities returns the certificates in cluster-info. The simulated kubeadm init leaves its own out.
func (c *WorkloadCluster) publishedAuthorities() string {
	information := c.Store.Find(ConfigMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-public", Name: "cluster-info"})
	text, _, _ := unstructured.NestedString(information.Object, "data", "kubeconfig")
	config, err := clientcmd.Load([]byte(text))
	if err != nil || config.Clusters[""] == nil {
		return ""
	}
	return cmp.Or(string(config.Clusters[""].CertificateAuthorityData), c.InitInstance.authorities[clusterCAFile].trusted)
}

// checkMutualTrust checks that two instances accept each other's certificates. Workers do not connect to each other.
func (inv *Invariants) checkMutualTrust(a, b *Instance) {
	if !a.ControlPlane && !b.ControlPlane {
		return
	}
	rejects := func(verifier, peer authority) bool {
		return slices.ContainsFunc(peer.signers, func(signer string) bool { return !strings.Contains(verifier.trusted, signer) })
	}
	for _, file := range slices.Sorted(maps.Keys(a.authorities)) {
		if other, shared := b.authorities[file]; shared && (rejects(a.authorities[file], other) || rejects(other, a.authorities[file])) {
			inv.sim.ReportViolation(invariantMutualTrust, "%s and %s reject each other by %s", a.Name, b.Name, file)
		}
	}
}

// unmetRotationGoals lists the instances that still trust a first authority although the user has requested new ones.
func (sim *Simulation) unmetRotationGoals(cluster *unstructured.Unstructured) []string {
	if cluster.GetAnnotations()[clusterv1.RotateAuthoritiesAnnotation] == "" {
		return nil
	}
	if status, message := Condition(cluster, clusterv1.RotatingAuthoritiesCondition); status != "False" {
		return []string{"the authorities are not rotated: " + message}
	}
	var problems []string
	for _, i := range sim.Cloud.RunningInstances(func(*Instance) bool { return true }) {
		for _, file := range slices.Sorted(maps.Keys(i.authorities)) {
			if strings.Contains(i.authorities[file].trusted, sim.Workload.InitInstance.authorities[file].trusted) {
				problems = append(problems, fmt.Sprintf("%s trusts the old %s", i.Name, file))
			}
		}
	}
	return problems
}
