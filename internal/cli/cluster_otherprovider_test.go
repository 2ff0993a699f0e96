// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// cloudCluster has the shape of the AWS provider's default template. Only its control plane pins an image.
const cloudCluster = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudCluster, name: demo}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: CloudCluster
metadata: {name: demo}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: CloudMachineTemplate
metadata: {name: pinned}
spec: {template: {spec: {ami: {id: ami-0123}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: CloudMachineTemplate
metadata: {name: lookup}
spec: {template: {spec: {ami: {}, imageLookupBaseOS: ubuntu-24.04}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {name: demo, labels: {cluster.x-k8s.io/cluster-name: demo}}
spec:
  version: v1.36.3
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudMachineTemplate, name: pinned}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: workers, labels: {cluster.x-k8s.io/cluster-name: demo}}
spec:
  clusterName: demo
  selector: {matchLabels: {pool: workers}}
  template:
    metadata: {labels: {pool: workers}}
    spec:
      clusterName: demo
      version: v1.36.3
      bootstrap: {dataSecretName: none}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudMachineTemplate, name: lookup}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: one, labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}}
spec:
  clusterName: demo
  version: v1.36.2
  providerID: cloud://one
  bootstrap: {dataSecretName: none}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: CloudMachine, name: one}
`

// cloud is a management cluster without controllers, in which the Cluster demo belongs to another provider.
type cloud struct {
	*testing.T
	*managementCluster
	kubeconfig string
}

func startCloud(t *testing.T) cloud {
	t.Setenv("DOCKER_HOST", "unix://"+t.TempDir()+"/none")
	objects := servers.CRDs(t)
	for _, kind := range []string{"CloudCluster", "CloudMachine", "CloudMachineTemplate"} {
		plural, group := strings.ToLower(kind)+"s", clustertree.DockerMachineKind.Group
		objects = append(objects, &apiextensionsv1.CustomResourceDefinition{
			ObjectMeta: metav1.ObjectMeta{Name: plural + "." + group, Labels: map[string]string{clusterv1.GroupVersion.String(): "v1"}},
			Spec: apiextensionsv1.CustomResourceDefinitionSpec{
				Group: group, Scope: apiextensionsv1.NamespaceScoped, Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: plural, Kind: kind},
				Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: "v1", Served: true, Storage: true, Schema: &apiextensionsv1.CustomResourceValidation{
					OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: new(true)},
				}}},
			},
		})
	}
	running := servers.StartManagement(t, objects...)
	c := cloud{t, connectAsAdmin(t, running), running.KubeconfigPath()}
	for _, object := range decodeObjects(t, []byte(cloudCluster)) {
		object.SetNamespace(metav1.NamespaceDefault)
		c.must(c.client.Create(t.Context(), object))
	}
	return c
}

func (c cloud) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c cloud) expect(code int, line string, parts ...string) string {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), eventually.Limit)
	defer cancel()
	tool, out, notes := newTool()
	got := tool.run(ctx, strings.Fields(line+" --kubeconfig "+c.kubeconfig))
	text := out.String() + notes.String()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.Errorf("%s: no %q in:\n%s", line, part, text)
		}
	}
	if got != code {
		c.Errorf("%s: exit code %d:\n%s", line, got, text)
	}
	return text
}

func (c cloud) annotateWorkers(annotations string) {
	c.Helper()
	workers := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: "workers"}}
	c.must(c.client.Patch(c.Context(), workers, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata": {"annotations": {%s}}}`, annotations))))
}

// revisions changes with each write of a command.
func (c cloud) revisions() (text string) {
	for _, kind := range []string{
		"cluster.x-k8s.io/v1beta2 Cluster", "cluster.x-k8s.io/v1beta2 Machine", "cluster.x-k8s.io/v1beta2 MachineDeployment", "v1 Secret",
		"controlplane.cluster.x-k8s.io/v1beta2 KubeadmControlPlane", "storage.slipway.dev/v1alpha1 VolumeTask",
	} {
		version, name, _ := strings.Cut(kind, " ")
		list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": version, "kind": name + "List"}}
		c.must(c.client.List(c.Context(), list))
		for _, object := range list.Items {
			text += " " + object.GetResourceVersion()
		}
	}
	return text
}

