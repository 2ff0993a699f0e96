// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/ports"
)

func check(ctx context.Context, config *rest.Config, selection, providerID string, o Options) (Report, error) {
	cluster, machine, kinds := &clusterv1.Cluster{ObjectMeta: named("demo")}, &clusterv1.Machine{ObjectMeta: named("a")}, runtime.NewScheme()
	secret := &corev1.Secret{ObjectMeta: named("demo-kubeconfig"), Data: map[string][]byte{"value": {1}}}
	cluster.Namespace, machine.Namespace, secret.Namespace = "team", "team", "team"
	cluster.Annotations, machine.Labels = map[string]string{addons.SelectionAnnotation: selection}, map[string]string{clusterv1.ClusterNameLabel: "demo"}
	if selection == addons.LoadBalancer {
		cluster.Annotations[keys.AppliedAnnotation] = "loadBalancer.nodeAddresses=true ClusterSettings/demo\n"
	}
	machine.Spec.ProviderID, machine.Status.NodeRef.Name = providerID, "a"
	if err := errors.Join(corev1.AddToScheme(kinds), clusterv1.AddToScheme(kinds)); err != nil {
		return Report{}, err
	}
	management := fake.NewClientBuilder().WithScheme(kinds).WithObjects(secret, machine).Build()
	return Run(ctx, management, cluster, func([]byte) (*rest.Config, error) { return rest.CopyConfig(config), nil }, o)
}

// expect compares the failed checks, and finds each pattern in a line of the report.
func (c *testCluster) expect(t *testing.T, selection string, o Options, failures string, patterns ...string) {
	report, err := check(t.Context(), c.config, selection, "", o)
	text := strings.ReplaceAll(fmt.Sprint(report.Checks), "} {", "\n")
	missing := slices.DeleteFunc(patterns, func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(text) })
	if err != nil || strings.Join(report.Named(Failed), " ") != failures || report.Passed != (failures == "") || len(missing) > 0 {
		t.Errorf("image %q: error %v; want the failures %q and the lines %q in:\n%s", o.Image, err, failures, missing, text)
	}
}

func TestRunsAtOnce(t *testing.T) {
	c, ctx, policy := startCluster(t), t.Context(), []string{"policy"}
	killed := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name + "-killed", Labels: map[string]string{heartbeatLabel: "3"}}}
	users := &corev1.Namespace{ObjectMeta: named(name + "-of-a-user")}
	must(t, c.Create(ctx, killed), c.Create(ctx, newVolume("pvc-1", killed.Name, "1")), c.Create(ctx, users), c.Create(ctx, newVolume("pvc-2", users.Name, "2")))
	faulty := func(image string) Options { // outlasts the search of the other runs for killed ones
		return Options{Image: image, Also: policy, Timeout: (missedHeartbeats + 2) * heartbeat}
	}
	var runs sync.WaitGroup
	runs.Go(func() {
		c.expect(t, "storage,load-balancer", Options{Also: policy}, "", "network passed .* 6 paths", "policy passed", "volume passed",
			"load-balancer passed .*192.0.2.1", "metrics skipped .*slipway addons enable demo -n team metrics")
	})
	runs.Go(func() {
		c.expect(t, "metrics", faulty("broken"), "network dns policy metrics", "large packets are lost.* Node b is part of every .*MTU", "denies succeeds")
	})
	runs.Go(func() { c.expect(t, "", faulty("denies-all"), "policy", "allows fails", "volume skipped") })
	runs.Go(func() {
		c.expect(t, "", faulty("absent"), "pods", "on c: .*image absent .*--image", "network passed .* 2 paths")
	})
	runs.Go(func() {
		c.expect(t, "", faulty("no-kubelet"), "logs exec network service dns policy", `dns failed on b: exec fails.*10250.*\[b\]`)
	})
	runs.Wait()

	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	runs.Go(func() {
		if report, err := check(interrupted, c.config, "storage,metrics", "", Options{}); err != nil || report.Passed || len(report.Named(Failed)) > 0 {
			t.Errorf("interrupted: %v, %v", report, err)
		}
	})
	namespaces, volumes := &corev1.NamespaceList{}, &corev1.PersistentVolumeList{}
	eventually.NoError(t, "the run has a volume", func() error {
		if err := c.List(ctx, volumes); len(volumes.Items) < 2 {
			return cmp.Or(err, errNoResult)
		}
		return nil
	})
	interrupt()
	runs.Wait()
	must(t, c.List(ctx, namespaces, client.HasLabels{heartbeatLabel}), c.List(ctx, volumes), c.Get(ctx, client.ObjectKeyFromObject(users), users))
	if len(namespaces.Items) > 0 || len(volumes.Items) != 1 || volumes.Items[0].Name != "pvc-2" {
		t.Fatalf("left: %v %v", namespaces.Items, volumes.Items)
	}

	volumes.Items[0].Spec.ClaimRef = nil
	must(t, c.Update(ctx, &volumes.Items[0]), c.Create(ctx, &corev1.Node{ObjectMeta: named("down")}))
	c.expect(t, "storage", Options{}, "nodes", "on down: the Node is not Ready", "volume skipped .*pvc-2", "policy skipped")
}

