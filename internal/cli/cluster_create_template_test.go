// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

// useCloudRelease sets the variables of testdata/release, and names it in clusterctl.yaml as the provider cloud in v1.0.0.
func useCloudRelease(t *testing.T) (release, config string) {
	home := t.TempDir()
	for name, value := range map[string]string{
		"HOME": home, "XDG_CONFIG_HOME": home, "KUBERNETES_VERSION": "1.33.4", "CLOUD_PASSWORD": "hunter2-password", "CLOUD_REGION": "north",
	} {
		t.Setenv(name, value)
	}
	release, config = filepath.Join(home, "v1.0.0"), filepath.Join(home, "cluster-api")
	if err := os.CopyFS(release, os.DirFS("testdata/release")); err != nil {
		t.Fatal(err)
	}
	saveFile(t, filepath.Join(config, "clusterctl.yaml"), fmt.Sprintf("providers: [{name: cloud, type: InfrastructureProvider, url: %q}]\n"+
		"CLOUD_REGION: of-the-file\nCLOUD_SERVICES: of-the-file", filepath.Join(release, "components.yaml")))
	return release, config
}

func saveFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

const previewCloud = "create cluster demo --provider cloud:v1.0.0 --dry-run "

// Each flag changes the objects of a template, or is refused with an alternative.
func TestFlagsWithTemplates(t *testing.T) {
	useCloudRelease(t)
	c := commandLine{T: t, kubeconfig: "/does/not/exist"}
	honored := map[string][]string{
		"kubernetes-version=v1.30.2":    {"version: v1.30.2"},
		"control-plane-machine-count=5": {"replicas: 5", "unhealthyLessThanOrEqualTo: 2"},
		"worker-machine-count=4":        {"replicas: 4"},
		"workers=6":                     {"replicas: 6"},
		"label=ccm=chart":               {"ccm: chart\n    csi: external"},
		"pod-cidr=10.244.0.0/16":        {"- 10.244.0.0/16", "!192.168", "!services:\n"},
		"service-cidr=10.8.0.0/16":      {"- 10.8.0.0/16", "192.168"},
		"cert-name=localhost":           {"certSANs:\n        - localhost"},
		"health-checks=false":           {"!MachineHealthCheck"},
		"network=none":                  {"own-network"},
		"set=CLOUD_REGION=south":        {"region: south"},
		"flavor=managed":                {"CloudControlPlane"},
		"namespace=team":                {"namespace: team", "!namespace: default"},
		"output=json":                   {`"kind": "List"`},
	}
	refused := []string{
		"image=a", "endpoint=10.0.0.1", "load-balancer", "site=a", "host-selector=a=b", "load-balancer-addresses=10.0.0.1-10.0.0.2", "addons=metrics",
		"from=source", "checksum=" + strings.Repeat("a1", 32), "pools=a=1", "network=default", "label=cni=default", "workers=a=1",
		"registries=" + c.file("mirrors: {docker.io: {endpoint: ['https://mirror.example.com']}}"),
	}
	// These flags choose the management cluster, the name, the way of creation and the wait.
	covered := map[string]bool{}
	for _, name := range []string{"kubeconfig", "context", "name", "cluster", "provider", "class", "dry-run", "wait", "timeout", "help"} {
		covered[name] = true
	}
	_, plain := c.run(previewCloud)
	for flag, parts := range honored {
		c.expect(previewCloud+"--"+flag, 0, parts...)
		if _, output := c.run(previewCloud + "--" + flag); output == plain {
			t.Errorf("--%s changes nothing", flag)
		}
		covered[strings.Split(flag, "=")[0]] = true
	}
	for _, flag := range refused {
		name, _, _ := strings.Cut(flag, "=")
		c.expect(previewCloud+"--"+flag, exitUsage, "slipway: --"+name, "; ")
		covered[name] = true
	}
	command, _ := parseLine("create", "cluster", "a")
	command.Flags().VisitAll(func(flag *pflag.Flag) {
		if !covered[flag.Name] {
			t.Errorf("honor or refuse --%s in creation.TemplateRequest, and add it here", flag.Name)
		}
	})
}

