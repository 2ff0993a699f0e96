// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/test/programs"
)

// auditPolicy logs writes to the objects of clusters, the table of shards, and leases. Reads of the table show an update whose response was lost.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- level: RequestResponse
  verbs: [create, update, patch, delete]
  resources:
  - group: cluster.x-k8s.io
  - group: bootstrap.cluster.x-k8s.io
  - group: controlplane.cluster.x-k8s.io
  - group: infrastructure.cluster.x-k8s.io
  - group: addons.cluster.x-k8s.io
- level: RequestResponse
  verbs: [get, update]
  userGroups: ["system:serviceaccounts"]
  resources: [{group: "", resources: [configmaps], resourceNames: [slipway-controllers-shards]}]
- level: Metadata
  verbs: [create]
  resources: [{group: coordination.k8s.io, resources: [leases]}]
- level: None
`

// withAuditLog returns a directory with the same binaries, whose kube-apiserver writes an audit log.
func withAuditLog(t *testing.T, binaries string) (folder, log string) {
	t.Helper()
	logs := t.TempDir()
	log, policy := filepath.Join(logs, "audit.log"), filepath.Join(logs, "audit.yaml")
	if err := os.WriteFile(policy, []byte(auditPolicy), 0o600); err != nil {
		t.Fatal(err)
	}
	return programs.WithFlags(t, binaries, "kube-apiserver", "--audit-policy-file="+policy, "--audit-log-path="+log, "--audit-log-maxsize=10000"), log
}

// auditEvent is an entry of the API server's audit log.
type auditEvent struct {
	Verb, RequestURI string
	User             struct{ Extra map[string][]string }
	ObjectRef        struct{ APIGroup, Resource, Subresource, Name string }
	ResponseStatus   struct {
		Code    int
		Message string
	}
	ResponseObject struct {
		metav1.PartialObjectMetadata
		Data map[string]string
		Spec struct{ ClusterName string }
	}
	RequestReceivedTimestamp, StageTimestamp metav1.MicroTime
}

// credentialID identifies the process: each has its own token.
func (r auditEvent) credentialID() string {
	return strings.Join(r.User.Extra["authentication.kubernetes.io/credential-id"], "")
}

// resourceVersion increases over all objects of the server, so it gives the order of writes.
func (r auditEvent) resourceVersion() uint64 {
	version, err := strconv.ParseUint(r.ResponseObject.ResourceVersion, 10, 64)
	if err != nil {
		return 0 // the response is not an object
	}
	return version
}

// shard returns the shard of the cluster that was written to.
func (r auditEvent) shard() string {
	object := r.ResponseObject
	name := cmp.Or(object.Spec.ClusterName, object.Labels[clusterv1.ClusterNameLabel])
	switch object.Kind {
	case "Cluster":
		name = object.Name
	case "DevMachineTemplate": // it can serve many clusters, so its status has its own shard; a Cluster adds itself as an owner
		if r.ObjectRef.Subresource == "status" {
			name = "/" + object.Name
		}
	}
	for _, owner := range object.OwnerReferences {
		if name == "" && owner.Kind == "Cluster" {
			name = owner.Name
		}
	}
	return strconv.Itoa(shards.ForCluster(object.Namespace, name))
}

func readAuditLog(t *testing.T, path string) (requests []auditEvent) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var one auditEvent
		if err := json.Unmarshal(lines.Bytes(), &one); err != nil {
			t.Fatalf("%v in %s", err, lines.Text())
		}
		if !strings.Contains(one.RequestURI, "dryRun=") {
			requests = append(requests, one)
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(requests, func(a, b auditEvent) int { return a.StageTimestamp.Compare(b.StageTimestamp.Time) })
	return requests
}

// auditHistory has the writes of processes that share clusters.
type auditHistory struct {
	// credentialOf maps the name of a process in the table of shards to its credential.
	credentialOf map[string]string
	shardTables  []auditEvent
	writes       []auditEvent
	// unversioned are requests whose response has the version of an earlier write: they changed nothing, or removed the last finalizer.
	unversioned     []auditEvent
	createdMachines int
	// refusedWrites counts stale writes that the server rejected.
	refusedWrites int
}

// storedBefore reports whether the version of a response existed when its request arrived. The log may lack the writer of that version:
// the server stores the write of a killed process, and has nobody to answer.
func (r auditEvent) storedBefore(earlier []auditEvent) bool {
	return slices.ContainsFunc(earlier, func(other auditEvent) bool {
		return other.StageTimestamp.Before(&r.RequestReceivedTimestamp) && other.resourceVersion() >= r.resourceVersion()
	})
}

// newAuditHistory takes the requests in the order of their responses.
func newAuditHistory(requests []auditEvent, credentials map[string]bool) auditHistory {
	h := auditHistory{credentialOf: map[string]string{}}
	seen := map[string]bool{}
	for i, one := range requests {
		by, object := one.credentialID(), one.ResponseObject
		version := string(object.UID) + object.ResourceVersion
		switch {
		case one.ObjectRef.Resource == "leases" && one.ResponseStatus.Code < 300:
			h.credentialOf[strings.TrimPrefix(one.ObjectRef.Name, roleName+".")] = by
		case one.ObjectRef.Name == shards.TableName(roleName) && one.ResponseStatus.Code < 300:
			if len(object.Data) > 0 && !seen[version] {
				h.shardTables, seen[version] = append(h.shardTables, one), true
			}
		case one.ResponseStatus.Code == http.StatusForbidden && strings.Contains(one.ResponseStatus.Message, "another process looks after this cluster now"):
			h.refusedWrites++
		case one.ResponseStatus.Code < 300 && strings.HasSuffix(one.ObjectRef.APIGroup, "cluster.x-k8s.io") && one.resourceVersion() > 0:
			switch {
			case !credentials[by]:
			case one.Verb != "create" && (seen[version] || one.storedBefore(requests[:i])):
				h.unversioned = append(h.unversioned, one)
			default:
				h.writes = append(h.writes, one)
				if one.Verb == "create" && object.Kind == "Machine" {
					h.createdMachines++
				}
			}
			seen[version] = true
		}
	}
	byVersion := func(a, b auditEvent) int { return cmp.Compare(a.resourceVersion(), b.resourceVersion()) }
	slices.SortFunc(h.shardTables, byVersion)
	slices.SortFunc(h.writes, byVersion)
	return h
}

// holder returns the credential of the process that holds a shard.
func (h auditHistory) holder(table auditEvent, shard string) string {
	_, name, _ := strings.Cut(table.ResponseObject.Data[shard], ".")
	return h.credentialOf[name]
}

// withoutShard returns the writes to clusters of other processes. The version selects the table; without an own version, the time does.
func (h auditHistory) withoutShard() (found []auditEvent) {
	check := func(write auditEvent, precedes, mayPrecede func(table auditEvent) bool) {
		for i, table := range h.shardTables {
			if mayPrecede(table) && !slices.ContainsFunc(h.shardTables[i+1:], precedes) && h.holder(table, write.shard()) == write.credentialID() {
				return
			}
		}
		found = append(found, write)
	}
	for _, write := range h.writes {
		older := func(table auditEvent) bool { return table.resourceVersion() < write.resourceVersion() }
		check(write, older, older)
	}
	for _, write := range h.unversioned {
		check(write, func(table auditEvent) bool { return table.StageTimestamp.Before(&write.RequestReceivedTimestamp) },
			func(table auditEvent) bool {
				return table.RequestReceivedTimestamp.Before(&write.RequestReceivedTimestamp)
			})
	}
	return found
}

// checkShardHolders fails for writes to clusters of other processes.
func (h auditHistory) checkShardHolders(t *testing.T) {
	t.Helper()
	for _, write := range h.withoutShard() {
		t.Errorf("%s of %s at version %d, from %s to %s, is by a process that does not hold shard %s",
			write.Verb, write.RequestURI, write.resourceVersion(), write.RequestReceivedTimestamp, write.StageTimestamp, write.shard())
		for _, table := range h.shardTables {
			holds := h.holder(table, write.shard()) == write.credentialID()
			t.Logf("table %d of %s gives the shard to that process: %t", table.resourceVersion(), table.StageTimestamp, holds)
		}
	}
	writers := map[string]map[string]bool{}
	for _, write := range h.writes {
		by, shard := write.credentialID(), write.shard()
		if writers[shard] == nil {
			writers[shard] = map[string]bool{}
		}
		writers[shard][by] = true
	}
	several := 0
	for _, by := range writers {
		if len(by) > 1 {
			several++
		}
	}
	t.Logf("%d writes to clusters of %d shards, %d of which had several processes; the server rejected %d stale writes", len(h.writes), len(writers), several, h.refusedWrites)
	if len(h.writes) < 100 || several == 0 {
		t.Error("too few writes, or no shard changed its process")
	}
}

// processEvent records that a process stopped or resumed.
type processEvent struct {
	at         time.Time
	credential string
	running    bool
}

// longestWithoutHolder returns the longest time for which no running process held a shard, after all shards were
// assigned and without the time in which the API server did not answer. story names the shard and the time, to find
// them in the logs.
func (h auditHistory) longestWithoutHolder(turns []processEvent, without *serverStalls) (longest time.Duration, story string) {
	var table auditEvent
	stopped, since, complete := map[string]bool{}, map[int]time.Time{}, false
	look := func(now time.Time) {
		for shard := range shards.Count {
			holder := h.holder(table, strconv.Itoa(shard))
			began, lacks := since[shard]
			switch {
			case holder != "" && !stopped[holder]:
				if gap := now.Sub(began) - without.within(began, now); lacks && complete && gap > longest {
					longest, story = gap, fmt.Sprintf("shard %d from %s to %s", shard, began.Format(time.TimeOnly), now.Format(time.TimeOnly))
				}
				delete(since, shard)
			case !lacks:
				since[shard] = now
			}
		}
		complete = complete || len(since) == 0
	}
	for _, next := range h.shardTables {
		for ; len(turns) > 0 && turns[0].at.Before(next.StageTimestamp.Time); turns = turns[1:] {
			stopped[turns[0].credential] = !turns[0].running
			look(turns[0].at)
		}
		table = next
		look(next.StageTimestamp.Time)
	}
	return longest, story
}

// serverStalls are the intervals in which the API server did not answer. No process can take over a shard then.
type serverStalls struct {
	mu        sync.Mutex
	intervals [][2]time.Time
}

// watchServerStalls polls the API server until the test ends.
func (p *sharingProcesses) watchServerStalls() *serverStalls {
	s := &serverStalls{}
	go func() {
		for last := time.Now(); p.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			_ = p.client.Get(p.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: shards.TableName(roleName)}, newTable()) // only the delay matters
			now := time.Now()
			if now.Sub(last) > 500*time.Millisecond {
				s.mu.Lock()
				s.intervals = append(s.intervals, [2]time.Time{last, now})
				s.mu.Unlock()
			}
			last = now
		}
	}()
	return s
}

func (s *serverStalls) within(from, to time.Time) (total time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range s.intervals {
		began, ended := one[0], one[1]
		if began.Before(from) {
			began = from
		}
		if ended.After(to) {
			ended = to
		}
		total += max(ended.Sub(began), 0)
	}
	return total
}
