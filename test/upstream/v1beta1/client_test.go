// SPDX-License-Identifier: Apache-2.0

package v1beta1

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/retry"
	bootstrapv1beta1 "sigs.k8s.io/cluster-api/api/bootstrap/kubeadm/v1beta1"
	controlplanev1beta1 "sigs.k8s.io/cluster-api/api/controlplane/kubeadm/v1beta1"
	clusterv1beta1 "sigs.k8s.io/cluster-api/api/core/v1beta1"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// startManagementCluster runs bin/slipway, which make test-servers builds, with a cluster in memory.
func startManagementCluster(t *testing.T) client.WithWatch {
	t.Helper()
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if binaries == "" {
		t.Skip("set SLIPWAY_TEST_BINARIES to a folder with etcd and the Kubernetes programs")
	}
	log.SetLogger(logr.Discard())
	home := t.TempDir()
	slipway := func(arguments ...string) {
		command := exec.Command("../../../bin/slipway", arguments...)
		command.Env = append(os.Environ(), "SLIPWAY_HOME="+home, "KUBECONFIG=", "DOCKER_HOST=unix://"+filepath.Join(home, "none.sock"))
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("slipway %v: %v\n%s", arguments, err, output)
		}
	}
	t.Cleanup(func() { slipway("down") })
	slipway("up", "--detach", "--binaries", binaries)
	slipway("create", "cluster", "typed", "--provider", "memory", "--worker-machine-count", "1")
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(home, "kubeconfig"))
	must(t, err)
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1beta1.AddToScheme, clusterv1.AddToScheme, controlplanev1beta1.AddToScheme, bootstrapv1beta1.AddToScheme} {
		must(t, add(scheme))
	}
	c, err := client.NewWithWatch(config, client.Options{Scheme: scheme})
	must(t, err)
	return c
}

// whileControllersWrite outlasts the writes that follow a change; the default of four attempts does not.
var whileControllersWrite = wait.Backoff{Steps: 100, Duration: 200 * time.Millisecond}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// watchUntil watches a kind until an object satisfies a condition.
func watchUntil[T client.Object](t *testing.T, c client.WithWatch, list client.ObjectList, goal string, reached func(T) bool) T {
	t.Helper()
	watch, err := c.Watch(t.Context(), list)
	must(t, err)
	defer watch.Stop()
	for timeout := time.After(3 * time.Minute); ; {
		select {
		case event := <-watch.ResultChan():
			if object, ok := event.Object.(T); !ok {
				t.Fatalf("%s: the watch returned %v", goal, event.Object)
			} else if reached(object) {
				return object
			}
		case <-timeout:
			t.Fatalf("timeout: %s", goal)
		}
	}
}

func isTrue(conditions clusterv1beta1.Conditions, conditionType clusterv1beta1.ConditionType) bool {
	return slices.ContainsFunc(conditions, func(c clusterv1beta1.Condition) bool {
		return c.Type == conditionType && c.Status == corev1.ConditionTrue
	})
}

// A program with upstream's types of v1beta1 lists, watches, patches and updates objects, and writes a condition.
func TestTypedClient(t *testing.T) {
	c, ctx := startManagementCluster(t), t.Context()
	cluster := watchUntil(t, c, &clusterv1beta1.ClusterList{}, "the Cluster is Ready", func(cluster *clusterv1beta1.Cluster) bool {
		return isTrue(cluster.Status.Conditions, clusterv1beta1.ReadyCondition) && cluster.Status.ControlPlaneReady && cluster.Status.InfrastructureReady
	})
	if ref := *cluster.Spec.ControlPlaneRef; ref.APIVersion != controlplanev1beta1.GroupVersion.String() || ref.Namespace != "default" {
		t.Errorf("controlPlaneRef is %+v", ref)
	}

	deployment := &clusterv1beta1.MachineDeployment{}
	must(t, c.Get(ctx, client.ObjectKey{Namespace: "default", Name: "typed-workers"}, deployment))
	patch := client.MergeFrom(deployment.DeepCopy())
	deployment.Spec.Replicas, deployment.Spec.Template.Spec.NodeDrainTimeout = new(int32(2)), &metav1.Duration{Duration: time.Minute}
	must(t, c.Patch(ctx, deployment, patch))
	watchUntil(t, c, &clusterv1beta1.MachineDeploymentList{}, "two workers are ready", func(d *clusterv1beta1.MachineDeployment) bool {
		return d.Status.ReadyReplicas == 2 && d.Status.UpdatedReplicas == 2 && d.Status.UnavailableReplicas == 0
	})
	machines := &clusterv1beta1.MachineList{}
	must(t, c.List(ctx, machines, client.HasLabels{clusterv1beta1.MachineDeploymentNameLabel}))
	for _, machine := range machines.Items {
		if machine.Spec.NodeDrainTimeout.Duration != time.Minute || machine.Status.NodeRef.Kind != "Node" || !isTrue(machine.Status.Conditions, clusterv1beta1.BootstrapReadyCondition) {
			t.Errorf("got %+v", machine)
		}
	}
	if len(machines.Items) != 2 {
		t.Fatalf("got %d workers", len(machines.Items))
	}
	testWrittenCondition(t, c, client.ObjectKeyFromObject(&machines.Items[0]))

	// An update sends empty structs, which must neither be refused nor replace the control plane.
	controlPlane := &controlplanev1beta1.KubeadmControlPlane{}
	must(t, retry.RetryOnConflict(whileControllersWrite, func() error {
		must(t, c.Get(ctx, client.ObjectKey{Namespace: "default", Name: "typed-control-plane"}, controlPlane))
		controlPlane.Labels["updated"] = "true"
		return c.Update(ctx, controlPlane)
	}))
	observed := watchUntil(t, c, &controlplanev1beta1.KubeadmControlPlaneList{}, "the update is observed", func(p *controlplanev1beta1.KubeadmControlPlane) bool {
		return p.Status.ObservedGeneration >= controlPlane.Generation
	})
	if observed.Status.UpdatedReplicas != 1 || observed.Status.Replicas != 1 || !isTrue(observed.Status.Conditions, controlplanev1beta1.MachinesSpecUpToDateCondition) {
		t.Errorf("the update started a rollout: %+v", observed.Status)
	}
}

func testWrittenCondition(t *testing.T, c client.Client, key client.ObjectKey) {
	machine := &clusterv1beta1.Machine{}
	must(t, retry.RetryOnConflict(whileControllersWrite, func() error {
		must(t, c.Get(t.Context(), key, machine))
		machine.Status.Conditions = append(machine.Status.Conditions, clusterv1beta1.Condition{Type: "Backup", Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()})
		return c.Status().Update(t.Context(), machine)
	}))
	if !isTrue(machine.Status.Conditions, "Backup") || !isTrue(machine.Status.Conditions, clusterv1beta1.ReadyCondition) {
		t.Errorf("the client reads %+v", machine.Status.Conditions)
	}
	stored := &clusterv1.Machine{}
	must(t, c.Get(t.Context(), key, stored))
	// The controller stores the two conditions that providers wait for. The others, such as Ready, are derived for each read.
	var got []string
	for _, condition := range stored.GetV1Beta1Conditions() {
		got = append(got, string(condition.Type))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"Backup", "BootstrapReady", "InfrastructureReady"}) {
		t.Errorf("the stored conditions of v1beta1 are %+v", got)
	}
}
