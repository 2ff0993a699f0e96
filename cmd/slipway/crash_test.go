// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// defectLabel on a Cluster overflows the stack of the test binary when it runs as slipway.
const defectLabel = "test.slipway.dev/defect"

func overflow(depth int) int { return overflow(depth+1) + 1 } //nolint:staticcheck // the recursion is the defect

func addDefect() {
	defective := cluster.Controller()
	correctPlan := defective.Plan
	defective.Plan = func(s cluster.Snapshot) plan.Plan[clusterv1.ClusterStatus] {
		if s.Cluster.Labels[defectLabel] != "" && s.Cluster.DeletionTimestamp == nil {
			debug.SetMaxStack(16 << 20)
			_ = overflow(0)
		}
		return correctPlan(s)
	}
	all := coreControllers()
	for i := range all {
		if all[i].declaration.Name == defective.Name {
			all[i] = register(defective)
		}
	}
	coreControllers = func() []registeredController { return append([]registeredController{}, all...) }
}

// crashLoop restarts the controllers like a kubelet.
type crashLoop struct {
	*sharingProcesses
	namespace string
	process   *controllerProcess
	ended     chan error
	crashes   int
}

// runUntil keeps the controllers running until a Cluster is in a state; found is nil if it does not exist.
func (l *crashLoop) runUntil(name, state string, reached func(found *clusterv1.Cluster) bool) {
	l.Helper()
	for deadline := time.Now().Add(eventually.Limit); time.Now().Before(deadline) && l.crashes < 12; {
		if l.process == nil {
			process := l.startController("controllers --leader-elect=false --namespace " + l.namespace)
			l.process, l.ended = process, make(chan error, 1)
			go func() { l.ended <- process.command.Wait() }()
		}
		select {
		case <-l.ended:
			if output := l.process.readOutput(); !strings.Contains(output, "stack overflow") {
				l.Fatalf("the process ended: %s", output)
			}
			l.process, deadline = nil, time.Now().Add(eventually.Limit)
			l.crashes++
		case <-time.After(50 * time.Millisecond):
		}
		found := &clusterv1.Cluster{}
		if err := l.client.Get(l.Context(), client.ObjectKey{Namespace: l.namespace, Name: name}, found); apierrors.IsNotFound(err) {
			found = nil
		} else if err != nil {
			l.Fatal(err)
		}
		if reached(found) {
			l.Logf("%s is %s after %d crashes", name, state, l.crashes)
			return
		}
	}
	l.Fatalf("%s is not %s after %d crashes", name, state, l.crashes)
}

func TestCrashingObjectIsSetAside(t *testing.T) {
	t.Parallel()
	l := &crashLoop{sharingProcesses: newProcesses(t, sharedServer.Get(t))}
	l.namespace = servers.Namespace(t, l.client)
	f := l.inNamespace(l.namespace)
	system := &corev1.Namespace{}
	if err := l.client.Get(t.Context(), client.ObjectKey{Name: metav1.NamespaceSystem}, system); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if l.process != nil && l.process.command.Process.Signal(syscall.SIGTERM) == nil {
			<-l.ended
		}
		records, _ := filepath.Glob("/dev/shm/slipway-*" + string(system.UID) + l.namespace)
		for _, record := range records {
			_ = os.Remove(record) // only a failed test leaves one
		}
	}()
	for name, defect := range map[string]string{"guilty": "yes", "innocent": ""} {
		object := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: l.namespace, Name: name, Labels: map[string]string{defectLabel: defect}}}
		object.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "DevCluster", Name: name}
		if err := l.client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	has := func(conditionType string, want bool) func(*clusterv1.Cluster) bool {
		return func(found *clusterv1.Cluster) bool {
			return (conditions.Find(found.Status.Conditions, conditionType) != nil) == want
		}
	}
	setDefect := func(value string) {
		f.patch(&clusterv1.Cluster{}, "guilty", fmt.Sprintf(`{"metadata":{"labels":{%q:%q}}}`, defectLabel, value))
	}
	l.runUntil("guilty", "set aside", has(clusterv1.SetAsideCondition, true))
	l.runUntil("innocent", "reconciled", has(clusterv1.AvailableCondition, true))
	l.runUntil("innocent", "not set aside", has(clusterv1.SetAsideCondition, false))

	why := exec.Command(os.Args[0])
	why.Env = append(os.Environ(), argumentsVariable+"=why cluster/guilty -n "+l.namespace+" --kubeconfig "+l.server.KubeconfigPath())
	if output, _ := why.CombinedOutput(); !strings.Contains(strings.Join(strings.Fields(string(output)), " "), "crashed repeatedly while controller cluster") {
		t.Errorf("why prints:\n%s", output)
	}

	setDefect("")
	l.runUntil("guilty", "resumed", has(clusterv1.SetAsideCondition, false))
	setDefect("again")
	l.runUntil("guilty", "set aside", has(clusterv1.SetAsideCondition, true))
	if err := l.client.Delete(t.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: l.namespace, Name: "guilty"}}); err != nil {
		t.Fatal(err)
	}
	l.runUntil("guilty", "deleted", func(found *clusterv1.Cluster) bool { return found == nil })
}
