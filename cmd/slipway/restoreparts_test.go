// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/keyutil"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/recovery/clusterkeys"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
)

// partsTest has the clusters demo and other in memory, and both kinds of backup.
type partsTest struct {
	*testUser
	kubeconfig string
	config     *rest.Config
}

func TestRestoreParts(t *testing.T) {
	long.Case(t)
	t.Parallel()
	u := &partsTest{testUser: newTestUser(t)}
	t.Cleanup(func() { u.expect(0, "down") })
	u.expect(0, "up --detach")
	u.kubeconfig = u.state().Kubeconfig
	var err error
	u.config, err = clientcmd.BuildConfigFromFlags("", u.kubeconfig)
	u.must(err)
	u.expect(0, "create cluster other --provider memory")
	u.expect(0, "create cluster demo --provider memory --worker-machine-count 1 --wait=5m")
	u.expect(0, "backup key key")
	u.ask("annotate cluster demo slipway.dev/retry=old")
	u.expect(0, "backup whole.age")
	u.expect(0, "backup clusters.age --kubeconfig "+u.kubeconfig)
	u.expect(0, "scale machinedeployment other-workers --replicas=2")
	u.expect(0, "scale machinedeployment demo-workers --replicas=2 --wait=5m")

	u.testPublishedKeys()
	u.testLostKey()
	u.testLostObjects()
	u.testDeletedCluster()
	u.testClusterOfClass()
	if got := u.ask("get cluster/other machinedeployment/other-workers -o jsonpath={.items[*].spec.paused}{.items[*].spec.replicas}"); got != "2" {
		t.Errorf("the other cluster has changed: %s", got)
	}
}

func (u *partsTest) must(err error) {
	if u.Helper(); err != nil {
		u.Fatal(err)
	}
}

func (u *partsTest) ask(arguments string) string {
	u.Helper()
	output, err := u.kubectl("", "--kubeconfig "+u.kubeconfig+" "+arguments)
	if err != nil {
		u.Fatalf("kubectl %s: %v\n%s", arguments, err, output)
	}
	return output
}

func (u *partsTest) machines() string {
	return u.ask("get machines -l cluster.x-k8s.io/cluster-name=demo -o name")
}

func (u *partsTest) awaitWhy(part string) {
	eventually.True(u, "why prints "+part, func() bool {
		output, _ := u.command(u.Context(), "why cluster/demo").CombinedOutput()
		return strings.Contains(string(output), part)
	})
}

// testPublishedKeys uses the management cluster as an example of a real API server.
func (u *partsTest) testPublishedKeys() {
	connection, err := rest.HTTPClientFor(u.config)
	u.must(err)
	trust, _ := credentials.TrustOfServer(credentials.ServiceAccount, bootstrapv1.KubeadmConfigSpec{}, func(path string) []byte {
		response, err := connection.Get(u.config.Host + path)
		u.must(err)
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return body
	})
	key, err := keyutil.PrivateKeyFromFile(filepath.Join(u.folder, "home", "pki", pki.ServiceAccountFile+".key"))
	u.must(err)
	public, err := x509.MarshalPKIXPublicKey(key.(crypto.Signer).Public())
	u.must(err)
	if !trust.Accepts(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})) {
		u.Errorf("the server's own key is not among %v", trust.IDs)
	}
}

