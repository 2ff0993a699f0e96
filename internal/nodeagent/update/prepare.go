// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// begin keeps the saved files of failed attempts while base, a hash of the Machine's spec, is the same. It keeps the programs that have
// come ahead if they are from source.
func (u *update) begin(id string, mebibytes int64, base, source string) {
	if u.Get(sourceFile) != source {
		u.Remove(sourceFile)
	}
	if u.Get(idFile) == id {
		return
	}
	if Runs(u.Node) {
		u.Failf("another update still runs; " + seeJournal)
	}
	u.removeUnit()
	takesOver := u.Get(idFile) == protocol.Ahead && u.Has(sourceFile)
	if !takesOver {
		u.removeUnusedImages()
		u.Remove(idFile, attempt)
	}
	if !u.Has(dirty) || u.Get(old+"/base") != base {
		u.removeOld()
	}
	if !takesOver {
		u.needSpace(folder, mebibytes)
	}
	u.Do(func() error { return u.Tree.Commit(reserve, io.LimitReader(rand.Reader, reserveBytes)) })
	if u.Has(dirty) {
		u.Store(damaged, "")
	}
	u.Store(old+"/base", base)
	u.Store(idFile, id)
}

// reserveBytes is smaller in tests.
var reserveBytes int64 = 4 << 20

const endpointAnnotation = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"

// facts prefers the cluster's configuration of kubelets, because the node's own includes the old patches.
func (u *update) facts() protocol.Facts {
	const last = folder + "/kubelet-config.json" // serves while the API is down
	var answer json.RawMessage
	if u.get("/api/v1/namespaces/kube-system/configmaps/kubelet-config", &answer) == nil {
		u.Store(last, string(answer))
	}
	var shared struct{ Data struct{ Kubelet string } }
	_ = json.Unmarshal([]byte(u.Get(last)), &shared) // empty if the API has never answered
	server := u.Pod(node.Manifest(node.Manifests, node.APIServer))
	return protocol.Facts{
		State: u.Get(stateFile), Kubelet: cmp.Or(shared.Data.Kubelet, u.Get(kubeletConfig)), KubeletIsOwn: shared.Data.Kubelet == "",
		Endpoint: server.Metadata.Annotations[endpointAnnotation],
		Staged:   u.Has(sourceFile), QuickProbes: server.Main().Startup.Period == 1,
	}
}

// finish ends in the state Prepared, or after a refusal in RolledBack. It changes nothing that runs.
func (u *update) finish(id string) {
	if u.Get(idFile) != id || u.Get(stateFile) != "" {
		u.Failf("another process has prepared an update meanwhile")
	}
	u.Do(func() error { return u.Tree.Write(attempt+"/"+protocol.UpdateUnit, unitText) })
	if u.Programs && !u.Staged && u.OK() {
		u.stageImages()
	}
	u.storeWork()
	u.checkSpace()
	u.refuseCopies()
	u.checkKernel()
	if u.OK() && !u.wasTriedAhead() {
		tryOut(u)
	}
	if refusal, ok := errors.AsType[blamed](u.Err); ok {
		u.Err = nil
		u.record(forwardFile, string(refusal))
		u.record(stateFile, rolledBack)
		return
	}
	for _, path := range u.Lines(programList) {
		u.save(path)
	}
	if u.Programs {
		u.importHarmless()
	}
	u.SyncFileSystem(attempt)
	u.Store(stateFile, prepared)
}

// storeWork writes the files that the trial and the unit read.
func (u *update) storeWork() {
	work, _ := json.Marshal(u.Work) // only strings
	u.Store(workFile, string(work))
	u.Store(kubeadmFile, u.Kubeadm)
	u.Store(filesScript, u.Files)
	u.Remove(programList)
	if u.Programs && u.OK() {
		u.Store(programList, strings.Join(u.differingPrograms(staged), "\n"))
	}
}

// differingPrograms returns the node's paths of the files below a staged folder that the update must install.
func (u *update) differingPrograms(below string) (paths []string) {
	for _, entry := range u.Entries(below) {
		path := strings.TrimPrefix(entry, staged)
		info, err := os.Lstat(u.Tree.At(entry))
		switch {
		case err != nil:
			u.Fail(err)
		case path == "/var" || info.IsDir() && info.Name() == "snapshots" || slices.Contains(u.Owned, path):
		case info.IsDir():
			paths = append(paths, u.differingPrograms(entry)...)
		case !u.isEdited(path) && (u.Listed(savedList, path) || !u.Same(entry, path)):
			u.markUnedited(entry)
			paths = append(paths, path)
		}
	}
	return paths
}
