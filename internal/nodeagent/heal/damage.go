// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

var (
	crash = regexp.MustCompile(`(?m)"level":"(fatal|panic)"|\t(fatal|panic)\t|(^| F )(panic: |unexpected fault address)`)
	// otherCause would stop a new member too.
	otherCause = regexp.MustCompile(`no space left|disk quota exceeded|read-only file system|permission denied|cannot allocate memory|too many open files`)
	// symptoms have fixed texts, because a log can quote values.
	symptoms = []struct {
		log  *regexp.Regexp
		text string
	}{
		{regexp.MustCompile(`tocommit\(\d+\) is out of range|conflict with committed entry|state.commit \d+ is out of range`),
			"it has lost writes that it had confirmed"},
		{regexp.MustCompile(`walpb: |wal: |failed to (open|read|repair) WAL|proto:.(cannot parse|illegal|wrong wire)`), "its write-ahead log is corrupt"},
		{regexp.MustCompile(`failed to open database|go\.etcd\.io/bbolt|failed to unmarshal mvccpb|found data inconsistency`), "its database is corrupt"},
		{regexp.MustCompile(`failed to recover v3 backend|does not match with snapshot|backend is missing`), "its database does not match its write-ahead log"},
	}
)

// damage returns the evidence that a member does not answer because of its data; empty without any.
func (h heal) damage() string {
	end, database := h.lastCrash(), h.EtcdMember()+"/snap/db"
	switch {
	case h.Has(parked):
		return "its data was set aside by a rebuild that did not finish"
	case h.lacksHeader(database):
		return "its database is corrupt"
	case slices.ContainsFunc(h.Tree.Glob(h.EtcdMember()+"/wal/*.wal"), h.lacksHeader):
		return "its write-ahead log is corrupt"
	case otherCause.MatchString(end):
		return ""
	case h.Size(database) == 0:
		return "its database is missing"
	case h.EtcdFlag("wal-dir") == "" && len(h.Tree.Glob(h.EtcdMember()+"/wal/*.wal")) == 0:
		return "its write-ahead log is missing"
	}
	for _, symptom := range symptoms {
		if symptom.log.MatchString(end) {
			return symptom.text
		}
	}
	return ""
}

// lacksHeader needs no crash, for which a kubelet with a hanging API server takes minutes. And etcd takes such a log for an empty one.
func (h heal) lacksHeader(path string) bool {
	file, err := os.Open(h.Tree.At(path))
	if err != nil {
		return false
	}
	defer file.Close()
	var header [32]byte
	_, err = file.ReadAt(header[:], 0)
	return err == nil && header == [32]byte{}
}

// lastCrash returns the newest log of etcd from its fatal error on. An older log would count against a member that is just starting.
func (h heal) lastCrash() string {
	var newest string
	var written time.Time
	for _, path := range h.Tree.Glob("/var/log/pods/kube-system_etcd-*/etcd/*.log") {
		if info, err := os.Stat(h.Tree.At(path)); err == nil && info.ModTime().After(written) {
			newest, written = path, info.ModTime()
		}
	}
	text := node.LastLines(h.Tree.Text(newest), 5000)
	if at := crash.FindStringIndex(text); at != nil {
		return text[at[0]:]
	}
	return ""
}
