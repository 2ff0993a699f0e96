// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/sandbox"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

func (t trial) tryComponent(name string) {
	path, present := t.box.Resolve(node.Manifest(rendered, name)), t.Get(node.Manifest(node.Manifests, name))
	pod, touched := t.view.Pod(path), slices.Concat(t.Written, t.Removed)
	mountsChange := slices.ContainsFunc(pod.Spec.Volumes, func(v node.Volume) bool {
		return slices.ContainsFunc(touched, func(file string) bool { return undo.Within(file, strings.TrimSuffix(v.HostPath.Path, "/")) })
	})
	if name == node.Etcd {
		t.refuseOtherData(pod.Main())
	}
	if !t.OK() {
		return
	}
	sameFiles := !t.Programs && !t.Has(damaged) && !mountsChange
	if sameFiles && withJoinedSettings(present, t.view.Get(path)) == present {
		return
	}
	asked := t.Aside()
	layers, env := unpacked(asked, t.findImage(asked, pod.Main().Image))
	if t.conclusive(asked.Err) {
		t.tryPod(pod, layers, env)
	}
}

// refuseOtherData keeps etcd from starting empty, which the trial would not notice.
func (u *update) refuseOtherData(etcd node.Container) {
	path := node.Manifest(node.Manifests, node.Etcd)
	if u.Listed(savedList, path) {
		path = saved + path
	}
	before := u.Pod(path).Main()
	was, now := flagValues(append(before.Command, before.Args...)), flagValues(append(etcd.Command, etcd.Args...))
	for _, flag := range []string{"data-dir", "wal-dir"} {
		if len(was) > 0 && filepath.Clean(was[flag]) != filepath.Clean(now[flag]) {
			u.blame("etcd would not find its data with another --"+flag+"; undo that change, or replace the machines", "")
		}
	}
}

// findImage returns the digest of an image, and pulls it if it is neither staged nor on the node.
func (t trial) findImage(asked *node.Node, name string) string {
	find := func() string { return digestOf(t.Get(stagedImages)+"\n"+asked.Ctr("images", "list"), name) }
	if digest := find(); digest != "" {
		return digest
	}
	// The new kubeadm knows the new images, and outside the box it reaches containerd. The link keeps its name, which selects the program.
	const link = "/trial/kubeadm"
	pull, limit := t.Aside(), 5*time.Minute
	if t.Has(damaged) {
		limit = time.Minute // a restore may be waiting
	}
	if !t.box.Exists(link) {
		pull.Fail(t.box.Link(link, t.box.At(t.box.Resolve(node.LookPath(t.box.Tree, node.SearchPath, "kubeadm")))))
		pull.RunWithin(limit, nil, append([]string{t.box.At(link)}, kubeadm("config images pull")[1:]...)...)
	}
	digest := find()
	if digest == "" {
		asked.Fail(errors.Join(fmt.Errorf("the node lacks the image %s", name), pull.Err))
	}
	return digest
}

// tryPod counts only refused flags if the Pod depends on more than its image and the node's files.
func (t trial) tryPod(pod node.Pod, layers, env []string) {
	main := pod.Main()
	argv := slices.DeleteFunc(slices.Concat(main.Command, main.Args), func(word string) bool { return strings.Contains(word, "$(") })
	if len(argv) == 0 {
		return
	}
	for _, variable := range main.Env {
		if variable.Value != "" && !strings.Contains(variable.Value, "$(") {
			env = append(env, variable.Name+"="+variable.Value)
		}
	}
	if main.Name == node.Etcd && flagValues(argv)["wal-dir"] != "" {
		argv = append(argv, "--wal-dir=/trial/wal")
	}
	if main.Name == node.Etcd {
		argv = append(argv, "--data-dir=/trial/data")
	}
	container, err := t.box.Container(layers, t.volumes(pod))
	if !t.conclusive(err) {
		return
	}
	if path := flagValues(argv)["audit-log-path"]; filepath.IsAbs(path) {
		_ = os.WriteFile(container.At(container.Resolve(path)), nil, 0o600) // or the box would copy the whole log to memory
	}
	for _, mount := range main.Mounts {
		if mount.ReadOnly {
			t.conclusive(container.Protect(mount.Path))
		}
	}
	result, err := startServer(container, env, argv)
	_ = os.RemoveAll(container.At("/trial")) // etcd's log takes 128 MB
	if len(pod.Spec.Containers)+len(pod.Spec.InitContainers) > 1 || strings.Contains(fmt.Sprint(main.Command, main.Args, main.Env), "$(") {
		result.Failed = result.Failed && refusesFlag(result.Messages)
	}
	t.judge(main.Name, result, err)
}

// startServer starts an API server a second time if it may have waited for a KMS plugin or for etcd before it has read all its files.
func startServer(container sandbox.Box, env, argv []string) (sandbox.Result, error) {
	const needsEtcd = "UnknownVersionInteroperabilityProxy"
	result, err := container.Start(env, argv...)
	if flags := flagValues(argv); err != nil || result.Failed || flags["admission-control-config-file"]+flags["encryption-provider-config"] == "" {
		return result, err
	}
	argv = append(argv, "--feature-gates="+needsEtcd+"=false", "--encryption-provider-config=", "--encryption-provider-config-automatic-reload=false")
	result, err = container.Start(env, argv...)
	result.Failed = result.Failed && !refusesGate(result.Messages, needsEtcd)
	return result, err
}

// volumes creates missing paths in the box as the kubelet would.
func (t trial) volumes(pod node.Pod) map[string]string {
	volumes := map[string]string{"/etc/hosts": "/etc/hosts"}
	for _, mount := range pod.Main().Mounts {
		for _, volume := range pod.Spec.Volumes {
			if volume.Name != mount.Name {
				continue
			}
			source := volume.HostPath
			path := t.box.Resolve(filepath.Join(cmp.Or(source.Path, "/trial/empty/"+volume.Name), mount.SubPath))
			volumes[mount.Path] = path
			switch {
			case t.box.Exists(path):
			case (source.Type == "File" || source.Type == "Directory") && mount.SubPath == "" && (!t.Has(path) || slices.Contains(t.Removed, source.Path)):
				t.blame(fmt.Sprintf("%s mounts %s, which does not exist; add it to files, or correct extraVolumes", pod.Metadata.Name, source.Path), "")
			case source.Type == "FileOrCreate":
				t.conclusive(t.box.Write(path, ""))
			default:
				t.conclusive(os.MkdirAll(t.box.At(path), 0o755))
			}
		}
	}
	return volumes
}
