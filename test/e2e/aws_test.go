// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drone/envsubst/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const simulatorURL = "http://127.0.0.1:4566"

const awsHealthCheck = `
apiVersion: cluster.x-k8s.io/v1beta1
kind: MachineHealthCheck
metadata: {name: aws}
spec:
  clusterName: aws
  selector: {matchLabels: {cluster.x-k8s.io/deployment-name: aws-md-0}}
  unhealthyConditions: [{type: Ready, status: Unknown, timeout: 5s}]
`

// TestAWS runs a cluster of the AWS provider beside one of containers and one in memory, and upgrades all at the same
// time. test/aws/run starts it.
func TestAWS(t *testing.T) {
	release, from := os.Getenv("SLIPWAY_E2E_AWS"), os.Getenv("SLIPWAY_E2E_AWS_FROM")
	if release == "" {
		t.Skip("needs the AWS provider and a container without a route to any cloud: run make e2e-long SHARD=aws")
	}
	requireNoDefaultRoute(t)
	m := startManagementCluster(t)
	startSimulator(t, filepath.Join(release, "..", "simulator"))
	m.installAWSProvider(release)

	m.mustSlipway("create", "cluster", "containers", "--kubernetes-version", from, "--worker-machine-count", "1")
	m.mustSlipway("create", "cluster", "memory", "--provider", "memory", "--kubernetes-version", from, "--worker-machine-count", "2")
	m.mustKubectl(awsTemplate(t, release, from), "apply", "-f", "-")
	m.mustKubectl("", "wait", "--for=condition=Ready", "clusters.v1beta1.cluster.x-k8s.io/aws", "--timeout=5m")
	sizes := map[string]int{"aws": 5, "containers": 2, "memory": 3}
	m.waitForMachines(sizes, from)
	m.mustKubectl("", "wait", "--for=condition=Available", "clusters", "--all", "--timeout=2m")
	var zones []string
	for _, machine := range slices.DeleteFunc(m.machinesOf("aws"), func(machine clusterv1.Machine) bool { return !isControlPlaneMachine(machine) }) {
		zones = append(zones, machine.Spec.FailureDomain)
	}
	if slices.Sort(zones); !slices.Equal(zones, []string{"us-east-1a", "us-east-1b", "us-east-1c"}) {
		t.Errorf("the control plane is in the zones %v", zones)
	}

	// Each command returns only when its control plane is upgraded.
	var upgrades sync.WaitGroup
	for name := range sizes {
		upgrades.Go(func() {
			if got := m.slipway("upgrade", "cluster", name, "--to", version); got.exitCode != 0 {
				t.Errorf("upgrade %s: %s", name, got)
			}
		})
	}
	upgrades.Wait()
	m.waitForMachines(sizes, version)
	m.waitForCluster(keyOf("containers"), 1, 1)
	m.step("terminated instance", func(t *testing.T) { m.replaceTerminatedInstance(sizes) })
	m.step("provider off", func(t *testing.T) { m.scaleWithoutProvider(sizes) })

	if got := m.slipway("provider", "remove", "aws"); got.exitCode == 0 || !strings.Contains(got.stderr, "AWSCluster default/aws") {
		t.Errorf("a provider in use was removed: %s", got)
	}
	m.mustKubectl("", "delete", "clusters", "--all", "--timeout=5m")
	if left := simulatorRequest(t, http.MethodGet, "/resources"); left != "" {
		t.Errorf("left in the simulated account:\n%s", left)
	}
	m.mustSlipway("provider", "remove", "aws")
}

// requireNoDefaultRoute ends the test before the provider starts, if that could reach a real cloud.
func requireNoDefaultRoute(t *testing.T) {
	t.Helper()
	routes, err := os.ReadFile("/proc/net/route")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(routes)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[1] == "00000000" {
			t.Fatalf("this process has a default route: %s", line)
		}
	}
}

func startSimulator(t *testing.T, program string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "simulator.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	simulator := exec.Command(program)
	simulator.Stderr = log
	if err := simulator.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = simulator.Process.Kill()
		_ = simulator.Wait()
		if t.Failed() {
			logf(t, "simulator:\n%s", tail(log.Name(), 20))
		}
	})
}

func simulatorRequest(t *testing.T, method, resource string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, simulatorURL+resource, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s %s: %s, %v", method, resource, response.Status, err)
	}
	return string(body)
}

func (m *managementCluster) installAWSProvider(release string) {
	t := m.t
	t.Setenv("AWS_B64ENCODED_CREDENTIALS", base64.StdEncoding.EncodeToString([]byte("[default]\naws_access_key_id = test\naws_secret_access_key = test\nregion = us-east-1\n")))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("provider:\n%s", tail(filepath.Join(m.home, "logs", "infrastructure-aws.log"), 10))
		}
	})
	var endpoints []string
	for _, service := range []string{"ec2", "elasticloadbalancing", "tagging", "secretsmanager", "ssm", "sts", "s3", "sqs", "events", "eks"} {
		endpoints = append(endpoints, service+"="+simulatorURL)
	}
	// Some of the provider's clients follow only the flag, and others only the variable.
	t.Log(m.mustSlipway("provider", "install", filepath.Join(release, "infrastructure-components.yaml"), "--program", filepath.Join(release, "..", "manager"),
		"--arg=--service-endpoints=us-east-1:"+strings.Join(endpoints, ","), "--env", "AWS_ENDPOINT_URL="+simulatorURL, "--env", "AWS_EC2_METADATA_DISABLED=true"))
	want := strings.Join([]string{"infrastructure-aws", filepath.Base(release), "v1beta1", "capa-system", "Ready"}, " ")
	if list := m.mustSlipway("provider", "list"); !strings.Contains(strings.Join(strings.Fields(list), " "), want) {
		t.Errorf("the list lacks %q:\n%s", want, list)
	}
}

