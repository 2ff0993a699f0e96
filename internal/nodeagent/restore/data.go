// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
)

var errNotFenced = errors.New("the machine is not fenced")

func (r restore) download(database string, output io.Writer) {
	if !r.is("fenced") || r.is("installed") {
		r.Fail(errNotFenced)
	}
	r.Do(func() error {
		file, err := os.Open(r.Tree.At(r.EtcdMember() + "/" + database))
		if err != nil {
			return err
		}
		defer file.Close()
		_, err = io.Copy(output, file)
		return err
	})
}

// stage returns the folder for the new data. A fenced machine has it in the file system of etcd.
func (r restore) stage(mode string) string {
	if mode == protocol.New {
		return folder + "/data/member"
	}
	if !r.is("fenced") {
		r.Fail(errNotFenced)
	}
	return r.EtcdMember() + "/restore"
}

func (r restore) upload(mode, path, sum string, input io.Reader) {
	stage, hash := r.stage(mode), sha256.New()
	if r.is("installed") {
		r.Failf("another process has installed the data")
	}
	r.MakeFolder(stage+"/snap", 0o700)
	r.MakeFolder(stage+"/wal", 0o700)
	r.Do(func() error { return r.Tree.Commit(stage+"/part", io.TeeReader(input, hash)) })
	if fmt.Sprintf("%x", hash.Sum(nil)) != sum {
		r.Remove(stage + "/part")
		r.Failf("the data was damaged on its way, and is sent again")
	}
	r.Move(stage+"/part", stage+"/"+path)
}

func (r restore) install(mode string, revert bool) {
	stage := r.stage(mode)
	if !r.is("installed") {
		if r.Size(stage+"/snap/db") == 0 || len(r.Entries(stage+"/wal")) == 0 {
			r.Failf("the uploaded data is gone, and is sent again")
		}
		if mode != protocol.New {
			r.replaceData(stage, mode)
		}
		// After the data, which the old etcd could not read. Before the marker, so that a repetition undoes no later update.
		if mode != protocol.New && revert {
			update.Revert(r.Node)
		}
		r.mark("installed")
	}
	if mode == protocol.New {
		return
	}
	for _, path := range r.Entries(node.Fenced) {
		r.Move(path, node.Manifests+"/"+filepath.Base(path))
	}
	if !update.Runs(r.Node) { // it may have stopped the kubelet
		r.Systemctl("start", "kubelet.service")
	}
}

// replaceData leaves a complete database in place at each moment, because a repetition may read it. The old one stays as db.before-restore.
func (r restore) replaceData(stage, mode string) {
	member := r.EtcdMember()
	r.MakeFolder(member+"/snap", 0o700)
	if mode != protocol.Undo && !r.is("saved") {
		if r.Has(member + "/snap/db") {
			r.Link(member+"/snap/db", member+"/db.before-restore")
		}
		r.mark("saved")
	}
	r.Remove(member + "/wal")
	for _, path := range r.Entries(member + "/snap") {
		if strings.Contains(filepath.Base(path), ".snap") {
			r.Remove(path)
		}
	}
	r.Move(stage+"/wal", member+"/wal")
	for _, path := range r.Entries(stage + "/snap") {
		r.Move(path, member+"/snap/"+filepath.Base(path))
	}
	r.Remove(stage)
}
