// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"math/rand/v2"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
)

// crdRules returns the rules by which the API server refuses objects.
func crdRules(t *testing.T) *rules.Rules {
	t.Helper()
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	server, err := rules.New(definitions)
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// refusedByServer returns the error of the API server for the Cluster or the KubeadmControlPlane with these settings.
func refusedByServer(t *testing.T, server *rules.Rules, in Input) error {
	t.Helper()
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	controlPlane.Namespace, controlPlane.Name = "default", "a"
	controlPlane.Spec.Version, controlPlane.Spec.KubeadmConfigSpec = in.KubernetesVersion, in.Spec
	controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "example.com", Kind: "MachineTemplate", Name: "a"}
	cluster := &clusterv1.Cluster{}
	cluster.Namespace, cluster.Name = "default", "a"
	cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: controlplanev1.GroupVersion.Group, Kind: "KubeadmControlPlane", Name: "a"}
	cluster.Spec.ClusterNetwork = clusterv1.ClusterNetwork{
		Pods: clusterv1.NetworkRanges{CIDRBlocks: in.Network.PodCIDRs}, Services: clusterv1.NetworkRanges{CIDRBlocks: in.Network.ServiceCIDRs}, ServiceDomain: in.Network.ServiceDomain,
	}
	for kind, object := range map[schema.GroupVersionKind]any{
		controlplanev1.GroupVersion.WithKind("KubeadmControlPlane"): controlPlane, clusterv1.GroupVersion.WithKind("Cluster"): cluster,
	} {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
		if err != nil {
			t.Fatal(err)
		}
		delete(content, "status")
		written := &unstructured.Unstructured{Object: content}
		written.SetGroupVersionKind(kind)
		if err := server.Validate(nil, written, ""); err != nil {
			return err
		}
	}
	return nil
}

// The API server refuses certain mistakes at once; Check refuses the rest before a machine exists. Both accept all settings that
// kubeadm accepts: TestAgainstKubeadm compares Check with kubeadm.
func TestSettingsRefusedByServer(t *testing.T) {
	server := crdRules(t)
	for name, test := range map[string]struct {
		value  string // of the setting
		server bool   // the API server refuses it
		check  bool   // Check refuses it
	}{
		"gate":             {"IPv6DualStack", true, true},
		"certificatesDir":  {"etc/pki", true, true},
		"dataDir":          {"var/lib/etcddisk", true, true},
		"certSANs":         {"https://api.example.com", true, true},
		"advertiseAddress": {"node-1.example.com", true, true},
		"name":             {"{{ ds.meta_data.local_hostname }}", false, false},
		"pods":             {"10.244.0.0/26", false, true}, // depends on flags in the KubeadmControlPlane
		"services":         {"fd00:10:96::/64", true, true},
		"domain":           {"cluster.local.", true, true},
	} {
		in := checkableInput("v1.37.1")
		findSetting(t, name).set(&in, test.value)
		if theirs, ours := refusedByServer(t, server, in), Check("spec", in); (theirs != nil) != test.server || (ours != nil) != test.check {
			t.Errorf("%s %q: the server answers %v, Check %v; want refusals: %t, %t", name, test.value, theirs, ours, test.server, test.check)
		}
	}
	dual := checkableInput("v1.37.1")
	dual.Network = Network{PodCIDRs: []string{"10.244.0.0/16", "fd00:10:244::/56"}, ServiceCIDRs: []string{"10.96.0.0/16", "fd00:10:96::/112"}}
	if theirs, ours := refusedByServer(t, server, dual), Check("spec", dual); theirs != nil || ours != nil {
		t.Errorf("networks of both IP families: the server answers %v, Check %v", theirs, ours)
	}
	mixed := checkableInput("v1.37.1")
	mixed.Network = Network{PodCIDRs: []string{"10.244.0.0/16"}, ServiceCIDRs: []string{"fd00:10:96::/112"}}
	if Check("spec", mixed) == nil {
		t.Error("Check accepts Pods and Services of different IP families")
	}
}

func findSetting(t *testing.T, name string) generatedSetting {
	t.Helper()
	for _, setting := range generatedSettings {
		if setting.name == name {
			return setting
		}
	}
	t.Fatalf("no setting %s", name)
	return generatedSetting{}
}

// The rules in the CRDs refuse nothing that Check accepts, for all supported versions and for values that a command replaces on
// the machine.
func TestServerAcceptsWhatCheckAccepts(t *testing.T) {
	server := crdRules(t)
	random := rand.New(rand.NewPCG(1, 0))
	refused := 0
	for number := range 40 * len(generatedSettings) {
		setting := generatedSettings[number%len(generatedSettings)]
		value := setting.values[random.IntN(len(setting.values))]
		if random.IntN(3) == 0 {
			value = changeText(random, value)
		}
		if value == "" {
			continue // the schema refuses empty items
		}
		in := checkableInput([]string{"v1.35.8", "v1.36.8", "v1.37.3"}[random.IntN(3)])
		if random.IntN(4) == 0 {
			value, in.Spec.PreKubeadmCommands = strings.ToUpper(setting.name), []string{"sed -i s/" + strings.ToUpper(setting.name) + "/" + value + "/ /run/kubeadm/kubeadm.yaml"}
		}
		setting.set(&in, value)
		theirs, ours := refusedByServer(t, server, in), Check("spec", in)
		if theirs != nil {
			refused++
		}
		if theirs != nil && ours == nil {
			t.Errorf("%s %q with Kubernetes %s: the server refuses it, and Check does not: %v", setting.name, value, in.KubernetesVersion, theirs)
		}
	}
	if refused < len(generatedSettings) {
		t.Errorf("the server refused %d settings; the test needs more", refused)
	}
}