func TestWithoutACluster(t *testing.T) {
	if _, err := check(t.Context(), nil, "", "in-memory://a", Options{}); !strings.Contains(fmt.Sprint(err), "is in memory") {
		t.Errorf("in memory: %v", err)
	}
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	(&testCluster{config: &rest.Config{Host: server.URL}}).expect(t, "", Options{}, "nodes", "API is down.*slipway why cluster/demo -n team")
	if (Options{Also: []string{"dns"}}).Validate() == nil || (Options{Timeout: -1}).Validate() == nil {
		t.Error("wrong options are accepted")
	}
}

func TestPeers(t *testing.T) {
	for count, want := range map[int]int{2: 1, 10: 9, 11: 4, 1000: 10} {
		if list := peers(count-1, count); len(list) != want || list[0] != 0 || slices.Contains(list, count-1) {
			t.Errorf("%d Pods: %v", count, list)
		}
	}
}

func TestScriptsOnBusybox(t *testing.T) {
	if _, err := exec.LookPath("busybox"); err != nil {
		t.Skip("needs Debian's busybox-static")
	}
	good, closed := fmt.Sprint("127.0.0.1:", ports.Free(t)), fmt.Sprint("127.0.0.1:", ports.Free(t))
	server := exec.Command("busybox", "sh", "-c", serveScript, "sh", good)
	server.Dir, server.SysProcAttr = t.TempDir(), &syscall.SysProcAttr{Setpgid: true}
	must(t, server.Start())
	defer func() { _ = errors.Join(syscall.Kill(-server.Process.Pid, syscall.SIGKILL), server.Wait()) }()
	stalling := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fmt.Fprintln(w, "small"); r.URL.Path == "/large" {
			<-r.Context().Done()
		}
	}))
	defer stalling.Close()
	lossy := stalling.Listener.Addr().String()
	eventually.NoError(t, "the script distinguishes the servers", func() error {
		out, err := exec.Command("busybox", "sh", "-c", fetchScript, "sh", good, closed, lossy).Output()
		return errors.Join(err, expectWord(string(out), good+"=large"), expectWord(string(out), closed+"=nothing"), expectWord(string(out), lossy+"=small"))
	})
}

func TestAddonsAreNotExpectedOfAnotherProvider(t *testing.T) {
	r := &run{cluster: &clusterv1.Cluster{}, Options: Options{Also: []string{"metrics"}}}
	r.cluster.Annotations, r.cluster.Spec.InfrastructureRef.Kind = map[string]string{addons.SelectionAnnotation: "storage"}, "AWSCluster"
	for name, runs := range map[string]bool{"dns": true, "metrics": true, "volume": false, "policy": false} {
		result := r.one(t.Context(), name, func(context.Context) Result { return passed("") })
		if (result.Status == Passed) != runs || strings.Contains(result.Advice, "addons enable") {
			t.Errorf("%s: %v", name, result)
		}
	}
}

func TestNodeAddresses(t *testing.T) {
	c := startCluster(t)
	c.expect(t, addons.LoadBalancer, Options{Image: "good"}, "", "addresses of the nodes, and a Pod reaches it at 192.0.2.1")
	c.expect(t, addons.LoadBalancer, Options{Image: "no-node-port", Timeout: 10 * time.Second}, "load-balancer", "no connection to 192.0.2.1")
}