// awsTemplate returns the provider's published template with its variables filled in.
func awsTemplate(t *testing.T, release, at string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(release, "cluster-template.yaml"))
	if err != nil || !strings.Contains(string(text), "apiVersion: cluster.x-k8s.io/v1beta1") {
		t.Fatalf("the template is not in v1beta1: %v", err)
	}
	values := map[string]string{
		"CLUSTER_NAME": "aws", "KUBERNETES_VERSION": at, "CONTROL_PLANE_MACHINE_COUNT": "3", "WORKER_MACHINE_COUNT": "2",
		"AWS_REGION": "us-east-1", "AWS_SSH_KEY_NAME": "default", "AWS_CONTROL_PLANE_MACHINE_TYPE": "t3.large", "AWS_NODE_MACHINE_TYPE": "t3.large",
	}
	filled, err := envsubst.Eval(string(text), func(name string) string { return values[name] })
	if err != nil {
		t.Fatal(err)
	}
	return filled
}

func (m *managementCluster) machinesOf(cluster string) []clusterv1.Machine {
	m.t.Helper()
	found, err := (&workloadCluster{management: m, key: keyOf(cluster)}).listMachines(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	return found
}

// waitForMachines waits until clusters have these numbers of available Machines, whose kubelets have a version.
func (m *managementCluster) waitForMachines(sizes map[string]int, at string) {
	m.t.Helper()
	eventually(m.t, 10*time.Minute, fmt.Sprintf("the clusters have %v machines of %s", sizes, at), func() string {
		for name, size := range sizes {
			found := m.machinesOf(name)
			for _, machine := range found {
				if info := machine.Status.NodeInfo; info == nil || info.KubeletVersion != at || !conditions.HasStatus(machine.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue) {
					return fmt.Sprintf("Machine %s of %s: %s", machine.Name, machine.Spec.Version, formatConditions(machine.Status.Conditions))
				}
			}
			if len(found) != size {
				return fmt.Sprintf("cluster %s has %d Machines", name, len(found))
			}
		}
		return ""
	})
}

// replaceTerminatedInstance checks that the provider's terminal failure is reported, and that a health check repairs it.
func (m *managementCluster) replaceTerminatedInstance(sizes map[string]int) {
	workers := slices.DeleteFunc(m.machinesOf("aws"), isControlPlaneMachine)
	victim := workers[0]
	simulatorRequest(m.t, http.MethodPost, "/terminate?id="+path.Base(victim.Spec.ProviderID))
	// Without an event, the provider notices it only at its next resync.
	m.mustKubectl("", "annotate", "awsmachine", victim.Spec.InfrastructureRef.Name, "test/changed=true")
	m.expectCondition("Machine", keyOf(victim.Name), "InfrastructureReady=False", "TerminalFailure", "terminated")
	if got := m.slipway("why", "machine/"+victim.Name); !containsAll(got.stdout, []string{"UpdateError", "kubectl delete machine.cluster.x-k8s.io " + victim.Name}) {
		m.t.Errorf("why: %s", got)
	}
	if got := m.kubectl("", "get", "machines.v1beta1.cluster.x-k8s.io", victim.Name, "-o", "jsonpath={.status.failureReason}"); got.stdout != "UpdateError" {
		m.t.Errorf("failureReason: %s", got)
	}
	m.mustKubectl(awsHealthCheck, "apply", "-f", "-")
	m.mustKubectl("", "wait", "--for=delete", "machine/"+victim.Name, "--timeout=3m")
	m.waitForMachines(sizes, version)
}

// scaleWithoutProvider adds workers while the provider does not run. Only its own cluster waits, and reports the cause.
func (m *managementCluster) scaleWithoutProvider(sizes map[string]int) {
	m.mustKubectl("", "scale", "--namespace", "capa-system", "deployment/capa-controller-manager", "--replicas=0")
	m.mustKubectl("", "wait", "--namespace", "capa-system", "deployment/capa-controller-manager", "--for=condition=Available=false")
	m.mustKubectl("", "scale", "machinedeployment/aws-md-0", "machinedeployment/memory-workers", "--replicas=3")
	sizes["aws"]++
	sizes["memory"]++
	m.waitForMachines(map[string]int{"memory": sizes["memory"]}, version)
	eventually(m.t, reportTimeout, "why names the webhook", func() string {
		if got := m.slipway("why", "cluster/aws"); !containsAll(got.stdout, []string{"failed calling webhook", "slipway provider list"}) {
			return got.String()
		}
		return ""
	})
	m.mustKubectl("", "scale", "--namespace", "capa-system", "deployment/capa-controller-manager", "--replicas=1")
	m.waitForMachines(sizes, version)
}
