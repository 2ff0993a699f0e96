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
	"sync"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/sandbox"
)

// untried lists the causes for which a trial was incomplete. The update then depends on its rollback.
const untried = attempt + "/untried"

// noTrial is the way past a wrong refusal. Users add it to their files.
const noTrial = "/etc/slipway/no-trial"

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
	u.Remove(untried)
	if slices.Contains(u.Owned, noTrial) {
		u.skip(errors.New("files has " + noTrial))
		return
	}
	u.MakeFolder(mountPoint, 0o700)
	paths := strings.Join(slices.Concat([]string{u.Kubeadm, attempt, mountPoint, kubeletConfig, node.Manifests, hostAgent, node.SearchPath}, u.Owned), " ")
	for _, name := range u.Components {
		paths += u.Get(node.Manifest(node.Manifests, name)) // with the volumes of patches
	}
	u.skip(sandbox.Enter(mountPoint, func(point string) bool { return strings.Contains(paths, point) }, func(box sandbox.Box) {
		t := trial{u, box, &node.Node{Tree: box.Tree, System: u.System}}
		if !t.install() || !t.render() {
			return
		}
		// The API server runs alone: its peers would find it, and hide problems behind their waits.
		t.together(trial.tryContainerd, trial.tryKubelet, component(node.Etcd))
		t.together(component(node.APIServer))
		t.together(component(node.ControllerManager), component(node.Scheduler))
	}))
}

func component(name string) func(trial) {
	return func(t trial) {
		if slices.Contains(t.Components, name) {
			t.tryComponent(name)
		}
	}
}

// together runs the servers of several tries at once, because each must be idle for a while. The box belongs to one goroutine, so the
// tries are nested, and the first one is judged first.
func (t trial) together(tries ...func(trial)) {
	if last := len(tries) - 1; last >= 0 {
		outer := t
		outer.box.Meanwhile = sync.OnceFunc(func() { t.together(tries[:last]...) })
		tries[last](outer)
		outer.box.Meanwhile() // it may have started no server
	}
}

// skip notes a lasting obstacle, which must not keep a machine from all updates.
func (u *update) skip(err error) {
	if err != nil {
		u.Add(untried, u.redact(err.Error()))
	}
}

// conclusive handles a failure of the trial itself. Before a point of no return it fails the preparation, which the controllers repeat.
func (u *update) conclusive(err error) bool {
	if err != nil && u.Minor && !u.Has(crossed) {
		u.Failf("the new binaries could not be tried: %w; remove the cause, or add %s to files", err, noTrial)
	}
	u.skip(err)
	return err == nil && u.OK()
}

func (t trial) judge(program string, result sandbox.Result, err error) (accepted bool) {
	if missed := missedInSandbox(result.Messages); result.Failed && missed != "" {
		t.skip(fmt.Errorf("%s ended with %q", program, missed))
		return false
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
	if refusal := pluginRefusal(result.Messages); t.conclusive(err) && refusal != "" {
		t.blame("containerd refuses the new settings", refusal)
	}
}

// tryKubelet holds the kubelet's lock. The kubelet waits for that after its validation, and before it touches cgroups or Pods.
func (t trial) tryKubelet() {
	const lock = "/trial.lock"
	argv := readService(t.view).argv
	if len(argv) == 0 || filepath.Base(argv[0]) != "kubelet" {
		t.skip(errors.New("another program starts the kubelet"))
		return
	}
	t.refuseOverrides(t.view, argv)
	if !t.conclusive(t.box.Write(lock, "")) {
		return
	}
	t.view.Locked(lock, 0, func() {
		result, err := t.box.Start(nil, append(argv, "--lock-file="+lock)...)
		t.judge("the kubelet", result, err)
	})
	t.conclusive(t.view.Err)
}