func TestFlagsThatTemplatesRefuse(t *testing.T) {
	useCloudRelease(t)
	c := commandLine{T: t, kubeconfig: "/does/not/exist"}
	for flags, want := range map[string]string{
		"--class small":                                "--provider: the ClusterClass decides",
		"--provider memory --flavor a":                 "--flavor selects a template of an installed provider",
		"--control-planes 2":                           "2 is even",
		"--kubernetes-version v1.21.0":                 "use v1.22.0 or later",
		"--pod-cidr 10.96.0.0/16":                      "is in the network of Services",
		"--pod-cidr fd00::/48":                         "only an IPv4 range",
		"--pod-cidr 10.1.0.0/24 --workers 1":           "is too small",
		"--pod-cidr a":                                 "--pod-cidr",
		"--flavor managed --pod-cidr 10.244.0.0/16":    "is not kubeadm's",
		"--flavor managed --cert-name a":               "has no KubeadmControlPlane",
		"--flavor managed --health-checks":             "neither a KubeadmControlPlane nor a MachineDeployment",
		"--flavor managed --workers 1":                 "has no variable WORKER_MACHINE_COUNT",
		"--flavor managed --control-planes 3":          "has no variable CONTROL_PLANE_MACHINE_COUNT",
		"--flavor managed --kubernetes-version 1.30.0": "has no variable KUBERNETES_VERSION",

		"--pod-cidr 10.244.0.0/16 --set CLOUD_SERVICES=192.168.0.0/16": "ConfigMap ccm also has a setting for this range",
		"--flavor class --set CLOUD_ZONE=a --health-checks=false":      "has its own checks",
	} {
		c.expect(previewCloud+flags, exitUsage, want)
	}
	c.expect(previewCloud+"--addons none --flavor managed --label a=b", 0, "a: b", "!MachineHealthCheck")
}

func TestVariablesOfTemplates(t *testing.T) {
	useCloudRelease(t)
	c := commandLine{T: t, kubeconfig: "/does/not/exist"}
	t.Setenv("WORKER_MACHINE_COUNT", "010")
	c.expect(previewCloud, 0, "version: v1.33.4", "region: north", "services: of-the-file", "replicas: 1\n", "replicas: 10\n",
		"Secret demo-login is not printed", "login ${CLOUD_PASSWORD} in north", "KubeadmControlPlane demo has credentials", "!hunter2",
		"nodeStartupTimeoutSeconds: 0", `!status: "False"`)
	c.expect(previewCloud+"-o json --set CLOUD_LOGIN=hunter2", 0, "!hunter2")
	c.expect(previewCloud+"--set CLOUD_LOGIN=*hunter2", exitFailed, "the value of CLOUD_LOGIN breaks", "!hunter2")
	for flags, want := range map[string]string{
		"--set CLOUD_REGON=hunter2":                "no variable CLOUD_REGON; it has: CLOUD_FORMAT, CLOUD_LOGIN",
		"--set hunter2":                            "NAME=VALUE",
		"--set hunter2=":                           "no variable of that name",
		"--set CLUSTER_NAME=a":                     "the name of the cluster",
		"--set WORKER_MACHINE_COUNT=1 --workers 2": "another flag sets",
		"--set WORKER_MACHINE_COUNT=-1":            "WORKER_MACHINE_COUNT: use a number from 0",
		"--set KUBERNETES_VERSION=1.33":            "KUBERNETES_VERSION: \"1.33\" is not a complete version",
	} {
		c.expect(previewCloud+flags, exitUsage, want, "!hunter2")
	}
	t.Setenv("KUBERNETES_VERSION", "")
	_ = os.Unsetenv("CLOUD_PASSWORD") // useCloudRelease restores it
	c.expect(previewCloud, exitUsage, "no value: CLOUD_PASSWORD, KUBERNETES_VERSION;", "--kubernetes-version")
	c.expect(previewCloud+"--flavor class", exitUsage, "no value: CLOUD_ZONE, KUBERNETES_VERSION;")
}

