// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	// parked is etcd's manifest between setAside and join. A restore finds it there, and no update starts meanwhile.
	parked = node.Fenced + "/etcd.yaml"
	// joinedFile has the ID of the last rebuild that has come to its join. IDs grow.
	joinedFile = folder + "/joined"
)

var firstMembers = regexp.MustCompile(`(?m)^( *- --)initial-cluster(-state)?=.*\n`)

func (h heal) asidePrefix() string { return h.EtcdMember() + node.BeforeRebuild }

// setAside stops a member that the others have removed. It keeps one generation of old data, in the same file system.
func (h heal) setAside(id int64) {
	if joined, _ := strconv.ParseInt(h.Get(joinedFile), 10, 64); joined >= id {
		h.Failf("this rebuild has already started the new member")
	}
	if manifest := node.Manifest(node.Manifests, node.Etcd); h.Has(manifest) || !h.Has(parked) {
		h.MakeFolder(node.Fenced, 0o700)
		h.Move(manifest, parked)
	}
	h.kill(node.Etcd)
	h.Sleep(2 * time.Second) // until the kubelet has noticed, it may start etcd again
	h.kill(node.Etcd)
	h.kill(node.APIServer) // its caches may have wrong data
	if aside := fmt.Sprint(h.asidePrefix(), id); h.Has(h.EtcdMember()) && !h.Has(aside) {
		h.Remove(h.Tree.Glob(h.asidePrefix() + "*")...)
		h.Move(h.EtcdMember(), aside)
	}
}

func (h heal) kill(component string) {
	h.Kill(func() []int { return h.Tasks(h.Containers(component)...) })
}

// join starts an empty member. It does nothing without the parked manifest, so a repetition cannot touch the new data.
func (h heal) join(id int64, members string) {
	if !h.Has(parked) {
		return
	}
	manifest, text := node.Manifest(node.Manifests, node.Etcd), h.Get(parked)
	at := firstMembers.FindStringSubmatchIndex(text)
	if at == nil || h.Has(manifest) || strings.ContainsAny(members, " \t\r\n") {
		h.Failf("the manifest of etcd was changed meanwhile, or the list of members is invalid")
		return
	}
	flag := text[at[2]:at[3]]
	flags := flag + "initial-cluster=" + members + "\n" + flag + "initial-cluster-state=existing\n"
	h.Store(parked, text[:at[0]]+flags+firstMembers.ReplaceAllString(text[at[0]:], ""))
	// The kubelet would delay the start of both Pods for up to five minutes, after their crashes.
	h.Systemctl("restart", "kubelet.service")
	h.kill(node.Etcd)
	h.Remove(h.EtcdMember()) // of a late start with the old manifest
	h.MakeFolder(folder, 0o700)
	h.Store(joinedFile, fmt.Sprint(id))
	if h.Has(copies) {
		h.Put(parked, node.Manifest(copies, node.Etcd))
	}
	h.Move(parked, manifest)
}

// obstacle explains why setAside and join would not work.
func (h heal) obstacle() string {
	mounts, _ := h.Tree.Mounts() // without them, the move reports it
	switch others := h.Copies(node.Etcd); {
	case mounts[h.Tree.Resolve(h.EtcdMember())] > 0:
		return h.EtcdMember() + " is a mount point, so its data cannot be set aside"
	case len(others) > 0:
		return others[0] + " also defines the Pod of etcd; move it out of that folder"
	case h.EtcdFlag("wal-dir") != "" || h.EtcdFlag("initial-cluster") == "":
		return "its manifest has --wal-dir, or lacks --initial-cluster"
	}
	return ""
}

// room includes the data of the last rebuild, which the next one removes.
func (h heal) room() int64 {
	room := h.free(h.EtcdMember())
	for _, path := range h.Tree.Glob(h.asidePrefix() + "*/*/*") {
		if h.Has(h.EtcdMember()) {
			room += h.Size(path)
		}
	}
	return room
}
