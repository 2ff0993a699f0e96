// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/servers"
)

// moveTest has a cluster in memory in one of two management clusters. The simulation has the faults; this test has the real API server.
type moveTest struct {
	*testing.T
	source, target *testManagement
	// shared is the side that also has the clusters of other tests.
	shared  *testManagement
	version string
	// machines are the first UIDs of the cluster's Machines.
	machines map[string]types.UID
}

var errLost = errors.New("the connection is lost")

func TestMove(t *testing.T) {
	long.Case(t)
	t.Parallel()
	shared := startTestManagement(t)
	objects := append(installedObjects(t, cli.Installation{}), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: shared.namespace}})
	m := &moveTest{T: t, source: manageNamespace(t, servers.StartManagement(t, objects...), shared.namespace), target: shared, shared: shared}
	m.version = m.source.applyExample()
	m.source.patch(&clusterv1.Cluster{}, "memory", `{"metadata":{"annotations":{"slipway.dev/deletion-protection":"true"}}}`) // it stops no move
	m.source.waitUntil("created", func() string { return m.source.availabilityProblem(3, 2, m.version) })
	m.machines = m.source.firstUIDs()

	m.testChecks()
	m.testRollback()
	m.testResumption()
	expectPersonal(t, m.source.config, m.source.key("memory"), "", "after a move")
	expectPersonal(t, m.target.config, m.target.key("memory"), "", "O=slipway:admins:")
	m.source, m.target = m.target, m.source
	m.testFile()

	m.target.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"spec":{"replicas":3}}`)
	m.target.waitUntil("scaled", func() string { return m.target.availabilityProblem(3, 3, m.version) })
	m.source, m.target = m.target, m.source
	m.source.patch(&clusterv1.Cluster{}, "memory", `{"metadata":{"annotations":{"slipway.dev/deletion-protection":null}}}`) // its refusal would hide another
	m.testBackup()
}

// testBackup imports a snapshot while its source still manages the cluster.
func (m *moveTest) testBackup() {
	saved, err := move.Snapshot(m.Context(), m.source.client)
	if err != nil {
		m.Fatal(err)
	}
	m.expect(move.Moved, "")(move.Import(m.Context(), move.Options{Target: m.target.client, Patience: eventually.Limit}, saved))
	if original, copied := m.source.cluster().Spec.Paused, m.target.cluster().Spec.Paused; original != nil || copied == nil || !*copied {
		m.Fatal("want only the copy paused")
	}
	if diff := cmp.Diff(m.source.firstUIDs(), m.target.firstUIDs()); diff != "" {
		m.Fatalf("machines (-source +target):\n%s", diff)
	}

	// A cluster that manages itself can leave, but not be deleted.
	for _, object := range protection.OwnClusterObjects(m.target.namespace, "memory") {
		if err := m.target.client.Create(m.Context(), object); err != nil {
			m.Fatal(err)
		}
		defer m.target.deleteObjects(object)
	}
	m.target.waitUntil("protected", func() string {
		if err := m.target.client.Delete(m.Context(), m.target.cluster(), client.DryRunAll); !strings.Contains(fmt.Sprint(err), "cannot delete itself") {
			return fmt.Sprint("deletion: ", err)
		}
		return ""
	})
	leave := move.Options{Source: m.target.client, Selection: m.everythingIn(m.target), Patience: eventually.Limit}
	m.expect(move.Moved, "")(move.Export(m.Context(), leave, func([]*unstructured.Unstructured) error { return nil }))
}

func (m *moveTest) options() move.Options {
	return move.Options{Source: m.source.client, Target: m.target.client, Selection: m.everythingIn(m.source), Patience: eventually.Limit}
}

func (m *moveTest) everythingIn(side *testManagement) move.Selection {
	if side == m.shared {
		return move.Selection{Namespace: side.namespace}
	}
	return move.Selection{}
}

// expect checks the result for the cluster.
func (m *moveTest) expect(state move.State, problem string) func(move.Report, error) {
	return func(report move.Report, err error) {
		m.Helper()
		if len(report.Results) != 1 {
			m.Fatalf("got %+v, %v; want one result", report, err)
		}
		result := report.Results[0]
		if err = errors.Join(err, result.Problem); result.State != state || (err == nil) != (problem == "") || !strings.Contains(fmt.Sprint(err), problem) {
			m.Fatalf("got %s, %v; want %s, %q", result.State, err, state, problem)
		}
	}
}

// managedBy waits until one side has the cluster with its first machines, and the other nothing of it.
func (m *moveTest) managedBy(side, other *testManagement) {
	m.Helper()
	if problem := other.remainingObjects(); problem != "" {
		m.Fatal(problem)
	}
	side.waitUntil("resumed", func() string {
		cluster := side.cluster()
		if paused, why := lifecycle.Paused(cluster, cluster); paused || cluster.Annotations[clusterv1.MoveAnnotation] != "" {
			m.Fatalf("the Cluster has the annotations %v; %s", cluster.Annotations, why)
		}
		if nodes, err := side.nodeUIDs(); err != nil || len(nodes) != len(m.machines) {
			return fmt.Sprint(nodes, err)
		}
		return side.availabilityProblem(3, 2, m.version)
	})
	if diff := cmp.Diff(m.machines, side.firstUIDs()); diff != "" {
		m.Fatalf("machines (-before +after):\n%s", diff)
	}
}

func (m *moveTest) testChecks() {
	dry := m.options()
	dry.DryRun = true
	m.expect(move.Movable, "")(move.Run(m.Context(), dry))

	taken := &corev1.Secret{ObjectMeta: m.target.meta("memory-ca"), StringData: map[string]string{"tls.key": "other"}}
	if err := m.target.client.Create(m.Context(), taken); err != nil {
		m.Fatal(err)
	}
	m.expect(move.Stayed, "Secret "+taken.Namespace+"/memory-ca with other content")(move.Run(m.Context(), m.options()))
	if err := m.target.client.Delete(m.Context(), taken); err != nil {
		m.Fatal(err)
	}
	if cluster := m.source.cluster(); cluster.Spec.Paused != nil {
		m.Fatal("the checks have paused the Cluster")
	}
}

// failingCreate returns a client of the target that fails to create Machines, except in a dry run.
func (m *moveTest) failingCreate(failure error) client.Client {
	return interceptor.NewClient(m.target.client.(client.WithWatch), interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if object.GetObjectKind().GroupVersionKind().Kind == "Machine" && len((&client.CreateOptions{}).ApplyOptions(options).DryRun) == 0 {
				return failure
			}
			return c.Create(ctx, object, options...)
		},
	})
}

func (m *moveTest) testRollback() {
	options := m.options()
	options.Target = m.failingCreate(apierrors.NewForbidden(schema.GroupResource{Resource: "machines"}, "any", errors.New("over the quota")))
	m.expect(move.RolledBack, "over the quota")(move.Run(m.Context(), options))
	m.managedBy(m.source, m.target)

	options.Target = m.failingCreate(errLost)
	m.expect(move.Interrupted, errLost.Error())(move.Run(m.Context(), options))
	for _, side := range []*testManagement{m.source, m.target} {
		for _, patch := range []string{`{"spec":{"paused":false}}`, `{"metadata":{"annotations":null}}`} {
			side.waitUntil("fenced", func() string {
				err := side.client.Patch(m.Context(), side.cluster(), client.RawPatch(types.MergePatchType, []byte(patch)), client.DryRunAll)
				if !strings.Contains(fmt.Sprint(err), "is moving to another management cluster") {
					return fmt.Sprint(patch, ": ", err)
				}
				return ""
			})
		}
	}
	if way := move.WayBack(m.Context(), m.source.client, m.source.key("memory")); !strings.HasSuffix(way, "memory -n "+m.source.namespace+" --rollback") {
		m.Fatalf("the way back is %q", way)
	}
	m.expect(move.RolledBack, "")(move.Rollback(m.Context(), m.options()))
	m.managedBy(m.source, m.target)
}

// testResumption loses the source while it deletes the originals.
func (m *moveTest) testResumption() {
	options := m.options()
	options.Source = interceptor.NewClient(m.source.client.(client.WithWatch), interceptor.Funcs{
		Delete: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.DeleteOption) error {
			if object.GetObjectKind().GroupVersionKind().Kind == "Machine" {
				return errLost
			}
			return c.Delete(ctx, object, options...)
		},
	})
	options.TargetName = "https://target.example.com"
	spec := m.source.cluster().Spec
	m.expect(move.Interrupted, errLost.Error())(move.Run(m.Context(), options))
	m.expect(move.Interrupted, "it has moved")(move.Rollback(m.Context(), m.options()))
	m.expect(move.Moved, "")(move.Run(m.Context(), m.options()))
	m.managedBy(m.target, m.source)

	again := &clusterv1.Cluster{ObjectMeta: m.source.meta("memory"), Spec: spec}
	if err := m.source.client.Create(m.Context(), again); !strings.Contains(fmt.Sprint(err), "remove the key "+again.Namespace+"_memory") {
		m.Fatalf("creating the Cluster in the source again: %v", err)
	}
	if err := move.Whereabouts(m.Context(), m.source.client, client.ObjectKeyFromObject(again)); !strings.Contains(fmt.Sprint(err), options.TargetName) {
		m.Fatalf("the source does not name the target: %v", err)
	}
	editor := interceptor.NewClient(m.source.client.(client.WithWatch), interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return apierrors.NewForbidden(corev1.Resource("configmaps"), "", errors.New("no role"))
		},
	})
	if move.Whereabouts(m.Context(), editor, client.ObjectKeyFromObject(again)) == nil {
		m.Fatal("a user who may not read the fence does not learn of the move")
	}

	// The field managers have moved too, so an apply can remove a field.
	m.target.applyChanged("../../examples/memory.yaml", func(object *unstructured.Unstructured) {
		unstructured.RemoveNestedField(object.Object, "spec", "clusterNetwork", "serviceDomain")
	})
	if domain := m.target.cluster().Spec.ClusterNetwork.ServiceDomain; domain != "" {
		m.Fatalf("the field that is no longer applied has the value %q", domain)
	}
}

// testFile moves the cluster back to where it is fenced.
func (m *moveTest) testFile() {
	var saved []*unstructured.Unstructured
	export, restore := m.options(), m.options()
	export.Target, restore.Source = nil, nil

	// A file with an outdated cluster is deleted.
	export.Discard = func() error { saved = nil; return nil }
	m.expect(move.RolledBack, "changed while the file was written")(move.Export(m.Context(), export, func(objects []*unstructured.Unstructured) error {
		saved = objects
		m.source.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"metadata":{"labels":{"edited":"true"}}}`)
		return nil
	}))
	if saved != nil {
		m.Fatal("the outdated file is kept")
	}
	m.expect(move.Moved, "")(move.Export(m.Context(), export, func(objects []*unstructured.Unstructured) error {
		saved = objects
		return nil
	}))
	for range 2 {
		m.expect(move.Moved, "")(move.Import(m.Context(), restore, saved))
	}
	m.managedBy(m.target, m.source)

	// After the cluster has left again, the file no longer wakes it.
	var newer []*unstructured.Unstructured
	export = move.Options{Source: m.target.client, Selection: m.everythingIn(m.target), Patience: eventually.Limit}
	m.expect(move.Moved, "")(move.Export(m.Context(), export, func(objects []*unstructured.Unstructured) error { newer = objects; return nil }))
	m.expect(move.Stayed, "the file is outdated")(move.Import(m.Context(), restore, saved))
	m.expect(move.Stayed, "the file is outdated")(move.Import(m.Context(), restore, saved)) // a refusal leaves the record
	restore.Force = true
	m.expect(move.Moved, "")(move.Import(m.Context(), restore, newer))
	if paused := m.target.cluster().Spec.Paused; paused == nil || !*paused {
		m.Fatal("a forced import has resumed the Cluster")
	}
	m.target.patch(&clusterv1.Cluster{}, "memory", `{"spec":{"paused":null}}`)
	m.managedBy(m.target, m.source)
}

func (f *testManagement) cluster() *clusterv1.Cluster {
	f.Helper()
	cluster := &clusterv1.Cluster{}
	if err := f.client.Get(f.Context(), f.key("memory"), cluster); err != nil {
		f.Fatal(err)
	}
	return cluster
}

func (f *testManagement) firstUIDs() map[string]types.UID {
	f.Helper()
	machines := &clusterv1.MachineList{}
	if err := f.list(machines); err != nil {
		f.Fatal(err)
	}
	uids := map[string]types.UID{}
	for i := range machines.Items {
		uids[machines.Items[i].Name] = lifecycle.FirstUID(&machines.Items[i])
	}
	return uids
}
