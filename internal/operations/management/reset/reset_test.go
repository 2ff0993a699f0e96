// SPDX-License-Identifier: Apache-2.0

package reset

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

func TestRefusals(t *testing.T) {
	claimed := stored("Host", "h", "", `"keySecret": "key", "claim": {"cluster": "a"}`)
	for want, objects := range map[string][]*mvccpb.KeyValue{
		"orphan Cluster team/a (HostCluster)\n":   {cluster("a", "HostCluster"), claimed, cluster("b", "DevCluster")},
		"slipway delete cluster a -n team --wait": {cluster("a", "AWSCluster")},
		"kubectl annotate cluster a -n team slipway.dev/deletion-protection-\n  slipway delete cluster a": {
			stored("Cluster", "a", `"slipway.dev/deletion-protection": "true"`, on("HostCluster")),
		},
		"slipway up --detach --home":     {cluster("a", "AWSCluster")},
		"slipway host release h -n team": {claimed},
		"team/a (ManagedControlPlane)":   {stored("Cluster", "a", "", `"controlPlaneRef": {"kind": "ManagedControlPlane"}`)},
		"team/a (AWSMachine)":            {cluster("a", "DevCluster"), stored("Machine", "m", "", `"clusterName": "a", `+on("AWSMachine"))},
		"team/a (AWSMachinePool)":        {stored("MachinePool", "p", "", `"clusterName": "a", "template": {"spec": {`+on("AWSMachinePool")+`}}`)},
		"team/a (in a move)":             {stored("Cluster", "a", `"slipway.dev/move": "{}"`, on("DevCluster"))},
		"no container engine answers":    {cluster("older-than-the-record", "DockerCluster")},
		"encrypted with another key":     {{Key: claimed.Key, Value: []byte("k8s:enc:secretbox:v1:lost:")}},
	} {
		d := newDirectory(t, objects...)
		d.expectRefusal(false, want)
		d.expectRemoval(true)
	}
}

// The cluster on hosts is gone, as after a move or a pivot.
func TestClustersInMemoryNeedNoEngine(t *testing.T) {
	d := newDirectory(t, cluster("a", "DevCluster"), cluster("moved", "HostCluster"), stored("Host", "h", "", `"claim": {}`), stored("Host", "h", "", ""),
		stored("EtcdSnapshotPolicy", "p", "", `"store": {"folder": "/snapshots"}, "keySecret": {"name": "key"}`))
	d.store(tombstone, cluster("moved", "HostCluster"))
	d.write("backups.json", `{"schedule": {"folder": "/backups"}}`)
	plan := d.inspect()
	if got := fmt.Sprintln(plan.ClusterNames(), plan.SnapshotStores, plan.SnapshotKeys, plan.BackupFolder); got != "[team/a] [/snapshots] [team/key] /backups\n" {
		t.Errorf("listed %s", got)
	}
	d.expectRemoval(false)
	d.expectRemoval(false)
}

func TestClusterOnlyInTheLog(t *testing.T) {
	d := newDirectory(t)
	d.logOnly(cluster("late", "HostCluster"))
	d.expectRefusal(false, "team/late")
}

func TestDamagedDirectory(t *testing.T) {
	for _, files := range []string{"etcd/member/snap/db", "etcd/member/snap/db settings.json", "encryption.yaml", "restore-unfinished.json"} {
		d := newDirectory(t, cluster("a", "DockerCluster"))
		engine := d.recordEngine()
		for name := range strings.FieldsSeq(files) {
			d.write(name, "damaged")
		}
		d.expectRefusal(false, "slipway reset --orphan --home "+d.home)
		if d.expectRemoval(true); !engine.removed.Load() {
			t.Errorf("%s: the volume is left", files)
		}
	}
}

func TestChangesAfterTheListing(t *testing.T) {
	for want, added := range map[string]*mvccpb.KeyValue{
		"would orphan Cluster team/b":          cluster("b", "HostCluster"),
		"team/b was created after the listing": cluster("b", "DevCluster"),
		"<nil>":                                stored("Machine", "of-a-rollout", "", `"clusterName": "a", `+on("DevMachine")),
	} {
		for _, duringStop := range []bool{false, true} {
			d := newDirectory(t, cluster("a", "DevCluster"))
			plan := d.inspect()
			if plan.Running = duringStop; !duringStop {
				d.store("", added)
			}
			err := plan.Apply(t.Context(), func(title string) {
				if strings.HasPrefix(title, "Stopping") {
					d.store("", added)
				}
			})
			if !strings.Contains(fmt.Sprint(err), want) || d.inspect().Exists() != (err != nil) {
				t.Errorf("during the stop %t: got %v, want %s", duringStop, err, want)
			}
		}
	}
}

func TestDataOutlastsTheEnginesObjects(t *testing.T) {
	d := newDirectory(t)
	engine := d.recordEngine()
	engine.stuck.Store(true)
	d.expectRefusal(true, "still has var")
	engine.Close()
	d.expectRefusal(true, "no container engine answers")
	d.must(os.Remove(filepath.Join(d.home, "container-engine.json")))
	d.expectRemoval(false)
}

func TestCopiesAreRefused(t *testing.T) {
	d := newDirectory(t)
	engine := d.recordEngine()
	engine.otherOwner.Store(true)
	d.expectRefusal(true, "rm -r "+d.home)
	engine.otherOwner.Store(false)
	d.write("owner.json", `{"claims": ["claim"], "path": "/original"}`)
	d.expectRefusal(true, "rm -r "+d.home)
	d.write("owner.json", fmt.Sprintf(`{"claims": ["claim"], "path": %q, "continuedBy": "%[1]s/replaced-20261201T000000Z"}`, d.home))
	if err := d.reset(true); err == nil || strings.Contains(err.Error(), "rm -r") {
		t.Errorf("with the other copy inside: %v", err)
	}
	d.write("format", "999")
	if d.expectRefusal(true, "a newer slipway"); engine.removed.Load() {
		t.Error("the other copy's volume was removed")
	}
}

func TestFoldersOfOtherPrograms(t *testing.T) {
	for _, files := range []string{"settings.json logs/a", "etcd/member/a pki/ca.key", "kubeconfig", "lock logs/a notes"} {
		d := &directory{T: t, home: t.TempDir()}
		for name := range strings.FieldsSeq(files) {
			d.write(name, "{}")
		}
		if plan := d.inspect(); plan.Exists() {
			t.Errorf("would remove %v", plan.Files)
		}
	}
}

func TestQuestionNamesProtectedClusters(t *testing.T) {
	protected := func(name, value string) *mvccpb.KeyValue {
		return stored("Cluster", name, `"slipway.dev/deletion-protection": "`+value+`"`, on("DevCluster"))
	}
	d := newDirectory(t, protected("c", "true"), protected("b", "false"), protected("a", "no"), cluster("d", "DevCluster"))
	for _, orphan := range []bool{false, true} {
		plan, err := Inspect(t.Context(), Options{Home: d.home, Orphan: orphan})
		if d.must(err); !strings.HasPrefix(plan.Question(), "Remove the protected Clusters team/a, team/c and the management cluster") {
			t.Errorf("orphan %t: %s", orphan, plan.Question())
		}
	}
}
