// SPDX-License-Identifier: Apache-2.0

package simulation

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

// installAuthorities reads the authorities of a control plane from its bootstrap data. A worker gets them from cluster-info,
// and its certificate from any machine of the control plane.
func (c *workloadCluster) installAuthorities(i *instance) {
	others := c.sim.cloud.runningInstances(func(other *instance) bool { return other.authorities != nil && other != i })
	if i.controlPlane {
		i.authorities = c.authoritiesInData(i)
	} else {
		own := authority{trusted: c.publishedAuthorities()}
		for _, other := range others {
			if other.controlPlane {
				own.signers = append(own.signers, other.authorities[clusterCAFile].signers...)
			}
		}
		i.authorities = map[string]authority{clusterCAFile: own}
	}
	for _, other := range others {
		c.sim.invariants.checkMutualTrust(i, other)
	}
}

func (c *workloadCluster) authoritiesInData(i *instance) map[string]authority {
	steps, err := cloudconfig.Parse([]byte(i.bootstrapData), cloudconfig.Metadata{LocalHostname: i.name, InstanceID: i.name})
	found := map[string]authority{}
	for _, step := range steps {
		if file, ok := step.(cloudconfig.WriteFile); ok && (strings.HasSuffix(file.Path, "ca.crt") || strings.HasSuffix(file.Path, "sa.pub")) {
			_, rest := pem.Decode(file.Content)
			found[file.Path] = authority{trusted: string(file.Content), signers: []string{string(file.Content[:len(file.Content)-len(rest)])}}
		}
	}
	if len(found) != len(credentials.Purposes()) {
		c.sim.reportViolation(invariantSimulator, "the bootstrap data of %s has %d authorities: %v", i.name, len(found), err)
	}
	return found
}

// publishedAuthorities returns the certificates in cluster-info. The simulated kubeadm init leaves its own out.
func (c *workloadCluster) publishedAuthorities() string {
	information := c.store.Find(configMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-public", Name: "cluster-info"})
	text, _, _ := unstructured.NestedString(information.Object, "data", "kubeconfig")
	config, err := clientcmd.Load([]byte(text))
	if err != nil || config.Clusters[""] == nil {
		return ""
	}
	return cmp.Or(string(config.Clusters[""].CertificateAuthorityData), c.initInstance.authorities[clusterCAFile].trusted)
}

// checkMutualTrust checks that two instances accept each other's certificates. Workers do not connect to each other.
func (inv *invariants) checkMutualTrust(a, b *instance) {
	if !a.controlPlane && !b.controlPlane {
		return
	}
	rejects := func(verifier, peer authority) bool {
		return slices.ContainsFunc(peer.signers, func(signer string) bool { return !strings.Contains(verifier.trusted, signer) })
	}
	for _, file := range slices.Sorted(maps.Keys(a.authorities)) {
		if other, shared := b.authorities[file]; shared && (rejects(a.authorities[file], other) || rejects(other, a.authorities[file])) {
			inv.sim.reportViolation(invariantMutualTrust, "%s and %s reject each other by %s", a.name, b.name, file)
		}
	}
}

// unmetRotationGoals lists the instances that still trust a first authority although the user has requested new ones.
func (sim *simulation) unmetRotationGoals(cluster *unstructured.Unstructured) []string {
	if cluster.GetAnnotations()[clusterv1.RotateAuthoritiesAnnotation] == "" {
		return nil
	}
	if status, message := condition(cluster, clusterv1.RotatingAuthoritiesCondition); status != "False" {
		return []string{"the authorities are not rotated: " + message}
	}
	var problems []string
	for _, i := range sim.cloud.runningInstances(func(*instance) bool { return true }) {
		for _, file := range slices.Sorted(maps.Keys(i.authorities)) {
			if strings.Contains(i.authorities[file].trusted, sim.workload.initInstance.authorities[file].trusted) {
				problems = append(problems, fmt.Sprintf("%s trusts the old %s", i.name, file))
			}
		}
	}
	return problems
}
