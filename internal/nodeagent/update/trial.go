// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/sandbox"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// untried lists the causes for which a trial was incomplete. The update then depends on its rollback.
const untried = attempt + "/untried"

var (
	// lonely matches the last words of a program that misses its peers or its disk in the sandbox.
	lonely = regexp.MustCompile(`connection refused|network is unreachable|no route to host|dial (tcp|udp|unix)|deadline exceeded|` +
		`cannot fetch cluster info|no default routes|no space left on device`)
	// badFlag matches the refusals that depend on no file.
	badFlag = regexp.MustCompile(`unknown (shorthand )?flag|flag provided but not defined|unrecognized feature gate|cannot set feature gate`)
	// badPlugin is only a warning for containerd, which then serves no kubelet.
	badPlugin = regexp.MustCompile(`failed to load plugin.*(invalid (plugin|cri image) config|toml: ).*`)
)

// trial does the update in a sandbox, and starts the new programs there. They have no common option that only checks their settings.
type trial struct {
	*update
	box sandbox.Box
	// view reads the files of the box.
	view *node.Node
}

// tryOut is replaced by tests that have no programs.
var tryOut = func(u *update) {
	const mountPoint = "/run/slipway/trial"
	u.MakeFolder(mountPoint, 0o700)
	paths := strings.Join(slices.Concat([]string{u.Kubeadm, attempt, mountPoint, kubeletConfig, node.Manifests, hostAgent, node.SearchPath}, u.Owned), " ")
	u.conclusive(sandbox.Enter(mountPoint, func(point string) bool { return strings.Contains(paths, point) }, func(box sandbox.Box) {
		t := trial{u, box, &node.Node{Tree: box.Tree, System: u.System}}
		if !t.install() || !t.render() {
			return
		}
		t.tryContainerd()
		t.tryKubelet()
		for _, name := range u.Components {
			t.tryComponent(name)
		}
	}))
}

// conclusive notes a failure of the sandbox, which must not keep a machine from all updates.
func (u *update) conclusive(err error) bool {
	if err != nil {
		u.Add(untried, err.Error())
	}
	return err == nil && u.OK()
}

func (t trial) judge(program string, result sandbox.Result, err error) (accepted bool) {
	if last := node.LastLines(result.Messages, 1); result.Failed && lonely.MatchString(last) {
		err = fmt.Errorf("%s ended with %q", program, lonely.FindString(last))
	} else if result.Failed {
		t.blame(program+" refuses the new settings", result.Messages)
	}
	return t.conclusive(err)
}

func (t trial) install() bool {
	var err error
	for _, path := range t.leftovers() {
		err = cmp.Or(err, t.box.Put(saved+path, path))
	}
	for _, path := range t.Lines(programList) {
		err = cmp.Or(err, t.box.Put(staged+path, path))
	}
	for _, path := range t.Removed {
		err = cmp.Or(err, t.box.Put(originals+path, t.resolve(path)))
	}
	// Without -e, because files in /proc and /sys cannot be written here.
	_, runErr := t.box.Run(nil, "sh", filesScript)
	return t.conclusive(cmp.Or(err, runErr))
}

func (t trial) render() bool {
	output := t.box.At(t.box.Resolve(rendered))
	err := os.MkdirAll(output, 0o700)
	for _, phase := range t.phases() {
		if result, err := t.box.Run(kubeadmEnv, kubeadm(phase)...); !t.judge("kubeadm", result, err) {
			return false
		}
	}
	for _, path := range kubeletFiles {
		err = cmp.Or(err, t.box.Put(output+"/"+filepath.Base(path), path))
	}
	return t.conclusive(err)
}

func (t trial) tryContainerd() {
	if !t.Programs && !strings.Contains(strings.Join(slices.Concat(t.Written, t.Removed), " "), "containerd") {
		return
	}
	if result, err := t.box.Run(nil, "containerd", "config", "dump"); !t.judge("containerd", result, err) {
		return
	}
	// Plugins check their settings only at the start. Other failures can be due to the sandbox.
	result, err := t.box.Start(nil, "containerd", "--root=/trial/root", "--state=/trial/state", "--address=/trial/socket")
	refusal := badPlugin.FindString(result.Messages)
	t.judge("containerd", sandbox.Result{Failed: refusal != "", Messages: refusal}, err)
}

// tryKubelet holds the kubelet's lock. The kubelet waits for that after its validation, and before it touches cgroups or Pods.
func (t trial) tryKubelet() {
	const lock = "/trial.lock"
	argv := readService(t.view).argv
	if len(argv) == 0 || filepath.Base(argv[0]) != "kubelet" {
		t.conclusive(errors.New("another program starts the kubelet"))
		return
	}
	if t.refuseOverrides(t.view, argv); !t.conclusive(t.box.Write(lock, "")) {
		return
	}
	t.view.Locked(lock, 0, func() {
		result, err := t.box.Start(nil, append(argv, "--lock-file="+lock)...)
		t.judge("the kubelet", result, err)
	})
	t.conclusive(t.view.Err)
}

func (t trial) tryComponent(name string) {
	path, present := t.box.Resolve(node.Manifest(rendered, name)), t.Get(node.Manifest(node.Manifests, name))
	pod, touched := t.view.Pod(path), slices.Concat(t.Written, t.Removed)
	mountsChange := slices.ContainsFunc(pod.Spec.Volumes, func(v node.Volume) bool {
		return slices.ContainsFunc(touched, func(file string) bool { return undo.Within(file, strings.TrimSuffix(v.HostPath.Path, "/")) })
	})
	if !t.OK() || !t.Programs && !t.Has(damaged) && !mountsChange && withJoinedSettings(present, t.view.Get(path)) == present {
		return
	}
	asked := t.Aside()
	layers, env := unpacked(asked, t.findImage(asked, pod.Main().Image))
	if t.conclusive(asked.Err) {
		t.tryPod(pod, layers, env)
	}
}

// findImage returns the digest of an image, and pulls it if it is neither staged nor on the node.
func (t trial) findImage(asked *node.Node, name string) string {
	if digest := digestOf(t.Get(stagedImages)+"\n"+asked.Ctr("images", "list"), name); digest != "" {
		return digest
	}
	// The new kubeadm knows the new images, and outside the box it reaches containerd. The link keeps its name, which selects the program.
	argv := kubeadm("config images pull")
	program := t.box.At(t.box.Resolve(node.LookPath(t.box.Tree, node.SearchPath, argv[0])))
	asked.Do(func() error { return t.box.Link("/trial/kubeadm", program) })
	argv[0] = t.box.At("/trial/kubeadm")
	asked.RunWithin(5*time.Minute, nil, argv...)
	_, digest, _ := strings.Cut(name, "@")
	return cmp.Or(digest, digestOf(asked.Ctr("images", "list"), name))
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
	result, err := container.Start(env, argv...)
	if err == nil && !result.Failed && flagValues(argv)["admission-control-config-file"] != "" {
		// With this feature, the API server waits for etcd before it reads that file.
		result, err = container.Start(env, append(argv, "--feature-gates=UnknownVersionInteroperabilityProxy=false")...)
		result.Failed = result.Failed && strings.Contains(result.Messages, "failed to apply admission")
	}
	_ = os.RemoveAll(container.At("/trial")) // etcd's log takes 128 MB
	if len(pod.Spec.Containers)+len(pod.Spec.InitContainers) > 1 || strings.Contains(fmt.Sprint(main.Command, main.Args, main.Env), "$(") {
		result.Failed = result.Failed && badFlag.MatchString(result.Messages)
	}
	t.judge(main.Name, result, err)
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
			switch volumes[mount.Path] = path; {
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