func (u *partsTest) testLostKey() {
	const state, restore = "get secret demo-ca -o jsonpath={.data}{.metadata.ownerReferences}", "restore whole.age --key key --object secret/demo-ca"
	const lacks = "the backup lacks keys of Cluster default/demo (Secret demo-ca)"
	before := u.ask(state)
	u.must(os.Mkdir(filepath.Join(u.folder, "schedule"), 0o700))
	u.expect(0, "backup schedule schedule --keep 1")
	u.ask("delete secret demo-ca")
	u.awaitWhy("$ slipway restore FILE --key KEY-FILE --object secret/demo-ca\n")
	u.expect(0, "backup lacking.age", lacks)
	u.expect(0, "backup lacking-clusters.age --kubeconfig "+u.kubeconfig, lacks)
	u.expect(0, "restore --check lacking.age --key key", lacks)
	u.expect(0, "restore --check lacking-clusters.age --key key", lacks)
	u.expect(0, "backup schedule schedule --keep 1", lacks, "2 kept")
	u.expect(0, "backup schedule --off")

	whole, err := os.ReadFile(filepath.Join(u.folder, "whole.age"))
	u.must(errors.Join(err, os.WriteFile(filepath.Join(u.folder, "damaged.age"), whole[:len(whole)-1], 0o600)))
	u.expect(0, "backup key other.key --home unused")
	u.expect(1, "restore whole.age --key other.key --object secret/demo-ca --yes", "the key does not match")
	u.expect(1, "restore damaged.age --key key --object secret/demo-ca --yes", "damaged")
	u.expect(1, "restore lacking.age --key key --object secret/demo-ca --yes", "the backup has no secret demo-ca")
	u.expect(1, restore+" -n team", "only in namespace default")
	u.expect(1, restore, "pass --yes")
	u.expect(1, "repair keys demo", "no control-plane machine answers", "slipway restore FILE")
	u.expect(2, "restore whole.age --key key --dry-run", "needs --cluster or --object")
	u.expect(0, restore+" --dry-run", "create", "Secret default/demo-ca")
	u.expect(0, restore+" --yes", "Restored 1 object.")
	u.expect(0, restore+" --yes", "Nothing to restore")

	u.ask("patch secret demo-ca --type=merge -p {\"data\":" + u.ask("get secret other-ca -o jsonpath={.data}") + "}")
	u.expect(1, restore+" --yes", "--overwrite replaces it")
	u.expect(0, "restore clusters.age --key key --object secret/demo-ca --overwrite --yes", "Restored 1 object.")
	if u.ask(state) != before {
		u.Error("the Secret has other data or owners than before")
	}
}

func (u *partsTest) testLostObjects() {
	machines, replaced := u.machines(), strings.Fields(u.ask("get machines -l cluster.x-k8s.io/deployment-name=demo-workers -o name"))
	u.ask("delete secret demo-sa demo-etcd")
	u.expect(0, "restore whole.age --key key --cluster demo --yes", "Restored 2 objects.")

	u.ask("delete kubeadmcontrolplane demo-control-plane --wait=false")
	const save = "restore FILE --key KEY-FILE --object kubeadmcontrolplane/demo-control-plane --overwrite"
	u.awaitWhy("$ slipway " + save)
	u.expect(0, strings.NewReplacer("KEY-FILE", "key", "FILE", "whole.age").Replace(save)+" --yes", "recreate", "will stay paused")
	u.expect(0, "rollout resume cluster/demo")
	u.expect(0, "scale machinedeployment demo-workers --replicas=2 --wait=5m")
	if got := u.machines(); got != machines {
		u.Errorf("the Machines were\n%sand are\n%s", machines, got)
	}

	u.expect(0, "restore whole.age --key key --cluster demo --yes", "keep", "MachineDeployment default/demo-workers", "Nothing to restore")
	u.Log(u.expect(0, "restore whole.age --key key --cluster demo --overwrite --yes", "Restored 1 object.", "will stay paused"))
	u.expect(0, "rollout resume cluster/demo")
	u.ask("delete --ignore-not-found " + strings.Join(replaced, " ")) // the restored number of replicas removes one too
	u.expect(0, "restore whole.age --key key --cluster demo --yes", "Nothing to restore")
	saved := u.read("whole.age")
	at := slices.IndexFunc(saved.Objects, func(o *unstructured.Unstructured) bool {
		return o.GetKind() == "Machine" && strings.HasPrefix(o.GetName(), "demo-workers")
	})
	u.expect(1, "restore whole.age --key key --yes --object machine/"+saved.Objects[at].GetName(), "others may have replaced them")

	u.ask("delete machinedeployment demo-workers")
	u.Log(u.expect(0, "restore clusters.age --key key --object md/demo-workers --yes", "will stay paused"))
	u.expect(0, "rollout resume cluster/demo")
	u.expect(0, "scale machinedeployment demo-workers --replicas=2 --wait=5m")
}

func (u *partsTest) read(file string) backups.Saved {
	text, err := os.ReadFile(filepath.Join(u.folder, "key"))
	u.must(err)
	key, err := backup.ReadKey(strings.NewReader(string(text)))
	u.must(err)
	saved, err := backups.Check(filepath.Join(u.folder, file), key)
	u.must(errors.Join(err, saved.Unreadable))
	return saved
}

