// SPDX-License-Identifier: Apache-2.0

package repairs

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/machineheal"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/nodeupdate"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

// bench is a cluster with three control planes on Hosts.
type bench struct {
	t       *testing.T
	store   *apistore.Store
	healer  *nodeupdate.Healer
	servers []*server
	process *engine.Stepper
	ahead   atomic.Int64
	// keys counts the confirmed writes.
	keys int
}

func named(name string) metav1.ObjectMeta    { return metav1.ObjectMeta{Namespace: "default", Name: name} }
func keyOf(name string) client.ObjectKey     { return client.ObjectKey{Namespace: "default", Name: name} }
func (b *bench) now() time.Time              { return time.Now().Add(time.Duration(b.ahead.Load())) }
func (b *bench) pass(duration time.Duration) { b.ahead.Add(int64(duration)) }

func newBench(t *testing.T) *bench {
	programs.Binaries(t)
	t.Parallel()
	b, scheme := &bench{t: t}, runtime.NewScheme()
	must(t, errors.Join(clusterv1.AddToScheme(scheme), hostsv1.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme)))
	definitions, err := deploy.CRDs()
	must(t, err)
	b.store, err = apistore.New("management", scheme, b.now, definitions)
	must(t, err)
	b.healer = &nodeupdate.Healer{Nodes: nodeupdate.Operator{Objects: b.store, Machines: b}}
	labels := map[string]string{clusterv1.MachineControlPlaneLabel: ""}
	b.create(&clusterv1.Cluster{ObjectMeta: named("demo")})
	b.create(&clusterv1.MachineHealthCheck{ObjectMeta: named("demo"), Spec: clusterv1.MachineHealthCheckSpec{
		ClusterName: "demo", Selector: metav1.LabelSelector{MatchLabels: labels},
	}})
	certificate, key := selfSigned(t)
	var members []string
	for _, name := range []string{"a", "b", "c"} {
		address := func() string { return fmt.Sprint("https://127.0.0.1:", ports.Free(t)) }
		s := &server{t: t, name: name, Tree: undo.Tree{Root: t.TempDir()}, client: address(), peer: address()}
		t.Cleanup(s.kill)
		machine := &clusterv1.Machine{ObjectMeta: named(name), Spec: clusterv1.MachineSpec{ClusterName: "demo", Version: "v1.37.1"}}
		machine.Labels = labels
		machine.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: hostsv1.GroupVersion.Group, Kind: hostsv1.HostMachineKind, Name: name}
		b.create(machine)
		b.create(&hostsv1.Host{ObjectMeta: named(name), Spec: hostsv1.HostSpec{Claim: &hostsv1.HostClaim{Machine: name, Phase: hostsv1.ClaimActive}}})
		b.servers, members = append(b.servers, s), append(members, name+"="+s.peer)
		s.install(certificate, key, members)
		b.join(s)
	}
	b.round()
	b.expectAllData()
	return b
}

func (b *bench) create(object client.Object) { must(b.t, b.store.Create(b.t.Context(), object)) }

func (b *bench) join(s *server) {
	if first := b.servers[0]; s != first {
		eventually.True(b.t, "the member is added", func() bool {
			answer := first.post("cluster/member/add", fmt.Sprintf(`{"peerURLs": [%q]}`, s.peer))
			return strings.Contains(answer, s.peer) || strings.Contains(answer, "already exists")
		})
	}
	eventually.NoProblem(b.t, "the member votes", func() string { s.kubelet(); return b.inspect(s).Etcd.Err })
}

func (b *bench) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	return access.Node{Stream: func(_ context.Context, argv []string, _ io.Reader, output io.Writer) ([]byte, int, error) {
		return nil, 0, b.servers[machine.Name[0]-'a'].agent(output, argv[slices.Index(argv, "heal")+1:]...)
	}}, nil
}

func (b *bench) machine(s *server) *clusterv1.Machine {
	machine := &clusterv1.Machine{}
	must(b.t, b.store.Get(b.t.Context(), keyOf(s.name), machine))
	return machine
}

