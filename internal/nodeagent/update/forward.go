// SPDX-License-Identifier: Apache-2.0

package update

import (
	"log"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (u *update) forward() {
	u.once("install_programs", u.installPrograms)
	u.once("configure", u.configure)
	u.once("save_certificates", u.saveCertificates)
	u.once("switch", u.switchOver)
	u.startAndCheck(true)
	u.checkServedCertificate()
}

func (u *update) installPrograms() {
	if note := u.Get(untried); note != "" {
		log.Print("not tried beforehand: ", note)
	}
	u.report("installing binaries and images")
	u.refuseCopies() // the drain may have taken long
	u.checkSpace()
	u.restore(u.leftovers()...)
	u.Remove(addedImages) // from now on they may run
	u.Store(dirty, "")
	if u.Programs {
		u.importImages()
	} else {
		u.restoreImages()
	}
	for _, path := range u.Lines(programList) {
		u.save(path)
		u.saveEntry(path)
		u.Put(staged+path, path)
	}
	installed.Note(u.Node, u.Lines(programList)...)
	u.Remove(protocol.SpareComplete, protocol.SpareFolder) // a repair may have left the old programs there
}

var kubeadmEnv = []string{"KUBEADM_INIT_DRYRUN_DIR=" + rendered}

func kubeadm(words string) []string {
	return strings.Fields("kubeadm " + words + " --config=" + kubeadmFile)
}

func (u *update) runKubeadm(words string) { u.RunWithin(5*time.Minute, kubeadmEnv, kubeadm(words)...) }

// phases returns the commands of kubeadm that fill the folder rendered.
func (u *update) phases() []string {
	phases := []string{"init phase kubelet-start --dry-run"}
	if len(u.Components) > 0 {
		phases = append(phases, "init phase control-plane all --dry-run")
	}
	if slices.Contains(u.Components, node.Etcd) {
		phases = append(phases, "init phase etcd local --dry-run")
	}
	return phases
}

// configure is one step, because a reboot removes the patches in /run.
func (u *update) configure() {
	u.report("writing files")
	u.writeFiles()
	u.report("running kubeadm")
	u.MakeFolder(rendered, 0o700)
	for _, phase := range u.phases() {
		u.runKubeadm(phase)
	}
	for _, path := range kubeletFiles {
		u.save(path)
		if u.Has(rendered + "/" + filepath.Base(path)) {
			u.Put(rendered+"/"+filepath.Base(path), path)
		}
	}
	for _, name := range u.Components {
		present, next := node.Manifest(node.Manifests, name), node.Manifest(rendered, name)
		if !u.Has(next) {
			u.Failf("kubeadm has written no manifest for %s", name)
		}
		u.save(present)
		u.Store(next, withJoinedSettings(u.before(present), u.Get(next)))
		u.ensureImage(u.Pod(next).Main().Image)
	}
}

func (u *update) switchOver() {
	u.Store(disturbed, "")
	u.restartRuntime()
	u.chooseRestarts()
	u.stopComponents(u.Certificates != "")
	u.copyEtcd()
	if u.Has(irreversible) && u.Listed(restartList, node.Etcd) {
		u.Store(crossing, u.Pod(node.Manifest(rendered, node.Etcd)).Main().Image)
	} else if u.Has(irreversible) {
		u.Store(crossed, "")
	}
	u.putManifests(rendered, node.Manifests)
	u.restartStaticPods()
}

// chooseRestarts includes the clients of a component. They use only the local one, and would hang or exit. Some components read their
// certificates only at the start.
func (u *update) chooseRestarts() {
	all := u.Programs || u.Certificates != ""
	for _, name := range u.Components {
		next := node.Manifest(rendered, name)
		mountsChange := func(v node.Volume) bool { return u.hasChanges(v.HostPath.Path) }
		if all || u.Get(next) != u.Get(node.Manifest(node.Manifests, name)) || slices.ContainsFunc(u.Pod(next).Spec.Volumes, mountsChange) {
			u.Add(restartList, name)
			all = all || name == node.Etcd || name == node.APIServer
		}
	}
}

func (u *update) copyEtcd() {
	if database := u.EtcdMember() + "/snap/db"; u.Minor && !u.Has(copied) && u.Has(database) {
		u.report("copying the data of etcd")
		u.Do(func() error { return node.CopyFile(u.Tree.At(u.resolve(database)), u.Tree.At(attempt+"/etcd.db")) })
		u.Move(attempt+"/etcd.db", folder+"/etcd-before-upgrade.db")
		u.Store(copied, "")
	}
}