func TestFilesOfTemplates(t *testing.T) {
	release, config := useCloudRelease(t)
	c := commandLine{T: t, kubeconfig: "/does/not/exist"}
	c.expect("create cluster demo --provider cloud --dry-run", exitFailed, "/does/not/exist", "--provider NAME:VERSION")
	c.expect(previewCloud+"--flavor other", exitFailed, "has no flavor other", "one of: class, managed")
	c.expect(previewCloud+"--flavor a/../cluster-template-managed", exitFailed, "is not the name of a flavor")
	c.expect(previewCloud+"--flavor class --set CLOUD_CLASS=../a", exitFailed, "no valid name")
	c.expect(previewCloud+"--flavor class --set CLOUD_CLASS=other", exitFailed, "ClusterClass other is missing", "clusterclass-other.yaml does not exist")
	c.expect(previewCloud+"--flavor class --set CLOUD_ZONE=a", 0, "kind: ClusterClass", "!MachineHealthCheck")

	const published = "/github.com/kubernetes-sigs/cluster-api-provider-aws/releases/download/v2.0.0/"
	files := http.NewServeMux()
	files.Handle(published, http.StripPrefix(published, http.FileServer(http.Dir(release))))
	files.HandleFunc("/api.github.com/repos/kubernetes-sigs/cluster-api-provider-aws/releases", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `[{"tag_name": "v2.1.0", "assets": [{"name": "cluster-template-new.yaml"}]},
			{"tag_name": "v2.0.0", "assets": [{"name": "metadata.yaml"}, {"name": "cluster-template-listed.yaml"}]}]`)
	})
	mirror := httptest.NewServer(files)
	defer mirror.Close()
	t.Setenv("SLIPWAY_MIRROR", mirror.URL)
	c.expect(previewCloud+"--provider aws:v2.0.0", 0, "kind: KubeadmControlPlane")
	c.expect(previewCloud+"--provider aws:v2.0.0 --flavor other", exitFailed, "one of: listed\n")

	overrides := filepath.Join(config, "overrides", "infrastructure-cloud", "v1.0.0")
	saveFile(t, filepath.Join(overrides, "cluster-template-managed.yaml"), "{apiVersion: v1, kind: ConfigMap, metadata: {name: overridden}}")
	c.expect(previewCloud+"--flavor managed", 0, "overridden")
	if err := os.RemoveAll(release); err != nil {
		t.Fatal(err)
	}
	c.expect(previewCloud, exitFailed, release+" with the release", "save its cluster-template.yaml in "+overrides)
	c.expect(previewCloud+"--flavor managed", 0, "overridden")
}

// installCloud adds the inventory with the provider cloud for one test.
func (c commandLine) installCloud(release string) {
	text, err := os.ReadFile("../../deploy/inventory/providers.yaml")
	inventory := &unstructured.Unstructured{}
	if err != nil || yaml.Unmarshal(text, inventory) != nil || c.m.client.Create(c.Context(), inventory) != nil {
		c.Fatal("the inventory cannot be created", err)
	}
	c.Cleanup(func() { _ = c.m.client.Delete(context.Background(), inventory) })
	entry := c.file(fmt.Sprintf(`{apiVersion: clusterctl.cluster.x-k8s.io/v1alpha3, kind: Provider, type: InfrastructureProvider, version: v1.0.0,
		metadata: {name: infrastructure-cloud, annotations: {slipway.dev/components: %q}}}`, filepath.Join(release, "components.yaml")))
	eventually.NoProblem(c.T, "the inventory is served", func() string {
		if code, output := c.run("create -f " + entry); code != 0 {
			return output
		}
		return ""
	})
}

func (c commandLine) remove(object client.Object, name string) {
	object.SetNamespace(metav1.NamespaceDefault)
	object.SetName(name)
	if err := c.m.client.Delete(c.Context(), object); err != nil {
		c.Fatal(err)
	}
}