func (b *bench) inspect(s *server) healing.Report {
	report, err := b.healer.Inspect(b.t.Context(), b.machine(s))
	must(b.t, err)
	return report
}

// round does the work of the kubelets and of the control plane's controller, and then reconciles. The process ends after each step.
func (b *bench) round() {
	for _, s := range b.servers {
		s.kubelet()
		report, machine := b.inspect(s), b.machine(s)
		works := report.Etcd.Err == "" && len(report.Etcd.Members) > 1 && len(report.Etcd.Corrupt)+len(report.Missing)+len(report.Stopped) == 0
		for conditionType, holds := range map[string]bool{
			clusterv1.InfrastructureReadyCondition: true, clusterv1.NodeReadyCondition: true,
			controlplanev1.APIServerPodHealthyCondition: works, controlplanev1.EtcdPodHealthyCondition: works,
		} {
			meta.SetStatusCondition(&machine.Status.Conditions, metav1.Condition{
				Type: conditionType, Status: map[bool]metav1.ConditionStatus{true: "True", false: "False"}[holds], Reason: "Observed",
				LastTransitionTime: metav1.NewTime(b.now().Add(-time.Minute)),
			})
		}
		machine.Status.NodeRef.Name = s.name
		if err := b.store.Status().Update(b.t.Context(), machine); !apierrors.IsConflict(err) {
			must(b.t, err)
		}
	}
	if b.process == nil {
		b.process = engine.NewStepper(engine.StepperOptions{
			Scheme: b.store.Scheme(), Cache: b.store, APIReader: b.store, Writer: b.store, Now: b.now, Operators: map[string]engine.Operator{healing.System: b.healer},
		}, machineheal.Controller(b.healer, true))
	}
	result, err := b.process.Reconcile(b.t.Context(), keyOf("demo"))
	if err != nil || len(result.Violations) > 0 {
		b.t.Fatal(err, result.Violations)
	}
	if len(result.Applied) > 0 || result.Failure != nil {
		b.t.Log(result.Applied, result.Failure)
		b.process = nil
	}
	time.Sleep(100 * time.Millisecond)
}

// until runs rounds until the record or the condition of a Machine has a text.
func (b *bench) until(s *server, want string) {
	b.t.Helper()
	eventually.NoProblem(b.t, want, func() string {
		b.round()
		machine := b.machine(s)
		if got := fmt.Sprint(healing.RecordOf(machine).Step, conditions.Find(machine.Status.Conditions, healing.Condition)); !strings.Contains(got, want) {
			return got + node.LastLines(s.Text("/var/log/pods/kube-system_etcd-a/etcd/0.log"), 25)
		}
		return ""
	})
}

// command returns the result or the error of slipway repair machine. Each round takes the given time.
func (b *bench) command(s *server, rebuild bool, each time.Duration) string {
	result := make(chan string, 1)
	go func() {
		result <- fmt.Sprint(recovery.Repair{RebuildEtcd: rebuild, Timeout: eventually.Limit}.Run(b.t.Context(), b.store, keyOf(s.name), b.now(), func(string) {}))
	}()
	for ; len(result) == 0; b.pass(each) {
		b.round()
	}
	return <-result
}

// expectAllData writes one more key, and finds all of them on each member.
func (b *bench) expectAllData() {
	b.t.Helper()
	b.keys++
	for _, s := range b.servers {
		eventually.NoProblem(b.t, "all keys are on "+s.name, func() string {
			s.post("kv/put", fmt.Sprintf(`{"key": "%04d", "value": %q}`, b.keys, base64.StdEncoding.EncodeToString([]byte("precious"))))
			got, members := s.post("kv/range", `{"key": "AA==", "range_end": "AA=="}`), b.inspect(s).Etcd.Members
			if strings.Count(got, base64.StdEncoding.EncodeToString([]byte("precious"))) != b.keys || len(etcd.View{Members: members}.Voters()) != 3 {
				return fmt.Sprint(got, members)
			}
			return ""
		})
	}
}