func TestClusterOfAnotherProvider(t *testing.T) {
	c := startCloud(t)
	c.testRefusals()
	c.testAutoscaler()
	c.testUpgrade()
	c.expect(0, "scale cluster demo --worker-machine-count 2")
	c.expect(0, "delete cluster demo")
}

func (c cloud) testRefusals() {
	const refusal = "the machines of another provider (Cloud"
	before := c.revisions()
	for line, alternative := range map[string]string{
		"logs one":           "cloud-init-output.log",
		"repair machine one": "delete the Machine",
		"upgrade cluster demo --to v1.37.1 --in-place":  "--in-place=never",
		"registries set registries.yaml --cluster demo": "imagePullSecrets",
		"registries unset --cluster demo":               "imagePullSecrets",
		"image load app:1 --cluster demo":               "push the images to a registry",
		"image forget app:1 --cluster demo":             "push the images to a registry",
		"addons enable demo":                            "metrics-server with a HelmChartProxy",
		"addons enable demo network-policies":           "another Pod network",
		"volume move data":                              "CSI driver",
		"volume backup data":                            "CSI driver",
		"volume restore data":                           "CSI driver",
		"volume restore --missing":                      "CSI driver",
		"volume drill":                                  "CSI driver",
		"volume prune":                                  "CSI driver",
	} {
		c.expect(exitFailed, line, refusal, alternative)
	}
	c.expect(exitFailed, "rollout reboot demo", "other providers cannot reboot", "slipway rollout restart")
	if after := c.revisions(); after != before {
		c.Errorf("a refused command has written: the revisions were%s and are%s", before, after)
	}
}

func (c cloud) testUpgrade() {
	key, workers := client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: "demo"}, &clusterv1.MachineDeployment{}
	c.must(c.client.Get(c.Context(), client.ObjectKey{Namespace: key.Namespace, Name: "workers"}, workers))
	c.must(c.client.Create(c.Context(), &clusterv1.MachineSet{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: key.Namespace, Name: "set", OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(clustertree.MachineDeploymentKind, workers, true)},
		},
		Spec: clusterv1.MachineSetSpec{ClusterName: key.Name, Selector: workers.Spec.Selector, Template: workers.Spec.Template},
	}))
	running, stop := context.WithCancel(c.Context())
	started, ended := make(chan struct{}), make(chan struct{})
	go fakeControllers{t: c.T, management: c.managementCluster}.run(running, key, started, ended)
	defer func() { stop(); <-ended }()
	c.expect(0, "upgrade cluster demo --to v1.36.3 --wait")

	const upgrade = "upgrade cluster demo --to v1.37.1"
	c.expect(0, upgrade+" --dry-run --in-place=if-possible", "(CloudMachineTemplate) are replaced")
	c.annotateWorkers(`"slipway.dev/update-strategy": "InPlaceOnly"`)
	c.expect(exitFailed, upgrade, "MachineDeployment/workers", "--in-place=never")
	c.expect(0, upgrade+" --dry-run --control-plane-only")
	c.expect(0, upgrade+" --dry-run --in-place=never")
	c.addUpdatingExtension()
	c.expect(0, upgrade+" --dry-run --in-place")
	text := c.expect(0, upgrade+" --in-place=never --wait", "Warning: CloudMachineTemplate pinned pins an image in spec.template.spec.ami.id",
		"--control-plane-template", "Cluster default/demo is at v1.37.1")
	if strings.Contains(text, "lookup pins") || strings.Contains(text, "slipway/node") || strings.Contains(text, "ami-0123") {
		c.Errorf("the upgrade prints:\n%s", text)
	}
}

func (c cloud) addUpdatingExtension() {
	extension := decodeObjects(c.T, []byte(`
apiVersion: runtime.cluster.x-k8s.io/v1beta2
kind: ExtensionConfig
metadata: {name: updater}
spec: {clientConfig: {url: "https://127.0.0.1:1"}}
status: {handlers: [{name: update.updater, requestHook: {apiVersion: hooks.runtime.cluster.x-k8s.io/v1alpha1, hook: UpdateMachine}}]}
`))[0]
	status := extension.Object["status"]
	c.must(c.client.Create(c.Context(), extension))
	extension.Object["status"] = status
	c.must(c.client.Status().Update(c.Context(), extension))
}
