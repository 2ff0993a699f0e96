// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
)

const (
	testPod = "slipway-test"
	// testPodText has an address of its own, so it also needs the plugins of the Pod network.
	testPodText = `apiVersion: v1
kind: Pod
metadata: {name: ` + testPod + `, namespace: kube-system, annotations: {attempt: "%d"}}
spec:
  terminationGracePeriodSeconds: 1
  containers: [{name: ` + testPod + `, image: %q, imagePullPolicy: IfNotPresent}]`
	// testPodLimit covers the 20 seconds after which the kubelet reads its folder again.
	testPodLimit = time.Minute
)

// staticPods returns the folder from which the kubelet runs Pods; empty if it has none.
func (h heal) staticPods() string {
	var config struct {
		Path string `yaml:"staticPodPath"`
	}
	_ = yaml.Unmarshal([]byte(h.Tree.Text("/var/lib/kubelet/config.yaml")), &config) // the kubelet reports it
	if h.Is(config.Path, 0) {
		return ""
	}
	return config.Path
}

// startTestPod fails unless the kubelet starts a new Pod. A static one needs no scheduler, no rights, and no consent of a webhook.
func (h heal) startTestPod() {
	manifest, began := h.staticPods()+"/"+testPod+".yaml", h.Now()
	if h.staticPods() == "" {
		h.Failf("the kubelet has no folder of static Pods")
		return
	}
	h.Remove(manifest)
	defer h.Aside().Remove(manifest)
	earlier, image := h.Containers(testPod), h.pauseImage()
	h.Store(folder+"/"+testPod+".yaml", fmt.Sprintf(testPodText, began.UnixNano(), image))
	h.Put(folder+"/"+testPod+".yaml", manifest)
	for ; h.OK(); h.Sleep(500 * time.Millisecond) {
		asked := h.Aside() // containerd may be restarting
		fresh := slices.DeleteFunc(asked.Containers(testPod), func(id string) bool { return slices.Contains(earlier, id) })
		if len(asked.Tasks(fresh...)) > 0 {
			return
		}
		if h.Now().Sub(began) > testPodLimit {
			h.Failf("a test Pod does not start: %s", h.complaint(began))
		}
	}
}

// pauseImage returns an image that each node has.
func (h heal) pauseImage() string {
	own := strings.TrimSpace(h.Tree.Text("/opt/slipway-host/pause-image"))
	images := slices.DeleteFunc(strings.Fields(h.Ctr("images", "list", "--quiet")), func(name string) bool { return !strings.Contains(name, "/pause:") })
	if len(images) > 0 && !slices.Contains(images, own) {
		return images[len(images)-1]
	}
	if own == "" {
		h.Failf("containerd has no pause image for a test Pod")
	}
	return own
}

// hasRoom is false if the kubelet would evict another Pod for a static one. It may wait for the API.
func (h heal) hasRoom() bool {
	var api kubeapi.Client
	var own struct {
		Status struct{ Allocatable struct{ Pods string } }
	}
	if api.Load(h.Tree, kubeapi.KubeletConfig) == nil {
		_ = api.Get("/api/v1/nodes/"+strings.TrimPrefix(api.User, "system:node:"), &own) // then the default applies
	}
	limit, _ := strconv.Atoi(own.Status.Allocatable.Pods)
	asked := h.Aside() // the test reports a containerd that does not answer
	sandboxes := strings.Fields(asked.Ctr("containers", "list", "--quiet", `labels."io.cri-containerd.kind"==sandbox`))
	return len(asked.Tasks(sandboxes...)) < cmp.Or(limit, 110)
}

// complaint returns the kubelet's last error about the Pod.
func (h heal) complaint(since time.Time) string {
	log := h.Aside().Run("journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=2000", fmt.Sprint("--since=@", since.Unix()), "--unit=kubelet")
	for _, line := range slices.Backward(strings.Split(log, "\n")) {
		if _, cause, found := strings.Cut(line, " err="); found && strings.Contains(line, testPod) {
			cause = h.HideSecretFiles(cause)
			return cause[:min(len(cause), 400)]
		}
	}
	return `see "journalctl -u kubelet" on the machine`
}
