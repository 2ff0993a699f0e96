// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/s3server"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestVolumeFaults interrupts the moves of PostgreSQL on hosts, and then destroys its host.
func TestVolumeFaults(t *testing.T) {
	long.Case(t)
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	p := newHostPool(t, hosts...)
	p.add(nil, hosts...)
	p.mustSlipway(append([]string{"create", "cluster", "demo", "--kubernetes-version", version, "--wait=9m", "--load-balancer-addresses", p.network.VirtualIP()},
		p.flagsWithoutEndpoint(2)...)...)
	s := startShop(t, p.waitForCluster(keyOf("demo"), 1, 2))
	p.step("refusals", func(t *testing.T) { s.testRefusals(t, p) })
	for _, victim := range []string{"controllers", "source", "target"} {
		for _, step := range []volumetasks.Step{volumetasks.Copying, volumetasks.Stopping, volumetasks.Finishing, volumetasks.Starting, volumetasks.Cleaning} {
			p.step(victim+"-"+string(step), func(t *testing.T) { s.interruptMove(t, p, victim, step) })
		}
	}
	p.step("no kubelet", func(t *testing.T) { s.testNoKubelet(t, p) })
	p.step("dead host", func(t *testing.T) { s.testDeadHost(t, p) })
}

func (s shop) testRefusals(t *testing.T, p *hostPool) {
	p.expectRefusal(p.slipway("volume", "move", shopClaim), "PodDisruptionBudget db never", "--allow-outage")
	p.expectRefusal(p.slipway("volume", "move", shopClaim, "--allow-outage", "--to", s.nodes(t)[0].Name), "does not tolerate")
	source, _ := s.placeOf(t, shopClaim)
	target := p.hosts[slices.DeleteFunc(s.nodes(t)[1:], func(node corev1.Node) bool { return node.Name == source })[0].Name]
	for option, want := range map[string]string{"size=10m": "has room for 9.0 MiB", "nr_inodes=100": "its disk is full"} {
		p.on(target, "mkdir -p /var/lib/slipway-volumes; mount -t tmpfs -o "+option+" none /var/lib/slipway-volumes")
		p.expectRefusal(p.slipway("volume", "move", shopClaim, "--allow-outage"), want)
		s.expectFolders(t, 1)
		p.on(target, "umount /var/lib/slipway-volumes")
	}
	s.expectRows(t)
}

// interruptMove kills a victim when a step has begun, and starts it again.
func (s shop) interruptMove(t *testing.T, p *hostPool, victim string, step volumetasks.Step) {
	task := &storagev1.VolumeTask{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.key.Namespace, Name: strings.ToLower(victim + "-" + string(step))},
		Spec:       storagev1.VolumeTaskSpec{ClusterName: s.key.Name, Claim: "default/" + shopClaim, Action: storagev1.Move, AllowOutage: true},
	}
	p.must(p.api.Create(t.Context(), task))
	var record volumetasks.Record
	await := func(step volumetasks.Step, pause time.Duration) {
		for began := time.Now(); record.Step != step && !record.Step.Ended(); time.Sleep(pause) {
			if err := p.api.Get(t.Context(), client.ObjectKeyFromObject(task), task); time.Since(began) > 6*time.Minute {
				t.Fatalf("the task does not reach %s: %+v %v", step, task.Status, err)
			}
			record = volumetasks.RecordOf(task)
		}
	}
	if await(step, 10*time.Millisecond); record.Step != step {
		t.Fatalf("the task has ended before the kill: %s", record.Problem)
	}
	if host := p.hosts[map[string]string{"source": record.Source.Node, "target": record.Target.Node}[victim]]; host != nil {
		p.reboot(host)
	} else {
		p.kill()
		p.startForeground()
		p.waitUntilReady()
	}
	await(volumetasks.Succeeded, 500*time.Millisecond)
	if logf(t, "%s: %s %s", record.Step, record.Figures, record.Problem); victim == "controllers" && record.Step != volumetasks.Succeeded {
		t.Error("the next process has not completed the move")
	}
	s.expectRows(t)
	s.expectFolders(t, 1)
}

func (s shop) testDeadHost(t *testing.T, p *hostPool) {
	bucket := s3server.Start(t)
	credentials := []string{store.AccessKeyEntry + "=" + bucket.AccessKey, store.SecretKeyEntry + "=" + bucket.SecretKey}
	p.mustKubectl("", "create", "secret", "generic", "s3", "--from-literal="+credentials[0], "--from-literal="+credentials[1])
	p.applyVolumePolicy(fmt.Sprintf(`allowOutage: true, backups: {claims: [{match: default/data-db-*, consistency: Stop}],
  store: {s3: {endpoint: %q, bucket: %s, credentialsSecret: {name: s3}}}}`, bucket.Endpoint, bucket.Bucket))
	p.mustKubectl("", "wait", "cluster/demo", "--for=condition=VolumeBackupsCurrent", "--timeout=5m")
	s.expectRows(t)
	saved := &soakClient{addresses: []string{s.client.address()}, http: s.client.http, writes: s.client.since(time.Time{})}
	s.volume(t, "backup", shopClaim, "--verify-all")

	key, folder := &corev1.Secret{}, t.TempDir()
	p.must(p.api.Get(t.Context(), keyOf("demo-volume-key"), key))
	stock := p.run(append(credentials, "RESTIC_PASSWORD="+string(key.Data["password"])), "", "restic", "--no-cache", "restore", "latest", "--verify",
		"--target", folder, "--repo", "s3:"+bucket.Endpoint+"/"+bucket.Bucket+"/default/demo/volumes/default/"+shopClaim)
	query := fmt.Sprintf("select count(*) from rows where id < %d", len(saved.writes))
	count := p.run(nil, query, "docker", "run", "--rm", "--interactive", "--network=none",
		"--user=65534", "--volume="+folder+"/data:/data", soakImage.String(), "/usr/lib/postgresql/15/bin/postgres", "--single", "-D", "/data/15", "postgres")
	if want := s.client.sql(s.client.address(), query); !strings.Contains(count.stdout, `"`+want+`"`) {
		t.Errorf("the stock restic does not restore %s rows: %s\n%s", want, stock, count)
	}

	dead, newest := s.placeOf(t, shopClaim)
	p.must(p.hosts[dead].PowerOff(t.Context()))
	var why, command string
	eventually(t, 4*time.Minute, "why offers the backup", func() string {
		time.Sleep(3 * time.Second)
		why = p.slipway("why", "cluster/demo").stdout
		if command = regexp.MustCompile(`slipway volume restore .*`).FindString(why); command == "" {
			return why
		}
		return ""
	})
	restored := p.mustSlipway(strings.Fields(command)[1:]...)
	logf(t, "%s\n%s", why, restored)
	expectParts(t, restored, "retained volume", "volume discard")
	eventually(t, 3*time.Minute, "the rows of the backup exist", saved.missingRows)
	p.must(p.hosts[dead].PowerOn(t.Context()))
	s.mustKubectl(t, "", "wait", "node/"+dead, "--for=condition=Ready", "--timeout=4m")
	p.on(p.hosts[dead], "test -f "+newest+"/15/PG_VERSION")
	kept := s.kubectl("", "get", "persistentvolumes", "-o", `jsonpath={.items[?(@.spec.persistentVolumeReclaimPolicy=="Retain")].metadata.name}`).stdout
	s.mustKubectl(t, "", "patch", "persistentvolume", strings.TrimSpace(kept), "-p", `{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}`)
	s.expectFolders(t, 1)
}