func (u *partsTest) testDeletedCluster() {
	u.expect(0, "delete cluster demo --wait")
	u.expect(0, "create cluster demo --provider memory --wait=5m")
	u.ask("delete secret demo-ca")
	u.expect(1, "restore whole.age --key key --object secret/demo-ca --yes", "does not fit", "another cluster with this name")
	u.expect(1, "restore whole.age --key key --cluster demo --yes", "another cluster with the name demo")
	u.expect(0, "delete cluster demo --wait")

	saved := u.read("whole.age")
	task := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "storage.slipway.dev/v1alpha1", "kind": "VolumeTask", "spec": map[string]any{"clusterName": "demo"},
		"metadata": map[string]any{"namespace": "default", "name": "overwrite", "uid": "task"},
	}}
	// The first attempts end after a creation, before the object gets its status.
	for attempt := range 3 {
		left := 5 * attempt
		dying := interceptor.NewClient(newTestClient(u.T, u.config).(client.WithWatch), interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
				err := c.Create(ctx, o, options...)
				if !slices.Contains(options, client.CreateOption(client.DryRunAll)) {
					left--
				}
				if left < 0 {
					return errLost
				}
				return err
			},
		})
		noRoute := func(context.Context, client.ObjectKey, []byte) (*rest.Config, error) { return nil, errLost }
		plan, err := move.PlanRestore(u.Context(), move.RestoreOptions{
			Target: dying, Objects: append(saved.Objects, task), Taken: saved.Manifest.Created, Namespace: "default", Cluster: "demo",
			Keys: clusterkeys.Inspector{Client: dying, Config: noRoute, Now: time.Now()},
		})
		u.must(err)
		if !slices.ContainsFunc(plan.Changes, func(c move.Change) bool { return c.Object == "VolumeTask default/overwrite" && c.Action == move.Omit }) {
			u.Errorf("the plan does not omit the task: %v", plan.Changes)
		}
		if err := plan.Apply(u.Context()); !errors.Is(err, errLost) {
			u.Fatalf("attempt %d: %v", attempt, err)
		}
	}
	u.Log(u.expect(0, "restore whole.age --key key --cluster demo --yes", "will stay paused", "kubectl patch cluster demo"))
	machines := u.machines()
	if got := u.ask("get cluster demo -o jsonpath={.metadata.annotations}"); strings.Contains(got, "slipway.dev/retry") || strings.Contains(got, "restoring") {
		u.Errorf("the annotations are %s", got)
	}
	u.expect(0, "rollout resume cluster/demo")
	u.expect(0, "scale machinedeployment demo-workers --replicas=2 --wait=5m")
	for machine := range strings.Lines(machines) {
		if now := u.machines(); !strings.Contains(now, machine) || strings.Count(now, "\n") != 3 {
			u.Errorf("the Machines were\n%sand are\n%s", machines, now)
		}
	}

	u.expect(0, "delete cluster demo --wait")
	u.Log(u.expect(0, "restore clusters.age --key key --cluster demo --yes", "will stay paused"))
	u.expect(0, "rollout resume cluster/demo")
	u.expect(0, "scale machinedeployment demo-workers --replicas=2 --wait=5m")
}

func (u *partsTest) testClusterOfClass() {
	const ofTeam = " -n team"
	u.ask("create namespace team")
	u.expect(0, "create cluster demo --class "+builtin.Memory+" --worker-machine-count 1 --wait=5m"+ofTeam)
	before := u.ask("get machines -o name" + ofTeam)
	u.expect(0, "backup class.age")
	u.expect(0, "restore class.age --key key --cluster demo --overwrite --yes"+ofTeam, "Nothing to restore")
	u.expect(0, "delete cluster demo --wait"+ofTeam)
	u.ask("delete namespace team")
	u.Log(u.expect(0, "restore class.age --key key --cluster demo --yes"+ofTeam, "ClusterClass team/"+builtin.Memory))
	u.expect(0, "rollout resume cluster/demo"+ofTeam)
	u.expect(0, "scale cluster demo --workers 2 --wait=5m"+ofTeam)
	after := u.ask("get machines -o name" + ofTeam)
	if slices.ContainsFunc(strings.Fields(before), func(machine string) bool { return !strings.Contains(after, machine) }) {
		u.Errorf("the Machines were\n%sand are\n%s", before, after)
	}
}