func TestCreateFromTemplate(t *testing.T) {
	running, m := useManagementCluster(t)
	release, config := useCloudRelease(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	c.installCloud(release)
	saveFile(t, filepath.Join(config, "clusterctl.yaml"), "") // only the inventory knows the release now
	c.expect("create cluster a --provider aws", exitFailed, "slipway provider install aws")
	c.expect("create cluster a --provider clod", exitUsage, "one of cloud, docker, hosts, memory")
	c.expect("create cluster a --provider cloud:v2.0.0", exitFailed, "is installed in v1.0.0")
	for flags, want := range map[string]string{"--provider": "cloud\ndocker\n", "--provider cloud --flavor": "class\nmanaged\n"} {
		tool, out, _ := newTool()
		tool.run(t.Context(), append(strings.Fields("__complete create cluster a --kubeconfig "+c.kubeconfig+" "+flags), ""))
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s completes to:\n%s", flags, out)
		}
	}

	const one, two = "create cluster one --provider cloud ", "create cluster two --provider cloud "
	c.expect(one+"-n missing", exitFailed, "namespace missing does not exist")
	c.expect(one+"--set CLOUD_FORMAT=hunter2", exitFailed, "check KubeadmControlPlane one", "${CLOUD_FORMAT}", "!hunter2")
	c.expect(one+"--set CLOUD_LOGIN=[hunter2]", exitFailed, "check Secret one-login", "!hunter2")
	c.expect(one+"--dry-run=server", 0, "kind: MachineDeployment", "!resourceVersion", "!hunter2")
	c.expect(one+"--workers 2 -o yaml", 0, "Cluster default/one created: 1 control-plane machine, 2 workers, Kubernetes v1.33.4", "uid:", "!hunter2",
		"select the cluster: ClusterResourceSet crs-ccm")
	c.expect(one+"--workers 3 --label a=b", 0, "already exists", "keeps 2 replicas instead of 3", "does not get a=b")
	c.expect(one+"--set CLOUD_LOGIN=hunter2-other", exitFailed, "Secret one-login already exists and differs", "!hunter2")
	c.expect(one+"--flavor managed", exitFailed, "Cluster one already exists and differs")
	c.remove(&clusterv1.MachineHealthCheck{}, "one-workers-health")
	for range 2 {
		c.expect(one, 0, "stays without MachineHealthCheck one-workers-health")
	}

	c.expect(two+"--set CLOUD_REGION=south --label ccm=chart", 0, "created", "ConfigMap ccm is shared by clusters, and keeps its own data.region",
		"No chart or ClusterResourceSet selects the cluster")
	shared := &corev1.ConfigMap{}
	if err := m.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "ccm"}, shared); err != nil || shared.Data["region"] != "north" {
		t.Errorf("the second cluster has changed the ConfigMap of the first: %v, %v", shared.Data, err)
	}
	// An interrupted command leaves some objects, and no Cluster.
	c.remove(&clusterv1.Cluster{}, "two")
	c.remove(&clusterv1.MachineDeployment{}, "two")
	c.expect(two, exitFailed, "KubeadmControlPlane two already exists without its Cluster", "kubectl delete kubeadmcontrolplane.controlplane.cluster.x-k8s.io two")
	c.expect(two+"--set CLOUD_REGION=south --label ccm=chart", 0, "Cluster default/two created")
	c.expect(two+"--set CLOUD_REGION=south", 0, "already exists", "!stays without")

	var group sync.WaitGroup
	for _, region := range []string{"east", "west"} {
		group.Go(func() {
			c.expect("create cluster "+region+" --provider cloud --set CLOUD_REGION="+region, 0, "created")
		})
	}
	group.Wait()
	c.remove(&addonsv1.ClusterResourceSet{}, "crs-ccm")
	c.expect("create cluster three --provider cloud", exitFailed, "ClusterResourceSet crs-ccm would also change Cluster east")

	c.expect("create cluster classy --provider cloud --flavor class --set CLOUD_ZONE=a", 0, "created")
	c.expect("create cluster classy --provider cloud --flavor class --set CLOUD_ZONE=a", 0, "already exists", "keeps its value of CLOUD_ZONE")
	c.expect("create cluster other --provider cloud --flavor class --dry-run", 0, "classRef", "!kind: ClusterClass")
}
