// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// shopClient knows the password only from the Secret.
const shopClient = `
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: client}
spec:
  selector: {matchLabels: {uses: postgres}}
  template:
    metadata: {labels: {uses: postgres}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: client, image: postgres-debian:15, command: [sleep, 1d], volumeMounts: [{name: secret, mountPath: /secret}]}]
      volumes: [{name: secret, secret: {secretName: postgres}}]
`

// TestExtractNamespace deletes the namespace of examples/postgres on hosts, and brings it back with one command.
func TestExtractNamespace(t *testing.T) {
	long.Case(t)
	l := newTotalLoss(t, func(f *clusterFile) { f.replace("      replicas: 3\n", "      replicas: 1\n") }, 1, &testhosts.Host{Name: "server-1"})
	l.must(soakImage.Ensure(t.Context(), repoRoot))
	l.mustSlipway("image", "load", soakImage.String(), "--cluster", "prod")
	l.install(ledger, "default/wal-db-0")
	l.write("1")
	l.installShop()
	l.expectInShop("create table ships as select generate_series(1, 1000) as number", "SELECT 1000")
	l.w.volume(t, "backup", "shop/data-postgres-0")
	saved := strings.TrimSpace(l.mustSlipway("snapshot", "create", "prod"))
	others := func() string {
		// The Pods of volume tasks and of the provisioner come and go, and have no controller.
		const containers = `-o=jsonpath={.items[?(@.metadata.ownerReferences[0].controller)].status.containerStatuses[*].containerID}`
		return l.w.kubectl("", "get", "secrets,configmaps,services,pvc,statefulsets", "-o=jsonpath={.items[*].metadata.resourceVersion}").stdout +
			l.w.kubectl("", "get", "pods", "--all-namespaces", "--field-selector=metadata.namespace!=shop", containers).stdout
	}
	before := others()
	command := []string{"snapshot", "extract", "shop", "--key", filepath.Join(l.folder, "slipway.key")}
	extract := func(flags ...string) result {
		got := l.slipway(append(slices.Clone(command), flags...)...)
		logf(l.t, "%s", got)
		return got
	}
	const sum = "select count(*), sum(number) from ships"

	l.stage("deleted", func(t *testing.T) {
		l.w.mustKubectl(t, "", "delete", "namespace", "shop", "--timeout=3m")
		l.mustSlipway("snapshot", "create", "prod")
		l.expectRefusal(extract(), "pass --yes")
		expectParts(t, extract("--yes").String(), "exit code 0", "lacks shop", "Restored shop/data-postgres-0", "from snapshot "+saved)
		l.expectInShop(sum, "1000|500500")
		expectParts(t, extract("--yes").String(), "exit code 0", "The cluster has all that this snapshot has")
	})
	l.stage("killed", func(t *testing.T) {
		l.w.mustKubectl(t, "", "delete", "namespace", "shop", "--timeout=3m")
		l.killWhen(append(slices.Clone(command), "--yes"), func() bool { return l.w.kubectl("", "get", "-n=shop", "pvc/data-postgres-0").exitCode == 0 })
		expectParts(t, extract("--yes").String(), "exit code 0")
		l.expectInShop(sum, "1000|500500")
	})
	l.stage("installed again", func(t *testing.T) {
		l.w.mustKubectl(t, fmt.Sprintf(podWithClaim, "young"), "apply", "-n=shop", "-f", "-")
		eventually(t, creationTimeout, "the policy has saved a claim that the snapshot lacks", func() string {
			return unless(fmt.Sprint(strings.Contains(l.mustSlipway("volume", "backups", "prod"), "shop/young")), "true")
		})
		l.w.mustKubectl(t, "", "delete", "namespace", "shop", "--timeout=3m")
		l.installShop()
		l.expectInShop("select count(*) from pg_tables where tablename = 'ships'", "0")
		l.expectRefusal(extract("--from", saved, "--yes"), "has a new volume", "--overwrite")
		l.w.mustKubectl(t, "", "wait", "-n=shop", "pvc/young", "--for=jsonpath={.status.phase}=Bound", "--timeout=1m")
		expectParts(t, extract("--from", saved, "--overwrite", "--yes").String(), "exit code 0", "OVERWRITE its data")
		l.w.mustKubectl(t, "", "delete", "-n=shop", "pods", "-l", "uses=postgres")
		l.expectInShop(sum, "1000|500500")
	})
	if after := others(); after != before || !strings.Contains(after, "containerd://") {
		t.Errorf("the other namespaces had the versions and containers %s, and have %s", before, after)
	}
	l.expectRows("empty 1")
	expectParts(t, l.mustSlipway("snapshot", "extract", "shop/cm/*", "shop/secret/postgres", command[3], command[4], "--from", saved, "-o", "yaml"), "password: ")
	expectParts(t, l.mustSlipway("snapshot", "extract", command[3], command[4], "--from", saved), "kube-system", "shop")
}

// installShop generates a password, which the test does not keep.
func (l totalLoss) installShop() {
	example, err := os.ReadFile(filepath.Join(repoRoot, "examples/postgres/postgres.yaml"))
	l.must(err)
	l.w.mustKubectl(l.t, "", "create", "namespace", "shop")
	l.w.mustKubectl(l.t, "", "create", "-n=shop", "secret", "generic", "postgres", "--from-literal=password="+rand.Text())
	l.w.mustKubectl(l.t, strings.ReplaceAll(string(example)+shopClient, postgresImage, soakImage.String()), "apply", "-n=shop", "-f", "-")
}

func (l totalLoss) expectInShop(query, want string) {
	l.t.Helper()
	eventually(l.t, 3*time.Minute, "the client logs in, and gets "+want, func() string {
		got := l.w.kubectl("", "exec", "-n=shop", "deployment/client", "--", "sh", "-c",
			`PGPASSWORD=$(cat /secret/password) /usr/lib/postgresql/15/bin/psql 'postgres://postgres@postgres?connect_timeout=3' -Atc "$0"`, query)
		if strings.TrimSpace(got.stdout) != want {
			time.Sleep(time.Second)
			return got.String()
		}
		return ""
	})
}
