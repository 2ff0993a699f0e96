// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

const maxLogBytes = 2 << 20

var quotedCommand = regexp.MustCompile(`((?:run|boot)cmd\[\d+\]: ).*`)

// redactCommands removes a step of a bootstrap and its output from each line. They cannot be learned if their objects are gone or unreadable.
func redactCommands(text string) string {
	return quotedCommand.ReplaceAllString(text, "${1}"+plan.Redacted)
}

func (c *collector) addManagementLog(name, text string) {
	text, cut := nodelogs.LastBytes(nodelogs.LastLines(text, c.Tail), maxLogBytes)
	c.addLog(name, redactCommands(text), cut)
}

// addHome omits the audit log, which names users, and has whole Secrets with some policies.
func (c *collector) addHome(ctx context.Context) {
	entries, err := os.ReadDir(filepath.Join(c.Home, "logs"))
	c.miss("the logs of the management cluster", err)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".log") || strings.HasPrefix(entry.Name(), "audit") {
			continue
		}
		path, name := filepath.Join(c.Home, "logs", entry.Name()), fileName("management", entry.Name())
		older, _ := readEnd(path + ".1") // exists after a rotation
		if text, err := readEnd(path); !c.miss(name, err) {
			c.addManagementLog(name, older+text)
		}
	}
	if journal := serviceJournal(ctx, c.Tail); journal != "" {
		c.addManagementLog("management/service.log", journal)
	} else if _, err := os.Stat(filepath.Join(c.Home, "logs", "slipway.log")); err != nil {
		c.miss("the log of the controllers", errors.New("without --detach it is on the terminal of slipway up, or in a journal that you may not read"))
	}
	if status, err := c.Status(ctx); !c.miss("management/status.txt", err) {
		c.addLog("management/status.txt", redactCommands(status), false)
	}
}

// readEnd returns more than maxLogBytes of a longer file, so that its incomplete first line is cut off later.
func readEnd(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return "", cmp.Or(err, errors.New("it is not a regular file"))
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.NewSectionReader(file, max(0, info.Size()-maxLogBytes-1), maxLogBytes+1))
	return string(text), err
}

// serviceJournal returns nothing without such a service.
func serviceJournal(ctx context.Context, lines int) string {
	current, err := user.Current()
	if err != nil {
		return ""
	}
	unit := "--unit=slipway@" + current.Username
	output, _ := exec.CommandContext(ctx, "journalctl", "--quiet", "--output=short-iso", unit, fmt.Sprint("--lines=", lines)).Output()
	return string(output)
}

func (c *collector) addServer(ctx context.Context) {
	var info version.Info
	if !c.miss("the version of the management cluster", c.Server.getJSON(ctx, "/version", &info)) {
		c.versions["management cluster"] = fmt.Sprintf("Kubernetes %s (%s)", info.GitVersion, info.Platform)
	}
	if checks, err := c.Server.Get(ctx, "/readyz?verbose"); len(checks) > 0 || !c.miss("management/readyz.txt", err) {
		c.addLog("management/readyz.txt", string(checks), false)
	}
	if c.Home != "" {
		return
	}
	var own, providers corev1.PodList
	err := c.Server.Client.List(ctx, &own, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{"app": "slipway-controllers"})
	if len(own.Items) == 0 {
		err = cmp.Or(err, errors.New("they have no Pods"))
		c.miss("the log of the controllers", fmt.Errorf("%w; for slipway up, run this command on its machine", err))
	}
	c.miss("the logs of providers", c.Server.Client.List(ctx, &providers, client.HasLabels{"cluster.x-k8s.io/provider"}))
	for _, pod := range append(own.Items, providers.Items...) {
		for _, container := range pod.Status.ContainerStatuses {
			c.versions["Pod "+pod.Namespace+"/"+pod.Name+", "+container.Name] = container.Image
			c.addPodLog(ctx, &pod, container.Name, container.Name+".log", false)
			if container.RestartCount > 0 {
				c.addPodLog(ctx, &pod, container.Name, container.Name+".previous.log", true)
			}
		}
	}
}

func (c *collector) addPodLog(ctx context.Context, pod *corev1.Pod, container, file string, previous bool) {
	name := fileName("management", pod.Namespace, pod.Name, file)
	path := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/log?container=%s&tailLines=%d&previous=%t", pod.Namespace, pod.Name, container, c.Tail, previous)
	if text, err := c.Server.Get(ctx, path); !c.miss(name, err) {
		c.addManagementLog(name, string(text))
	}
}
